import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { createRedisEngine, type RedisEngineOptions } from '../../../src/engines/redis/engine.js';
import { GuardProgram } from '../../../src/host/fence/guard-program.js';
import { GuardLink } from '../../../src/host/fence/guard/guard-link.js';
import { Watchdog } from '../../../src/host/fence/watchdog.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { makeCertificates } from '../../kit/certificates.js';
import { listLog } from '../../kit/list-log.js';
import { Bed } from '../../kit/process/bed.js';
import { promisedMs } from '../../kit/process/promised.js';
import { failedWritesDuring } from '../../kit/process/strict-writer.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { startRedis, type RedisProcess, type RedisStart } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';

/** The default. */
const LEASE_MS = 5000;

const isSuspended = ({ pid }: RedisProcess): boolean => readFileSync(`/proc/${pid}/stat`, 'latin1').includes(') T ');
const until = (atMs: number): Promise<void> => pause(timers, atMs - timers.nowMs());

function guardsAt(socket: string): readonly number[] {
  const { stdout } = spawnSync('pgrep', ['--full', `quorate-fence --transient ${socket}$`], { encoding: 'utf8' });
  return stdout.match(/\d+/g)?.map(Number) ?? [];
}

describe('the guard of a Redis server', () => {
  const servers: RedisProcess[] = [];
  const watchdogs: Watchdog[] = [];
  let socket = '';

  async function start(given: Partial<RedisStart> = {}): Promise<RedisProcess> {
    const server = await startRedis({ host: freshHost(), port: 6379, ...given });
    servers.push(server);
    // The path is too long for a socket.
    socket ||= join(server.dir, 'd'.repeat(110), 'fence.sock');
    mkdirSync(dirname(socket), { recursive: true });
    return server;
  }

  /** The watchdog of a monitor that has just started. */
  function watchdogOf(options: Partial<RedisEngineOptions> = {}, isExternal = false): Watchdog {
    const access = { auth: { user: null, password: null }, tls: null, clientName: 'test' };
    const { refusalOf } = createRedisEngine({ ...access, replicaTimeoutSeconds: 10, timers, ...options });
    const link = new GuardLink({ socket, isExternal, timers });
    const program = new GuardProgram((id) => link.guardOf(id, () => refusalOf?.(id) ?? expect.fail()), timers);
    const watchdog = new Watchdog({ program, timers, log: listLog([]) });
    watchdogs.push(watchdog);
    return watchdog;
  }

  /** @returns the end of the lease */
  async function renew(watchdog: Watchdog, { id }: RedisProcess, forMs = LEASE_MS): Promise<number> {
    const untilMs = timers.nowMs() + forMs;
    watchdog.follow({ kind: 'renew', server: id, untilMs });
    await watchdog.settled();
    expect(watchdog.concerns(id)).to.deep.equal([]);
    return untilMs;
  }

  afterEach(async () => {
    for (const watchdog of watchdogs.splice(0)) watchdog.end(null);
    for (const pid of guardsAt(socket)) process.kill(pid, 'SIGKILL');
    await Promise.all(servers.splice(0).map((server) => server.stop()));
    socket = '';
  });

  it('fences by the end of the lease, with TLS, a login and a renamed command, and keeps the process', async () => {
    const host = freshHost();
    const certificates = await makeCertificates([host]);
    const { ca, cert, key, cliArgs, redisLines } = certificates;
    const args = ['port 0', 'tls-port 6379', ...redisLines, 'rename-command CONFIG hidden', 'min-replicas-max-lag 0'];
    const server = await start({ host, cliArgs, args: [...args, 'user q on >old ~* +@all'] });
    await server.cli('ACL', 'SETUSER', 'default', '-@admin');
    const watchdog = watchdogOf({
      auth: { user: 'q', password: 'new', passwords: ['new', 'old'] },
      tls: { ca, cert, key, rejectUnauthorized: true },
      renamed: ['CONFIG=hidden'],
    });
    const untilMs = await renew(watchdog, server);
    expect(await server.cli('SET', 'k', 'v')).to.equal('OK');
    expect(watchdog.isFiltering()).to.equal(false);
    await until(untilMs);
    expect(isSuspended(server)).to.equal(false);
    expect(await server.cli('SET', 'k', 'w')).to.include('NOREPLICAS');
    expect(await server.cli('GET', 'k')).to.equal('v');
    await certificates.remove();
  });

  it('suspends a server that hangs or rejects the fence, and spares one that is disarmed or renewed', async () => {
    const hung = await start({ args: ['enable-debug-command yes'] });
    const [rejecting, disarmed, renewed] = [
      await start({ args: ['rename-command CONFIG ""'] }),
      await start(),
      await start(),
    ];
    const first = [hung, rejecting, disarmed, renewed].map((server) => ({ server, watchdog: watchdogOf() }));
    let untilMs = 0;
    for (const { server, watchdog } of first) untilMs = await renew(watchdog, server);
    const sleeping = hung.cli('DEBUG', 'SLEEP', '60').catch(() => undefined);
    first[2]?.watchdog.follow({ kind: 'disarm', server: disarmed.id });
    // A restarted monitor has no lease at first.
    watchdogOf().follow({ kind: 'expire', server: rejecting.id });
    await renew(watchdogOf(), renewed, 600_000);
    expect(guardsAt(socket)).to.have.length(1);
    await until(untilMs);
    expect([hung, rejecting, disarmed, renewed].map(isSuspended)).to.deep.equal([true, true, false, false]);
    for (const server of [disarmed, renewed]) expect(await server.cli('SET', 'k', 'v')).to.equal('OK');
    await Promise.all([hung.kill('SIGKILL'), rejecting.kill('SIGKILL'), sleeping]);
  });

  it('spares a master whose lease was renewed while the guard was starting', async () => {
    const [server, watchdog] = [await start(), watchdogOf()];
    watchdog.follow({ kind: 'renew', server: server.id, untilMs: timers.nowMs() });
    watchdog.follow({ kind: 'renew', server: server.id, untilMs: timers.nowMs() + 600_000 });
    await waitFor('an armed guard', () => watchdog.whyNotArmed() === null);
    expect(await server.cli('SET', 'k', 'v')).to.equal('OK');
  });

  it('is replaced when it dies, and the new one enforces the same lease on the current process @long', async () => {
    const server = await start({ args: ['rename-command CONFIG ""'] });
    const untilMs = await renew(watchdogOf(), server, 2 * LEASE_MS);
    const [former = 0] = guardsAt(socket);
    process.kill(former, 'SIGKILL');
    await waitFor('another guard', () => guardsAt(socket).some((pid) => pid !== former));
    await server.restart();
    await until(untilMs);
    expect(isSuspended(server)).to.equal(true);
    await server.kill('SIGKILL');
  });

  it('confirms no renewal that it cannot honor, and its death is reported without another command', async () => {
    const server = await start();
    const concernAfter = async (watchdog: Watchdog, forMs: number) => {
      watchdog.follow({ kind: 'renew', server: server.id, untilMs: timers.nowMs() + forMs });
      await watchdog.settled();
      return watchdog.concerns(server.id)[0]?.text;
    };
    expect(await concernAfter(watchdogOf({}, true), 600_000)).to.include('is not listening');
    const starter = watchdogOf();
    expect(await concernAfter(starter, 0)).to.include('about to end');
    starter.end(null);
    const external = watchdogOf({}, true);
    await renew(external, server, 600_000);
    await server.kill('SIGKILL');
    expect(await concernAfter(external, 600_000)).to.include('could not suspend it');
    await server.restart();
    await renew(external, server, 600_000);
    for (const pid of guardsAt(socket)) process.kill(pid, 'SIGKILL');
    await waitFor('the failure', () => external.concerns(server.id).length > 0);
  });
});

