import { appendFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ServerReport } from '../../../../../sentinel/index.js';
import { whyMountForbids } from '../../../../../src/engines/redis/audit/config-file.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { answered } from '../../../../kit/contract/engine-contract.js';
import { freshRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { TIMEOUT_MS, attach, attacher } from '../../../../kit/servers/redis-engine.js';
import { closeAll } from '../redis-bed.js';

describe('the audit of a Redis server', () => {
  afterEach(closeAll);

  const problemsOf = async ({ id }: RedisProcess) =>
    ((await attach(id, { hasLeases: true }).advise?.(TIMEOUT_MS)) ?? []).map(({ problem }) => problem).join('\n');

  /** Probes on one connection until a report matches. Each call advances by one audit interval. */
  function watch(
    { id }: RedisProcess,
    other?: RedisProcess,
  ): (isWanted: (report: ServerReport) => boolean) => Promise<ServerReport> {
    let skippedMs = 0;
    const timers = { ...systemTimers, nowMs: () => systemTimers.nowMs() + skippedMs };
    const attachInGroup = attacher({ hasLeases: true, isAudited: true, timers });
    const [toServer, toOther] = [attachInGroup(id), other && attachInGroup(other.id)];
    return async (isWanted) => {
      skippedMs += 10_000;
      await toOther?.advise?.(TIMEOUT_MS);
      let report = answered(await toServer.probe(TIMEOUT_MS));
      const look = async () => {
        report = answered(await toServer.probe(TIMEOUT_MS));
        return isWanted(report);
      };
      await waitFor('the wanted report', look, 20_000);
      return report;
    };
  }
  const isConcerned = ({ concerns }: ServerReport) => concerns !== undefined;

  for (const [line, problem] of [
    ['rename-command CONFIG ""', 'run CONFIG GET, CONFIG SET, CONFIG REWRITE: it cannot be promoted'],
    ['rename-command REPLICAOF ""', 'run REPLICAOF: it cannot be promoted'],
    ['rename-command MULTI ""', 'run MULTI: it cannot be promoted'],
    ['user default on nopass ~* +@all -exec', 'run EXEC: it cannot be promoted'],
    ['user default on nopass ~* +@all -client|pause', 'run CLIENT PAUSE: a switchover'],
    ['replica-read-only no', 'accepts writes as a replica'],
  ] as const) {
    it(`finds the line ${line}`, async () => {
      expect(await problemsOf(await freshRedis(line))).to.include(problem);
    });
  }

  it('executes none of the commands that it tries', async () => {
    const server = await freshRedis();
    await problemsOf(server);
    expect(await server.cli('INFO', 'commandstats')).not.to.match(/replicaof|rewrite|config\|set|pause|kill/);
  });

  it('shows a replica as not promotable for as long as a permission is missing', async () => {
    const server = await freshRedis('replicaof 127.0.0.1 1');
    const until = watch(server);
    await until(() => true);
    await server.cli('ACL', 'SETUSER', 'default', '-replicaof');
    const report = await until(isConcerned);
    expect([report.isUnpromotable, report.concerns?.[0]?.word]).to.deep.equal([true, 'not promotable']);
    await server.cli('ACL', 'SETUSER', 'default', '+replicaof');
    expect((await until((each) => !isConcerned(each))).isUnpromotable).to.equal(undefined);
  });

  it('shows a replica as misconfigured while it would evict keys that a larger server keeps', async () => {
    const [replica, other] = await Promise.all([
      freshRedis('replicaof 127.0.0.1 1', 'maxmemory 100kb', 'maxmemory-policy allkeys-lru'),
      freshRedis(),
    ]);
    const until = watch(replica, other);
    const { concerns, refusal } = await until(isConcerned);
    expect([concerns?.[0]?.word, refusal === null]).to.deep.equal(['misconfigured', false]);
    await other.cli('CONFIG', 'SET', 'maxmemory', '100kb');
    await until((report) => !isConcerned(report));
  });

  it('shows a replica as misconfigured while the others could not log in to it', async () => {
    const [replica, other] = await Promise.all([
      freshRedis('replicaof 127.0.0.1 1'),
      freshRedis('masteruser copier', 'masterauth watchword'),
    ]);
    const until = watch(replica, other);
    const { concerns, refusal } = await until(isConcerned);
    expect(refusal).to.equal('misconfigured');
    expect(concerns?.[0]?.text).to.include('refuses the masteruser').and.not.include('watchword');
    await replica.cli('ACL', 'SETUSER', 'copier', 'on', '>watchword', '+psync', '+replconf', '+ping');
    expect((await until((report) => !isConcerned(report))).refusal).to.equal(null);
  });

  for (const [word, command] of [
    ['wrong password', ['CONFIG', 'SET', 'requirepass', 'new']],
    ['no new connections', ['CONFIG', 'SET', 'maxclients', '1']],
    ['writes paused', ['CLIENT', 'PAUSE', '60000', 'WRITE']],
  ] as const) {
    it(`reports "${word}" after ${command.join(' ')}, although the old connection works`, async () => {
      const server = await freshRedis();
      const until = watch(server);
      await until(() => true);
      await server.cli(...command);
      expect((await until(isConcerned)).concerns?.[0]?.word).to.equal(word);
    });
  }

  it('reports that a rewrite of the configuration file has failed', async () => {
    const server = await freshRedis('replicaof 127.0.0.1 1');
    renameSync(server.dir, `${server.dir}.away`);
    const promoted = await attach(server.id).promote({ timeoutMs: TIMEOUT_MS });
    renameSync(`${server.dir}.away`, server.dir);
    expect(promoted.isDone).to.equal(true);
    expect((await watch(server)(isConcerned)).concerns?.[0]?.text).to.include(
      `cannot rewrite ${server.dir}/redis.conf`,
    );
  });

  it('finds a configuration file that was overwritten with another role', async () => {
    const server = await freshRedis();
    appendFileSync(join(server.dir, 'redis.conf'), 'replicaof 10.0.0.5 6379\n');
    expect(await problemsOf(server)).to.include('would restart in an old role');
  });

  const mount = (point: string, options: string) => `1 2 8:1 / ${point} ${options},relatime - ext4 /dev/sda rw\n`;
  for (const [mounts, reason] of [
    [mount('/', 'rw') + mount('/etc/red', 'ro'), null],
    [mount('/', 'ro') + mount('/etc/redis', 'rw'), null],
    [mount('/', 'rw') + mount('/etc', 'ro'), '/etc is mounted read-only for it'],
    [mount('/', 'rw') + mount('/etc/redis/redis.conf', 'rw'), 'the file is a mount point'],
  ] as const) {
    it(`reads from the mounts whether the file can be replaced: ${reason ?? mounts.split(' ').at(-6)}`, () => {
      expect(whyMountForbids('/etc/redis/redis.conf', mounts)).to.equal(reason);
    });
  }
});
