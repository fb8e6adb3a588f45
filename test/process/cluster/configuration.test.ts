import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import type { ConfigDocument } from '../../../src/api/config.js';
import type { GroupDocument } from '../../../src/api/group.js';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { ROOT } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';
import { failedWritesDuring } from '../../kit/process/strict-writer.js';
import { runTs } from '../../kit/run-ts.js';
import { waitFor } from '../../kit/wait-for.js';

const MEMBERS = [1, 2, 3];
const WAIT_MS = 30_000;

describe('a cluster whose configuration changes while it runs', function () {
  this.timeout(90_000);
  const site = new Site();
  const fileOf = (n: number): string => join(site.dir, `quorate-${n}.yaml`);

  async function run(n: number, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await site.ts(n, ...args);
    expect(code, `${args.join(' ')}: ${stdout}${stderr}`).to.equal(0);
    return stdout;
  }

  const get = async <T>(n: number, path: string) =>
    (await (await fetch(`http://${site.address(n)}:8379/api/v1/${path}`)).json()) as T;
  const configOf = (n: number) => get<ConfigDocument>(n, 'config');
  const groupOf = (n: number, name: string) => get<Partial<GroupDocument>>(n, `groups/${name}`);
  const awaitHealthy = (name: string, hosts = MEMBERS) =>
    waitFor(
      `a healthy ${name}`,
      async () => (await Promise.all(hosts.map((n) => groupOf(n, name)))).every(({ state }) => state === 'ok'),
      WAIT_MS,
    );
  const awaitStatus = (n: number, text: string) =>
    waitFor(`"${text}" in the status`, async () => (await site.ts(n, 'status')).stdout.includes(text), WAIT_MS);

  before(async () => {
    await site.startServers();
    await site.startMonitors();
    await site.settle();
  });
  after(() => site.close());

  it('gives a new replica_timeout to the master without a failed write', async () => {
    const failures = await failedWritesDuring(site.server(1), async () => {
      await run(2, 'config', 'set', 'replica_timeout', '7s');
      await waitFor('the new limit', async () =>
        (await site.server(1).cli('CONFIG', 'GET', 'min-replicas-max-lag')).endsWith('\n7'),
      );
    });
    expect(failures).to.deep.equal([]);
    await run(3, 'config', 'rollback', '1');
  });

  it('tells the second of two editors what has changed, and keeps its text', async () => {
    await run(1, 'config', 'set', 'max_lag', '2MB');
    await run(1, 'config', 'set', 'parallel_syncs', '2');
    const edit = async (editor: string, ...args: string[]) => {
      const output: string[] = [];
      const sink = { write: (text: string) => output.push(text) };
      const env = { EDITOR: editor, PATH: process.env['PATH'] };
      const code = await runTs(['config', 'edit', '--yes', '--monitor', site.address(1), ...args], {
        stdout: sink,
        stderr: sink,
        env,
        configFile: '/nonexistent',
      });
      return { code, output: output.join('') };
    };
    const other = `'${join(ROOT, 'bin/ts')}' config unset parallel_syncs --monitor ${site.address(2)} >/dev/null`;
    const second = await edit(`${other} && sed -i s/2MB/3MB/`);
    expect(second.output).to.include('[E_CONFLICT]').and.include('- groups.telemetry.parallel_syncs: 2');
    const [, kept = ''] = /run: ts config edit (\S+)/.exec(second.output) ?? [];
    expect(readFileSync(kept, 'utf8')).to.include('max_lag: 3MB');
    expect(await edit('sed -i /parallel_syncs/d', kept)).to.satisfy(({ output }: { output: string }) =>
      output.startsWith('~ groups.telemetry.max_lag: 2MB -> 3MB\nRevision'),
    );
    await run(1, 'config', 'unset', 'max_lag');
  });

  it("applies a host's own settings on a reload, and names those that need a restart", async () => {
    const original = readFileSync(fileOf(3), 'utf8');
    const file = parse(original);
    writeFileSync(
      fileOf(3),
      stringify({ ...file, monitor: { ...file.monitor, password: 'new password', http_port: 8380 } }),
    );
    await awaitStatus(1, 'has changed in monitor.password, monitor.http_port. Run: systemctl reload quorated');
    site.monitor(3).kill('SIGHUP');
    await awaitStatus(1, 'On m3, a change of monitor.http_port needs a restart');
    const login = { address: site.address(3), port: 26_379, timeoutMs: 5000 };
    expect(await askRedis({ ...login, command: ['AUTH', 'new password'] })).to.equal('OK');
    writeFileSync(fileOf(3), original);
    site.monitor(3).kill('SIGHUP');
    await waitFor(
      'no finding',
      async () => (await configOf(1)).hosts.every(({ findings }) => findings.length === 0),
      WAIT_MS,
    );
  });

  it('adds a watched group, and changes its settings', async () => {
    const servers = site.addresses.map((address) => `${address}:8379`).join(',');
    await run(1, 'add', 'group', 'web', '--engine', 'http', '--servers', servers, '--set', 'http.path=/missing');
    await waitFor('the failed checks', async () => (await groupOf(2, 'web')).state === 'no-writes', WAIT_MS);
    await run(3, 'config', 'set', 'http.path', '/healthz', '--group', 'web');
    expect(await run(2, 'config', 'rollback', '1', '--dry-run')).not.to.include('groups.web');
    expect(await run(2, 'config', 'rollback', '1', '--dry-run', '--prune', '--force')).to.include('- groups.web');
    await awaitHealthy('web');
  });
});
