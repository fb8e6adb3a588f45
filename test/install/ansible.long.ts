import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../tools/root.js';
import { readText } from '../kit/source/source-tree.js';
import { builtPackage } from './built-package.js';
import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';

const GUIDE = readText('docs/start/unattended.md');
const INVENTORY = /^```ini\n([^]*?)^```/m.exec(GUIDE)?.[1] ?? '';
const COMMAND = /^ansible-playbook .*/m.exec(GUIDE)?.[0] ?? '';

describe('the Ansible role on stock hosts', function () {
  this.timeout(900_000);
  let site: InstallSite;
  let controller: DebianHost;

  /** The hosts on which the playbook has changed something. It must succeed. */
  async function play(options = ''): Promise<readonly string[]> {
    const output = await controller.run(`set -o pipefail; LC_ALL=C.UTF-8 ${COMMAND} ${options} 2>&1 | cat`);
    expect(output).to.match(/^PLAY RECAP/m);
    return [...output.matchAll(/^(\S+) +: ok=\d+ +changed=[1-9]/gm)].map(([, host = '']) => host);
  }

  const redis = (host: DebianHost, command: string) =>
    host.run(`REDISCLI_AUTH=$(cat /etc/quorate/redis-password) redis-cli -e ${command}`);

  before(async () => {
    site = await InstallSite.open(['redis-server', 'nftables', 'ansible-core'], {
      installed: ['python3', 'python3-apt'],
    });
    controller = site.host('10.0.0.7');
    await controller.run('apt-get install -y --no-install-recommends ansible-core');
    await cp(join(ROOT, 'deploy/ansible'), join(controller.files(), 'root/deploy/ansible'), { recursive: true });
    await writeFile(join(controller.files(), 'root/inventory'), INVENTORY);
    await site.deliver(await builtPackage());
  });

  after(() => site?.close());

  it('predicts changes on new hosts in check mode, and makes none', async () => {
    expect(await play('--check')).to.have.length(3);
    for (const host of site.hosts) await host.run('! test -e /etc/quorate && ! test -e /usr/bin/quorate');
  });

  it('creates one cluster, and leaves no token in a journal', async () => {
    expect(await play()).to.have.length(3);
    await site.settle();
    await redis(await site.shownMaster(), 'SET kept yes');
    for (const host of site.hosts) expect(await host.run('journalctl -o cat')).not.to.match(/stdin=[\dA-Za-z]{32}/);
  });

  it('changes nothing in a second run, also in check mode', async () => {
    expect([await play(), await play('--check')]).to.deep.equal([[], []]);
  });

  it('keeps a virtual address through a rotation of the authority, and changes nothing afterwards', async () => {
    await controller.run('ts add address 10.0.0.100; cp /etc/quorate/ca.key old.key; ts rotate authority');
    await controller.run(
      '! cmp -s old.key /etc/quorate/ca.key || exit 1; ts switchover 10.0.0.6; ts switchover 10.0.0.5',
    );
    await controller.until('REDISCLI_AUTH=$(cat /etc/quorate/redis-password) redis-cli -e -h 10.0.0.100 SET kept yes');
    expect(await play()).to.deep.equal([]);
  });

  it('passes quorate_tls on, which this cluster refuses', async () => {
    const { output } = await controller.attempt(`LC_ALL=C.UTF-8 ${COMMAND} -e quorate_tls=true 2>&1 | cat`);
    expect(output).to.include('was set up without TLS');
  });

  it('lets a reinstalled first host join, even if the run is limited to it', async () => {
    const first = site.host('10.0.0.5');
    await first.reinstall();
    await controller.until("ts show server | grep -E '^10.0.0.[67] +master'");
    expect(await play('--limit 10.0.0.5')).to.deep.equal(['10.0.0.5']);
    await site.settle();
    expect(await redis(first, 'GET kept')).to.equal('yes\n');
    expect((await site.shownMaster(first)).address).to.equal((await site.shownMaster()).address);
  });
});
