import { readFileSync } from 'node:fs';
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

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`is fenced by the end of the lease after a ${signal} of its monitor, and keeps its process`, async () => {
      const pid = postmaster();
      await loseMonitor(signal);
      expect([postmaster(), isSuspended(pid)]).to.deep.equal([pid, false]);
    });
  }

  it('is fenced by the same deadline if its agent restarts meanwhile', () =>
    loseMonitor('SIGKILL', async () => {
      await agent().stop(3000);
      await agent().restart();
    }));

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
});
