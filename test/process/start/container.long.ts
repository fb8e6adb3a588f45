import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { expect } from 'chai';
import { parseHolder } from '../../../src/store/lock.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { ROOT } from '../../../tools/root.js';
import { runToEnd } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';

const DEADLINE_MS = 90_000;

describe('the main process of a container', function () {
  this.timeout(2 * DEADLINE_MS);
  let site: Site;
  let first: ProcessHandle;
  let second: ProcessHandle;

  const etc = (n: number, name: string): string => join(site.dir, `etc-${n}`, name);
  const read = (n: number, name: string): string => readFileSync(etc(n, name), 'utf8');
  const config = (n: number) => ['--config', etc(n, 'quorate.yaml')];
  const ts = (...words: string[]) => runCommand(join(ROOT, 'bin/ts'), words, DEADLINE_MS);
  const tokenFile = (): string => join(site.dir, 'token');

  function start(n: number, ...words: string[]): Promise<ProcessHandle> {
    const host = ['--address', site.address(n), '--data-dir', site.dataDir(n), '--token-file', tokenFile()];
    const args = [...words, ...config(n), ...host, '--server-config', join(site.server(n).dir, 'redis.conf')];
    return site.launch(n, 'quorate-container', args);
  }

  function eventually(n: number, what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    return waitFor(what, condition, DEADLINE_MS).catch((cause: unknown) => {
      throw new Error(`${String(cause)}\n${site.log(n)}`);
    });
  }

  const logs = (n: number, pattern: RegExp) => eventually(n, `${pattern} in the log`, () => pattern.test(site.log(n)));

  before(async () => {
    site = new Site({ hosts: 2 });
    await Promise.all([1, 2].map((n) => site.startServer(n, { args: ['protected-mode yes'] })));
    writeFileSync(tokenFile(), `${'chosen42'.repeat(4)}\n`);
  });

  after(async () => {
    await Promise.all([first?.stop(10_000), second?.stop(10_000)]);
    await site.close();
  });

  it('exits on wrong usage, and after a dry run', async () => {
    expect(await runToEnd('quorate-container', 'status')).to.include({ code: 64 });
    expect((await runToEnd('quorate-container', ...config(1))).output).to.match(/does not exist.*\n.*QUORATE_TOKEN/);
    expect(await (await start(1, 'setup', '--hosts', '0')).ended()).to.equal(64);
    expect(await (await start(1, 'setup', '--dry-run')).ended()).to.equal(0);
    expect(existsSync(etc(1, ''))).to.equal(false);
  });

  it('repeats a join until the first host has issued the chosen token, which no log reveals', async () => {
    second = await start(2, 'join', site.address(1));
    await logs(2, /cannot reach [^]*repeating the command in 1s/);
    first = await start(1, 'setup', '--hosts', '1');
    for (const n of [1, 2]) await eventually(n, 'the end of the command', () => existsSync(etc(n, 'setup-done')));
    expect(site.log(2)).to.include('has joined');
    expect(read(2, 'secret')).to.equal(read(1, 'secret'));
    expect(site.log(1) + site.log(2)).not.to.match(/chosen42|Start the monitor now/);
  });

  it('copies the members to the file', async () => {
    await logs(1, /now lists 127\.0\.5\.1:26379, 127\.0\.5\.2:26379/);
    expect(read(1, 'members.yaml')).to.include('peers: [127.0.5.1, 127.0.5.2]');
  });

  it('accepts a used token once it has been issued again', async () => {
    const host = [...config(3), '--address', '127.0.5.3', '--data-dir', site.dataDir(3), '--arbiter'];
    const attempt = () => ts('join', site.address(1), '--dry-run', '--token-file', tokenFile(), ...host);
    expect(await attempt().catch(String)).to.include('it has been used by 127.0.5.2');
    await ts('invite', '--token-file', tokenFile(), ...config(1));
    expect(await attempt()).to.include('To join the cluster as 127.0.5.3');
  });

  it('stops the monitor with its own signal, and exits when the monitor dies', async () => {
    second.kill('SIGUSR2');
    expect(await second.ended()).to.equal(0);
    expect(site.log(2)).to.match(/"signal":"SIGUSR2".*"msg":"stopping"/);
    const holder = parseHolder(readFileSync(join(site.dataDir(1), 'lock'), 'utf8'));
    process.kill(holder?.pid ?? Number.NaN, 'SIGKILL');
    expect(await first.ended()).to.equal(137);
  });

  it('restarts without the token or another host, and has the monitor serve a renewed certificate', async () => {
    rmSync(tokenFile());
    const keys = ['-CA', etc(2, 'ca.pem'), '-CAkey', etc(2, 'ca.key'), '-key', etc(2, 'monitor.key')];
    const names = ['-subj', '/CN=due', '-addext', `subjectAltName=IP:${site.address(2)}`];
    const due = await runCommand('openssl', ['req', '-x509', '-days', '60', ...keys, ...names]);
    writeFileSync(etc(2, 'monitor.pem'), due);
    await second.restart();
    await logs(2, /monitor\.pem is now valid until/);
    const { serialNumber } = new X509Certificate(read(2, 'monitor.pem'));
    await eventually(2, 'the new certificate', async () => {
      const socket = connect({ host: site.address(2), port: 26_379, ca: read(2, 'ca.pem') });
      await once(socket, 'secureConnect');
      const served = socket.getPeerX509Certificate()?.serialNumber;
      socket.destroy();
      return served === serialNumber;
    });
  });

  it('passes SIGHUP to the monitor', async () => {
    const reloads = () => site.log(2).match(/"msg":"configuration reloaded"/g)?.length ?? 0;
    await eventually(2, 'the reload after the renewal', () => reloads() > 0);
    const before = reloads();
    second.kill('SIGHUP');
    await eventually(2, 'another reload', () => reloads() > before);
  });
});
