import { appendFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ServerReport } from '../../../../../sentinel/index.js';
import { whyMountForbids } from '../../../../../src/engines/redis/audit/config-file.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { answered } from '../../../../kit/contract/engine-contract.js';
import { freshRedis, freshReplica, type RedisProcess } from '../../../../kit/servers/redis-server.js';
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
  const isUnfit = ({ isUnpromotable }: ServerReport) => isUnpromotable === true;
  const textOf = ({ concerns = [] }: ServerReport) => concerns.map(({ text }) => text).join('\n');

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

  it('shows a replica as not promotable while it would evict keys that its master keeps', async () => {
    const [replica, other] = await Promise.all([
      freshRedis('replicaof 127.0.0.1 1', 'maxmemory 100kb', 'maxmemory-policy allkeys-lru'),
      freshRedis(),
    ]);
    const until = watch(replica, other);
    expect(textOf(await until(isUnfit))).to.include('would evict keys');
    await other.cli('CONFIG', 'SET', 'maxmemory', '100kb', 'maxmemory-policy', 'allkeys-lru');
    await until((report) => !isConcerned(report));
  });

  it('names all that a replica lacks of its master, without a password hash, and accepts one that has more', async () => {
    const users = ['a on >one ~* +@all', 'b on >one >two ~* +@all', 'c on >one ~* +@read +set', 'unused off'];
    const master = await freshRedis('databases 32', ...users.map((user) => `user ${user}`));
    const lesser = ['user b on >one ~* +@all', 'user c on >one ~* +@read', 'rename-command FLUSHALL ""'];
    const problemsAs = async (...lines: string[]) => {
      const attachInGroup = attacher({ hasLeases: true });
      const [toMaster, toReplica] = [master, await freshReplica(master, ...lines)].map(({ id }) => attachInGroup(id));
      await toMaster?.advise?.(TIMEOUT_MS);
      const advice = (await toReplica?.advise?.(TIMEOUT_MS)) ?? [];
      return advice.map(({ problem }) => problem).filter((problem) => problem.includes('master'));
    };
    expect(await problemsAs(...lesser)).to.deep.equal([
      "lacks the master's user a",
      'refuses a password that the master accepts for the user b',
      'has other rights than the master for the user c',
      'has databases 16, and the master 32',
      'does not know FLUSHALL, unlike the master',
    ]);
    const greater = ['a', 'b', 'c', 'd'].map((name) => `user ${name} on >one >two >three ~* +@all`);
    expect(await problemsAs('databases 64', ...greater)).to.deep.equal([]);
    expect(await problemsAs('databases 32', 'user default on nopass ~* &* +@all -acl')).to.deep.equal([
      'cannot be compared with the master, because one of them does not let Quorate run ACL USERS and ACL LIST',
    ]);
  });

  it("finds a second password of Quorate's own user the second time, unless a rotation has brought it", async () => {
    const lines = ['user quorate on >old ~* &* +@all'];
    const master = await freshRedis(...lines);
    const replica = await freshReplica(master, ...lines);
    const auth = { user: 'quorate', password: 'old', passwords: ['old', 'new'] };
    const attachInGroup = attacher({ hasLeases: true, auth });
    const [toMaster, toReplica] = [master, replica].map(({ id }) => attachInGroup(id));
    const isRefusing = async () =>
      (await toReplica?.advise?.(TIMEOUT_MS))?.some(({ problem }) => problem.includes('refuses a password'));
    await toMaster?.advise?.(TIMEOUT_MS);
    await master.cli('ACL', 'SETUSER', 'quorate', '>new');
    expect([await isRefusing(), await isRefusing()]).to.deep.equal([false, false]);
    await master.cli('ACL', 'SETUSER', 'quorate', '>of-the-application');
    expect([await isRefusing(), await isRefusing()]).to.deep.equal([false, true]);
    await replica.cli('ACL', 'SETUSER', 'quorate', '>of-the-application');
    expect(await isRefusing()).to.equal(false);
  });

  it('lets a change of a user reach a replica after the master has failed, and then holds nothing against it', async () => {
    const master = await freshRedis('user app on >old ~* +@all');
    const replica = await freshReplica(master, 'user app on >old ~* +@all');
    await master.cli('ACL', 'SETUSER', 'app', '>new');
    const until = watch(replica, master);
    await until(isUnfit);
    await master.kill('SIGKILL');
    await replica.cli('ACL', 'SETUSER', 'app', '>new');
    await until((report) => !isUnfit(report));
  });

  it('shows a replica that has rejected a write as not promotable, also after a restart, until a reinit', async () => {
    const master = await freshRedis();
    const replica = await freshReplica(master, 'rename-command INCR ""');
    await master.cli('SET', 'linked', 'yes');
    await replica.waitForValue('linked', 'yes');
    await master.cli('INCR', 'counter');
    const until = watch(replica, master);
    expect(textOf(await until(isUnfit))).to.include(`ts reinit ${replica.id}`);
    await replica.restart();
    await until(isUnfit);
    const control = { signal: new AbortController().signal, onPercent: () => undefined };
    await attach(replica.id).runJob?.({ kind: 'reinit', master: master.id }, control);
    await until((report) => !isUnfit(report));
    await replica.waitForValue('counter', '1');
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
