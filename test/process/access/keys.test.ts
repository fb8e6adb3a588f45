import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { KeysDocument } from '../../../src/api/keys.js';
import { Site } from '../../kit/process/site.js';
import { runTs } from '../../kit/run-ts.js';
import { waitFor } from '../../kit/wait-for.js';

const HOSTS = [1, 2, 3];
const WAIT_MS = 30_000;

describe('the access keys of a cluster', function () {
  this.timeout(90_000);
  const site = new Site(153);
  const secretFile = join(site.dir, 'keys-secret');
  const settings = { monitor: { secret_file: secretFile }, group: { down_after: '5s' } };
  const onHost = ['--config', join(site.dir, 'quorate-1.yaml')];
  const withKey = (name: string) => ['--key-file', join(site.dir, `${name}.key`)];
  const keyOf = (name: string) => readFileSync(join(site.dir, `${name}.key`), 'utf8').trim();
  const statusOf = async (n: number, path: string, headers = {}) =>
    (await fetch(`http://${site.address(n)}:8379${path}`, { headers })).status;

  async function run(n: number, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await site.ts(n, ...args);
    expect(code, `${args.join(' ')}: ${stdout}${stderr}`).to.equal(0);
    return stdout;
  }
  async function refusal(n: number, ...args: string[]): Promise<string> {
    const { code, stderr } = await site.ts(n, ...args);
    expect(code, stderr).to.equal(3);
    return stderr;
  }
  const create = async (n: number, name: string, ...args: string[]) =>
    writeFileSync(join(site.dir, `${name}.key`), await run(n, 'key', 'create', name, ...args));
  const namesOn = async (n: number) =>
    (JSON.parse(await run(n, 'key', 'list', '--json', ...onHost)) as KeysDocument).keys.map(({ name }) => name);
  /** A host may apply a revision after the command has stopped waiting for it. */
  const awaitRevision = () =>
    waitFor(
      'one revision on all hosts',
      async () => {
        const shown = await Promise.all(HOSTS.map((n) => run(n, 'config', 'show', ...onHost)));
        return (
          new Set(shown.map((text) => text.split('\n')[0])).size === 1 &&
          shown.every((text) => text.startsWith('# Revision'))
        );
      },
      WAIT_MS,
    );

  before(async () => {
    writeFileSync(secretFile, 'correct horse battery\n', { mode: 0o600 });
    await site.startServers();
    await site.startMonitors(settings);
    await site.settle();
    await awaitRevision();
  });
  after(() => site.close());

  it('are all kept if they are created on several hosts at once', async () => {
    await run(1, 'key', 'create', 'never', '--dry-run', ...onHost);
    await Promise.all([
      create(1, 'boss', '--role', 'admin', ...onHost),
      create(2, 'oncall', '--role', 'operate', '--expires', '90d', ...onHost),
      create(3, 'prometheus', ...onHost),
    ]);
    await awaitRevision();
    for (const n of HOSTS) expect(await namesOn(n)).to.have.members(['boss', 'oncall', 'prometheus']);
    expect(await run(1, 'key', 'list')).to.match(/^prometheus +read .* never$/m);
  });

  it('act within their role without the secret, and are named in the log and the histories', async () => {
    await run(3, 'pause', '--for', '5m', '--reason', 'a test', ...withKey('oncall'));
    await run(3, 'resume', ...withKey('oncall'));
    await waitFor('the audit line', () => site.log(3).includes('"by":"key","key":"oncall"'), WAIT_MS);
    expect(await run(3, 'history')).to.include('key oncall (');
    const change = ['config', 'set', 'down_after', '6s'];
    expect(await refusal(2, ...change, ...withKey('oncall'))).to.include('needs the role admin');
    await run(2, ...change, ...withKey('boss'));
    expect(await run(2, 'config', 'history')).to.match(/key boss \(.*\n {2}~ groups\.telemetry\.down_after/);
  });

  it('are needed to read once that is restricted, except by probes and on the hosts', async () => {
    await run(1, 'key', 'anonymous', 'deny', ...withKey('boss'));
    await awaitRevision();
    const bearer = { Authorization: `Bearer ${keyOf('prometheus')}` };
    for (const n of HOSTS) {
      const asked = [statusOf(n, '/metrics'), statusOf(n, '/metrics', bearer), statusOf(n, '/health')];
      expect(await Promise.all(asked)).to.deep.equal([403, 200, 200]);
    }
    expect(await refusal(2, 'status')).to.include('--key-file');
    await run(2, 'show', 'group', ...onHost);
    const output = { write: () => true };
    const io = {
      stdout: output,
      stderr: output,
      env: { QUORATE_KEY: keyOf('prometheus') },
      configFile: '/nonexistent',
    };
    expect(await runTs(['key', 'list', '--monitor', site.address(2)], io)).to.equal(0);
  });

  it('stay revoked after a rollback, and on a host that was away', async () => {
    const { revision } = JSON.parse(await run(1, 'config', 'history', '--json', ...onHost)) as { revision: number };
    await run(1, 'config', 'set', 'down_after', '7s', ...onHost);
    await site.monitor(3).stop(3000);
    expect(await run(1, 'key', 'revoke', 'oncall', ...withKey('boss'))).to.include('will catch up');
    expect(await run(1, 'config', 'rollback', String(revision), ...onHost)).to.include('7s -> 6s');
    await site.startMonitor(3, settings);
    await waitFor('the restart', async () => (await site.ts(3, 'key', 'list', ...onHost)).code === 0, WAIT_MS);
    await awaitRevision();
    for (const n of HOSTS) expect(await refusal(n, 'status', ...withKey('oncall'))).to.include('has been revoked');
    expect(await namesOn(3)).to.have.members(['boss', 'prometheus']);
  });

  it('appear in no log', () => {
    for (const name of ['boss', 'oncall', 'prometheus'])
      for (const n of HOSTS) expect(site.log(n)).not.to.include(keyOf(name).slice(-64));
  });
});
