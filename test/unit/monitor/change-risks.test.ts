import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import type { GroupSnapshot } from '../../../sentinel/index.js';
import { awaitLateServers, changeRisks } from '../../../src/monitor/change-risks.js';
import { createManualTimers } from '../../kit/manual-timers.js';
import { HOSTS, sampleHostFile, TELEMETRY } from '../../kit/monitor/sample-host-file.js';
import { sampleMonitor, sampleServer, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';

describe('the risks of removing a group', () => {
  const lease = { isOn: true, localMonitor: HOSTS[0] ?? null, heldMs: 4000, promises: [] };
  const risksOf = (changes: Partial<GroupSnapshot>) =>
    sampleHostFile().config.groups.flatMap((group) =>
      changeRisks(sampleSnapshot({ lease, ...changes }), group, undefined),
    );
  const without = (absent: number) =>
    HOSTS.map((monitor, index) => sampleMonitor({ monitor, isLive: index !== absent }));

  it("are none if only a replica's monitor is away", () => {
    expect(risksOf({ monitors: without(2) })).to.deep.equal([]);
  });

  it('include a master whose monitor is away', () => {
    expect(risksOf({ monitors: without(0) })).to.deep.equal([
      'telemetry: the monitor of its master 10.0.0.5:6379 is unreachable, so that server may stay fenced',
    ]);
  });

  it('include a master that is fenced', () => {
    expect(risksOf({ writeStop: { cause: 'no-lease' } }).join()).to.include('refuses writes now');
  });
});

describe('a change of the setting watchdog', () => {
  const groupWith = (watchdog: boolean) => sampleHostFile([{ ...TELEMETRY, watchdog }]).config.groups;
  const risksOf = (from: boolean, to: boolean) =>
    groupWith(from).flatMap((before) => changeRisks(sampleSnapshot(), before, groupWith(to)[0]));

  it('is a risk only if it switches the watchdog off', () => {
    expect(risksOf(true, false).join()).to.include('ts failover --force');
    expect([risksOf(false, true), risksOf(false, false)]).to.deep.equal([[], []]);
  });
});

describe('a change while a server is suspect', () => {
  for (const [what, evidence, untilMs, waitedMs] of [
    ['waits until it responds', 'silent', 300, 300],
    ['waits for at most two seconds', 'silent', 60_000, 2000],
    ['does not wait if it refuses connections', 'refused', 60_000, 0],
  ] as const) {
    it(what, async () => {
      const timers = createManualTimers();
      const suspect = sampleSnapshot({ servers: [sampleServer({ status: { kind: 'suspect', evidence } })] });
      const waiting = awaitLateServers(() => (timers.nowMs() < untilMs ? suspect : sampleSnapshot()), timers);
      for (; timers.waiting().length > 0; await turn()) timers.advance(50);
      await waiting;
      expect(timers.nowMs()).to.equal(waitedMs);
    });
  }
});
