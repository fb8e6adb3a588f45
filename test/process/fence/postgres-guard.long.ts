import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { writeRows, type WrittenRow } from '../../../tools/local-hosts/postgres/row-writer.js';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { PostgresPair } from '../../kit/fleet/postgres-pair.js';
import { promisedMs } from '../../kit/process/promised.js';
import { waitFor } from '../../kit/wait-for.js';

/** A busy host asks for a longer lease than the default of 5 s. */
const LONGEST_LEASE_MS = 8000;
const WAIT_MS = 90_000;

describe('a PostgreSQL master on a host without a packet filter', () => {
  let fleet: Fleet;
  let pair: PostgresPair;
  const monitor = (n: number) => fleet.monitors.get(n) ?? expect.fail();
  const agent = () => pair.agents[0] ?? expect.fail();
  const postmaster = () => Number.parseInt(readFileSync(join(pair.hosts[0].dataDir, 'postmaster.pid'), 'utf8'), 10);
  const isSuspended = (pid: number) => readFileSync(`/proc/${pid}/stat`, 'latin1').includes(') T ');

  /** The other monitors stop first, so the lease is final and the standby stays connected. No later write succeeds. */
  async function loseMonitor(signal: NodeJS.Signals, meanwhile?: () => Promise<unknown> | void): Promise<void> {
    const rows: WrittenRow[] = [];
    const control = new AbortController();
    const servers = [{ host: fleet.address(1), port: POSTGRES_PORT }];
    const plan = { servers, key: `lost-${Date.now()}`, everyMs: 20, timeoutMs: 500, isHostile: false, timers };
    const writing = writeRows({ ...plan, onRow: (row) => rows.push(row) }, control.signal);
    const acknowledged = () => rows.filter(({ outcome }) => outcome === 'acknowledged');
    try {
      await waitFor('a first write', () => acknowledged().length > 0);
      for (const n of [2, 3]) monitor(n).kill('SIGSTOP');
      const leftMs = promisedMs(await fleet.group(1, 'orders'));
      monitor(1).kill(signal);
      const untilMs = timers.nowMs() + leftMs;
      await meanwhile?.();
      await pause(timers, untilMs + 1000 - timers.nowMs());
      expect(acknowledged().filter(({ sentMs }) => sentMs >= untilMs)).to.have.length(0);
    } finally {
      control.abort();
      await writing;
    }
  }

  before(async () => {
    pair = new PostgresPair((fleet = new Fleet()), ['wal_log_hints = on', 'max_wal_senders = 15', 'fsync = off']);
    await pair.hosts[0].create();
    await pair.supervise((host) => host.groupKeys({}));
    // The first host stays the master.
    await fleet.order(1, 'pause', '--for', '1h', '--reason', 'test');
  });
  beforeEach(async () => {
    for (const n of HOSTS) monitor(n).kill('SIGCONT');
    for (const n of HOSTS) await monitor(n).restart();
    for (const n of HOSTS) await fleet.shows(n, 'orders', /\.5 master \.5 \.6 ok.*\n.*\.6 replica \.5 - ok/, WAIT_MS);
  });
  explainFailures(() => fleet);
  after(async () => {
    pair.hosts[0].signal('SIGCONT');
    await pair.close();
  });

  it('is shown as never one of two masters, because both servers would start as standbys', () =>
    waitFor('the guarantee', async () => (await fleet.ts(3, 'status')).said.includes('in force: never two masters')));

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`is fenced by the end of the lease after a ${signal} of its monitor, and keeps its process`, async () => {
      const pid = postmaster();
      await loseMonitor(signal);
      expect([postmaster(), isSuspended(pid)]).to.deep.equal([pid, false]);
    });
  }

  it('is fenced by the same deadline if its agent restarts meanwhile', () =>
    loseMonitor('SIGKILL', async () => {
      agent().kill('SIGUSR2');
      await agent().ended();
      await agent().restart();
    }));

  it('is fenced by an agent that is told to stop meanwhile', async () => {
    await loseMonitor('SIGKILL', () => agent().kill('SIGTERM'));
    await agent().ended();
    await agent().restart();
  });

  it('fails no write if its monitor or its agent restarts', () =>
    pair.expectNoFailedWrite(async () => {
      monitor(1).kill('SIGKILL');
      await monitor(1).ended();
      await monitor(1).restart();
      await pause(timers, LONGEST_LEASE_MS);
      await agent().stop(3000);
      await pause(timers, LONGEST_LEASE_MS);
      await agent().restart();
      await pause(timers, LONGEST_LEASE_MS);
    }));

  it('stays writable if the monitors are stopped during a pause, and the agent restarts', () =>
    pair.expectNoFailedWrite(async () => {
      for (const n of HOSTS) await monitor(n).stop(3000);
      await agent().stop(3000);
      await agent().restart();
      await pause(timers, LONGEST_LEASE_MS);
    }));

  it('is suspended if its postmaster hangs, and continues when the monitor has a lease again', async () => {
    await loseMonitor('SIGKILL', () => void process.kill(postmaster(), 'SIGSTOP'));
    expect(pair.hosts[0].pids().filter((pid) => !isSuspended(pid))).to.deep.equal([]);
    for (const n of HOSTS) monitor(n).kill('SIGCONT');
    await monitor(1).restart();
    await fleet.shows(1, 'orders', /\.5 master \.5 \.6 ok/, WAIT_MS);
  });

  // The server never finishes its start, so this test comes last.
  it('is not suspended while it is starting, when a new agent finds that the lease has ended', async () => {
    const [host] = pair.hosts;
    monitor(1).kill('SIGKILL');
    await agent().stop(3000);
    await host.run(['pg_ctl', 'stop', '-s', '-D', host.dataDir, '-m', 'immediate']);
    appendFileSync(host.configFile, "restore_command = 'sleep 600'\n");
    await host.run([
      'pg_ctl',
      'start',
      '-sW',
      '-D',
      host.dataDir,
      '-l',
      host.logFile,
      '-o',
      `--config-file=${host.configFile}`,
    ]);
    await waitFor('its recovery', () => host.pids().length > 1);
    // The agent now cannot tell that the server has started as a standby, so its fence fails.
    writeFileSync(join(host.dataDir, 'standby.signal'), '\n');
    const pid = postmaster();
    await agent().restart();
    const lastResort = new RegExp(`"pid":${agent().pid()},.*"method":"suspend".*not renewed`);
    await waitFor('the last resort', () => lastResort.test(agent().logTail()), WAIT_MS);
    expect([postmaster(), host.pids().filter(isSuspended)]).to.deep.equal([pid, []]);
    host.signal('SIGKILL');
  });
});
