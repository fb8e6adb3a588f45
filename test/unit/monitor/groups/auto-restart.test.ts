import { expect } from 'chai';
import type { GroupSnapshot, ServerSnapshot } from '../../../../sentinel/index.js';
import { AutoRestart } from '../../../../src/monitor/groups/auto-restart.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';

/** Three active members in the same state. */
function groupWith(status: ServerSnapshot['status']): GroupSnapshot {
  const servers = sampleSnapshot().servers.map((each) => ({ ...each, status, isSdown: status.kind === 'down' }));
  return sampleSnapshot({
    servers,
    workers: { working: status.kind === 'ok' ? 3 : 0, needed: 2, isActiveActive: true },
  });
}

const OK = groupWith({ kind: 'ok' });
const DOWN = groupWith({ kind: 'down', evidence: 'refused' });
const REJECTING = groupWith({ kind: 'faulty', fault: 'wrong-password' });

/** `after` is 100 s, and the first server's turn comes 10 s later. */
function start(problem: string | null = null) {
  const timers = createManualTimers();
  const reports: string[] = [];
  let [own, broker] = [OK, OK];
  const restart = new AutoRestart({
    settings: { command: ['restart'], after: 100_000, needs: 'broker', timeout: 1000 },
    snapshot: () => own,
    snapshotOf: () => broker,
    isStuck: () => false,
    run: () => Promise.resolve(problem),
    report: (_server, text) => reports.push(text),
    timers,
  });
  /** Returns the seconds at which the command ran. */
  const pass = async (seconds: number, group: GroupSnapshot, needed = OK): Promise<number[]> => {
    [own, broker] = [group, needed];
    const runs: number[] = [];
    for (let second = 0; second < seconds; second++) {
      const count = reports.length;
      timers.advance(1000);
      await Promise.resolve();
      if (reports.length > count) runs.push(second);
    }
    return runs;
  };
  return { pass, reports, restart };
}

describe('auto_restart', () => {
  it('doubles its wait with each restart, until the member has been healthy for as long as `after`', async () => {
    const { pass } = start();
    expect(await pass(400, DOWN)).to.eql([110, 321]);
    await pass(50, OK);
    expect(await pass(500, DOWN)).to.eql([410]);
    await pass(101, OK);
    expect(await pass(200, DOWN)).to.eql([110]);
  });

  it('gives each host another turn', async () => {
    expect(await start().pass(200, { ...DOWN, servers: DOWN.servers.toReversed() })).to.eql([130]);
  });

  const spared: Record<string, GroupSnapshot> = {
    'is on a drained host': { ...DOWN, notes: [{ kind: 'hostDrained', monitor: DOWN.self }] },
    'is on a partitioned host': { ...DOWN, monitors: DOWN.monitors.map((each) => ({ ...each, isLive: each.isSelf })) },
    'responds to its own monitor': { ...DOWN, servers: DOWN.servers.map((each) => ({ ...each, isSdown: false })) },
    'is loading its data': groupWith({ kind: 'down', evidence: 'loading' }),
    'waits for a majority': groupWith({ kind: 'faulty', fault: 'paused' }),
    'cannot be probed': groupWith({ kind: 'unknown' }),
    'rejects the password': REJECTING,
  };
  for (const [what, group] of Object.entries(spared))
    it(`spares a member that ${what}`, async () => void expect(await start().pass(300, group)).to.eql([]));

  it('restarts once after a long outage of the needed group, but not during it or after a short one', async () => {
    const { pass, reports } = start();
    expect([...(await pass(90, OK, DOWN)), ...(await pass(300, OK, REJECTING)), ...(await pass(300, OK))]).to.eql([]);
    expect(await pass(300, DOWN, DOWN)).to.eql([]);
    expect(await pass(900, OK)).to.eql([10]);
    expect(reports[0]).to.include('was restarted, because broker was down');
  });

  it('counts it as an outage while the members of the needed group run, but accept no clients', async () => {
    const { pass } = start();
    await pass(60, OK, groupWith({ kind: 'faulty', fault: 'maintenance' }));
    await pass(60, OK, groupWith({ kind: 'faulty', fault: 'paused' }));
    expect(await pass(300, OK)).to.eql([10]);
  });

  it('reports a command that fails, and repeats it with backoff until it is closed', async () => {
    const { pass, reports, restart } = start('access denied');
    await pass(200, OK, DOWN);
    expect(await pass(500, OK)).to.eql([10, 121, 432]);
    expect(reports[0]).to.include('failed (access denied)');
    restart.close();
    expect(await pass(2000, DOWN)).to.eql([]);
  });
});