describe('a Redis master on a host without a packet filter', () => {
  let bed: Bed;
  const socketOf = (n: number): string => join(bed.dataDir(n), 'fence.sock');
  /** A busy host asks for a longer lease than the configured one. */
  const outlastLease = (): Promise<void> => pause(timers, 1.6 * LEASE_MS);

  before(() => (bed = new Bed()).start());
  beforeEach(() => bed.recover());
  afterEach(() => [1, 2, 3].forEach((n) => bed.monitor(n).kill('SIGCONT')));
  after(async () => {
    await bed.close();
    await waitFor('the exit of all guards', () => guardsAt(`${bed.dir}.*`).length === 0, LEASE_MS / 2);
  });

  it('is shown as never one of two masters, because all servers start fenced', () =>
    waitFor('the guarantee', async () => (await bed.run(2, 'status')).includes('in force: never two masters')));

  for (const [signal, mark] of [
    ['SIGKILL', ''],
    ['SIGSTOP', ' @long'],
  ] as const) {
    it(`serves only reads once the lease has ended after a ${signal} of its monitor${mark}`, async () => {
      await bed.redis(1, 'SET', 'k', 'v');
      // Now the lease cannot be renewed, and no other monitor fences the master.
      for (const n of [2, 3]) bed.monitor(n).kill('SIGSTOP');
      const leftMs = promisedMs(await bed.document(1));
      bed.monitor(1).kill(signal);
      await pause(timers, leftMs);
      expect(isSuspended(bed.server(1))).to.equal(false);
      expect(await bed.server(1).cli('SET', 'k', 'w')).to.include('NOREPLICAS');
      expect(await bed.redis(1, 'GET', 'k')).to.equal('v');
      if (signal === 'SIGKILL') await waitFor('the exit of the guard', () => !existsSync(socketOf(1)));
    });
  }

  it('fails no write if its monitor restarts within the lease, and keeps its guard @long', async () => {
    const guards = guardsAt(socketOf(1));
    const failures = await failedWritesDuring(bed.server(1), async () => {
      bed.monitor(1).kill('SIGKILL');
      await bed.monitor(1).ended();
      await bed.monitor(1).restart();
      await outlastLease();
    });
    expect(failures).to.deep.equal([]);
    expect(guardsAt(socketOf(1)))
      .to.deep.equal(guards)
      .and.have.length(1);
  });

  it('stays writable if the monitors are stopped during a pause @long', async () => {
    await bed.run(1, 'pause', '--for', '5m', '--reason', 'test');
    const failures = await failedWritesDuring(bed.server(1), async () => {
      for (const n of [1, 2, 3]) await bed.monitor(n).stop(3000);
      await outlastLease();
    });
    expect(failures).to.deep.equal([]);
    expect(guardsAt(`${bed.dir}.*`)).to.deep.equal([]);
    for (const n of [1, 2, 3]) await bed.monitor(n).restart();
    await waitFor('the end of the pause', () => bed.run(1, 'resume').then(() => true));
  });

  it('stays writable after a release @long', async () => {
    const failures = await failedWritesDuring(bed.server(1), async () => {
      await bed.run(1, 'release', '--yes');
      await outlastLease();
    });
    expect(failures).to.deep.equal([]);
  });
});
