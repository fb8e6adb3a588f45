import { copyFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { readNode } from '../../tools/package/node-binary.js';
import { runCommand } from '../kit/run-command.js';
import { waitFor } from '../kit/wait-for.js';
import { builtPackage } from './built-package.js';
import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';

const TIMEOUT_MS = 900_000;

describe('the packages', function () {
  this.timeout(TIMEOUT_MS);
  let dir = '';
  const build = async (...args: string[]): Promise<readonly string[]> => {
    const output = await runCommand('npm', ['run', '-s', 'package', '--', '--output', dir, ...args], TIMEOUT_MS);
    return output.match(/^\S+(?= \()/gm) ?? [];
  };

  before(() => void (dir = mkdtempSync(join(tmpdir(), 'quorate-formats-'))));
  after(() => rmSync(dir, { recursive: true, force: true }));

  it('include a .deb below 50 MB that passes lintian', async () => {
    const [deb = ''] = await build('--format', 'deb');
    expect(statSync(deb).size).to.be.below(50_000_000);
    expect(await runCommand('sh', ['-c', 'lintian "$0" || echo failed', deb], TIMEOUT_MS)).to.equal('');
  });

  // This checks the labels only: the binary is this machine's Node with another machine type in its header.
  it('take their architecture from the Node binary', async () => {
    const [machine, debian, redHat] = process.arch === 'x64' ? [183, 'arm64', 'aarch64'] : [62, 'amd64', 'x86_64'];
    const binary = readFileSync(process.execPath);
    binary.writeUInt16LE(machine, 18);
    writeFileSync(join(dir, 'node'), binary);
    const node = ['--node', join(dir, 'node'), '--node-license', readNode(process.execPath).licenseFile];
    const [deb = '', rpm = ''] = await build('--format', 'deb,rpm', '--fast', ...node);
    expect(await runCommand('dpkg-deb', ['--field', deb, 'Architecture'])).to.equal(`${debian}\n`);
    expect(await runCommand('rpm', ['--query', '--package', '--queryformat', '%{ARCH}', rpm])).to.equal(redHat);
  });

  it('include an image that runs the command as the user quorate', async function () {
    const [archive = ''] = await build('--format', 'image', '--set-version', '0.0.1');
    const script = `set -e; podman rmi quorate:0.0.1 >&2; podman load --quiet --input "$0" >&2; mkdir "$1"
      container=$(podman create --network=none quorate:0.0.1); podman export $container | tar -xC "$1"
      user=$(podman inspect --format '{{.Config.User}}' $container); podman rmi --force quorate:0.0.1 >&2
      chroot --userspec=$user "$1" sh -c 'id -un; ts --version; quorated --version'`;
    const output = await runCommand('sh', ['-c', script, archive, join(dir, 'image')], TIMEOUT_MS);
    expect(output).to.equal('quorate\n0.0.1\nquorated 0.0.1\n');
  });
});

describe('a stock Debian host', function () {
  this.timeout(TIMEOUT_MS);
  let site: InstallSite;

  before(async () => {
    site = await InstallSite.open(['redis-server', 'nftables', 'moreutils', 'rpm']);
  });
  after(() => site?.close());

  async function deliver(host: DebianHost, name: string, args: string): Promise<void> {
    copyFileSync(await builtPackage(`npm run package -- ${args}`), join(host.files(), 'root', name));
  }

  it('has ts as Quorate only while moreutils is absent, in either order of installation', async () => {
    const host = site.host('10.0.0.5');
    await deliver(host, 'quorate.deb', '--format deb');
    const links = () =>
      host.run('readlink /usr/bin/ts /usr/share/man/man1/ts.1.gz /usr/share/bash-completion/completions/ts || true');
    const ours = '/usr/lib/quorate/bin/ts\nquorate.1.gz\n/usr/lib/quorate/completions/ts.bash\n';
    expect(await host.run('apt-get install -y ./quorate.deb')).to.include('Next: quorate setup');
    expect((await host.attempt('systemctl is-enabled quorated')).output).to.equal('disabled\n');
    expect(await links()).to.equal(ours);
    await host.run('apt-get install -y moreutils');
    expect(await links()).to.equal('');
    expect(await host.run('apt-get purge -y quorate; apt-get install -y ./quorate.deb')).to.include(
      'run quorate instead',
    );
    expect(await host.run('dpkg --verify moreutils; echo line | ts stamp')).to.equal('stamp line\n');
    await host.run('apt-get remove -y moreutils');
    expect(await links()).to.equal(ours);
  });

  // rpm cannot see the dependencies that dpkg has installed.
  it('installs, upgrades, downgrades and erases the RPM', async () => {
    const host = site.host('10.0.0.6');
    await deliver(host, 'old.rpm', '--format rpm');
    await deliver(host, 'new.rpm', '--format rpm --set-version 99.0.0');
    await host.run('apt-get install -y rpm nftables redis-server');
    const rpm = (args: string) => host.run(`rpm --force-debian --nodeps ${args}`);
    expect(await rpm('--install old.rpm')).to.include('Next: quorate setup');
    await host.run(`systemctl start redis-server
      echo '{ monitor: { address: 127.0.0.1 }, groups: [{ name: one, servers: [127.0.0.1] }] }' > /etc/quorate/quorate.yaml
      systemctl enable --now quorated`);
    await waitFor('a healthy group', async () => (await host.attempt('ts show server')).code === 0, 60_000);
    const isNewRunning = async () => (await host.run('redis-cli -p 26379 INFO')).includes('99.0.0');
    expect(await rpm('--upgrade new.rpm'))
      .to.include('one: this monitor votes')
      .and.not.include('warning');
    expect(await isNewRunning()).to.equal(true);
    expect(await rpm('--upgrade --oldpackage old.rpm')).to.include('one: this monitor votes');
    expect(await isNewRunning()).to.equal(false);
    expect(await rpm('--erase quorate')).to.include('quorate release');
    await host.run('test ! -e /usr/lib/quorate; test ! -L /usr/bin/ts; test -z "$(pidof quorated node)"');
  });
});
