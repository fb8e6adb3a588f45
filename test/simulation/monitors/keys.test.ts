import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';
import type { KeysDocument } from '../../../src/api/keys.js';

const HOSTS = [1, 2, 3];

describe('the access keys of a cluster', () => {
  let site: SimulatedSite;
  const fileOf = (name: string) => join(site.host(1).directory, name);
  /** As on a machine that does not have the secret. */
  const elsewhere = () => ['--config', site.host(1).writeFile('client.yaml', 'monitor: {}\n')];
  const withKey = (name: string) => ['--key-file', fileOf(name), ...elsewhere()];
  const keyOf = (name: string) => readFileSync(fileOf(name), 'utf8').trim();
  const statusOf = async (n: number, path: string, headers = {}) => (await site.cluster.fetch(n, path, headers)).status;
  const create = async (n: number, name: string, ...args: string[]) =>
    site.host(1).writeFile(name, await site.run(n, 'key', 'create', name, ...args));
  const namesOn = async (n: number) =>
    (JSON.parse(await site.run(n, 'key', 'list', '--json')) as KeysDocument).keys.map(({ name }) => name);

  async function refusal(n: number, ...args: string[]): Promise<string> {
    const { code, stderr } = await site.ts(n, ...args);
    expect(code, stderr).to.equal(3);
    return stderr;
  }

  before(async () => {
    site = await openSite();
    await site.form();
  });
  explainFailure(() => site);
  after(() => site.close());

  it('are all kept if they are created on several hosts at once', async () => {
    await site.run(1, 'key', 'create', 'never', '--dry-run');
    await Promise.all([
      create(1, 'boss', '--role', 'admin'),
      create(2, 'oncall', '--role', 'operate', '--expires', '90d'),
      create(3, 'prometheus'),
    ]);
    for (const n of HOSTS) expect(await namesOn(n)).to.have.members(['boss', 'oncall', 'prometheus']);
    expect(await site.run(1, 'key', 'list')).to.match(/^prometheus +read .* never$/m);
  });

  it('act within their role without the secret, and are named in the log and the histories', async () => {
    await site.run(3, 'pause', '--for', '5m', '--reason', 'a test', ...withKey('oncall'));
    await site.run(3, 'resume', ...withKey('oncall'));
    expect(site.countInLog(3, '"by":"key","key":"oncall"')).to.be.above(0);
    expect(await site.run(3, 'history')).to.include('key oncall (');
    const change = ['config', 'set', 'down_after', '6s'];
    expect(await refusal(2, ...change, ...withKey('oncall'))).to.include('needs the role admin');
    await site.run(2, ...change, ...withKey('boss'));
    expect(await site.run(2, 'config', 'history')).to.match(/key boss \(.*\n {2}\+ groups\.telemetry\.down_after/);
  });

  it('are needed to read once that is restricted, except by probes and on the hosts', async () => {
    await site.run(1, 'key', 'anonymous', 'deny', ...withKey('boss'));
    const bearer = { Authorization: `Bearer ${keyOf('prometheus')}` };
    for (const n of HOSTS) {
      const asked = [statusOf(n, '/metrics'), statusOf(n, '/metrics', bearer), statusOf(n, '/health')];
      expect(await Promise.all(asked)).to.deep.equal([403, 200, 200]);
    }
    expect(await refusal(2, 'status', ...elsewhere())).to.include('--key-file');
    await site.run(2, 'show', 'group');
    const env = { QUORATE_KEY: keyOf('prometheus'), QUORATE_MONITOR: site.address(2) };
    expect(await site.cluster.ts(2, ['key', 'list', ...elsewhere()], env)).to.include({ code: 0 });
  });

  it('stay revoked after a rollback, and on a host that was away', async () => {
    const { revision } = JSON.parse(await site.run(1, 'config', 'history', '--json')) as { revision: number };
    await site.run(1, 'config', 'set', 'down_after', '7s');
    await site.host(3).stop();
    expect(await site.run(1, 'key', 'revoke', 'oncall', ...withKey('boss'))).to.include('will catch up');
    expect(await site.run(1, 'config', 'rollback', String(revision))).to.include('7s -> 6s');
    await site.host(3).start();
    await site.waitFor('the revocation on host 3', async () => !(await namesOn(3)).includes('oncall'));
    for (const n of HOSTS) expect(await refusal(n, 'status', ...withKey('oncall'))).to.include('has been revoked');
    expect(await namesOn(3)).to.have.members(['boss', 'prometheus']);
  });

  it('appear in no log', () => {
    for (const name of ['boss', 'oncall', 'prometheus'])
      expect(site.cluster.trace().join()).not.to.include(keyOf(name).slice(-64));
  });
});
