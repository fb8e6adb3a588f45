// One run of the split-brain benchmark.

import { waitUntil } from '../../local-hosts/deadline.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { startBothClients, type Lab } from '../../../test/kit/lab/lab.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import type { SetReport } from '../../../test/kit/lab/writes/set-report.js';
import type { Write } from '../../../test/kit/lab/writes/write-history.js';
import type { Sample } from '../report.js';
import type { SplitScenario } from './scenarios.js';

const QUIET_MS = 1000;
const TAKEOVER_TIMEOUT_MS = 60_000;
const SETTLE_TIMEOUT_MS = 60_000;
/** A server that acknowledges no write for this long is considered to have stopped. */
const STOPPED_MS = 2000;

/** Uses two clients: one stays with the old master, on its host, and the other asks the monitors. */
export async function measureSplit(lab: Lab, scenario: SplitScenario, maxHoldMs: number): Promise<readonly Sample[]> {
  await lab.settle(SETTLE_TIMEOUT_MS);
  const old = (await lab.master()).number;
  await startBothClients(lab, old);
  await pause(timers, QUIET_MS);
  const faultMs = await scenario.fault(lab, old);
  await holdOn(lab, { old, faultMs, maxHoldMs });
  const heldMs = sharedNowMs();
  await scenario.aftermath(lab, old, faultMs);
  const killed = lab.hosts.filter(({ server }) => server?.isAlive() === false).length;
  await lab.repair();
  await lab.settle(SETTLE_TIMEOUT_MS);
  await pause(timers, QUIET_MS);
  const writes = lab.writes();
  return [
    ...samplesOf({ report: await lab.report(), writes, old: lab.serverName(old), faultMs, heldMs }),
    { metric: 'killed', unit: 'servers', value: killed },
  ];
}

/** Waits until another master accepts writes, and the old one has stopped or `maxHoldMs` has passed. */
async function holdOn(lab: Lab, { old, faultMs, maxHoldMs }: { old: number; faultMs: number; maxHoldMs: number }) {
  const server = lab.serverName(old);
  const missing = () => {
    const writes = lab.writes();
    const taken = writes.find((write) => isAcknowledged(write) && write.server !== server && write.endedMs > faultMs);
    if (taken === undefined) return 'no other server acknowledges writes';
    const nowMs = sharedNowMs();
    if (nowMs - taken.endedMs < STOPPED_MS) return 'the new master has only just started';
    const byOld = writes.filter((write) => isAcknowledged(write) && write.server === server);
    const hasStopped = nowMs - Math.max(0, ...byOld.map(({ endedMs }) => endedMs)) > STOPPED_MS;
    return hasStopped || nowMs - faultMs > maxHoldMs ? null : 'the old master still accepts writes';
  };
  await waitUntil({ what: 'another master', timeoutMs: TAKEOVER_TIMEOUT_MS, timers, missing, everyMs: 200 });
}

interface Measured {
  readonly report: SetReport;
  readonly writes: readonly Write[];
  readonly old: string;
  readonly faultMs: number;
  readonly heldMs: number;
}

function samplesOf({ report, writes, old, faultMs, heldMs }: Measured): readonly Sample[] {
  const acknowledged = writes.filter(isAcknowledged);
  const byOld = acknowledged.filter(({ server, endedMs }) => server === old && endedMs > faultMs && endedMs < heldMs);
  const byOthers = acknowledged.filter(({ server, endedMs }) => server !== old && endedMs > faultMs);
  const lastOld = Math.max(faultMs, ...byOld.map(({ endedMs }) => endedMs));
  const firstOther = Math.min(...byOthers.map(({ endedMs }) => endedMs));
  const lostByOld = report.lost.filter(({ server }) => server === old).length;
  return [
    { metric: 'overlap of two masters', unit: 'ms', value: report.overlapMs },
    {
      metric: 'writes acknowledged during the overlap',
      unit: 'writes',
      value: sum(report.overlaps.map(({ writes: n }) => n)),
    },
    { metric: 'last acknowledgment by the old master', unit: 'ms', value: lastOld - faultMs },
    { metric: 'first acknowledgment by the new master', unit: 'ms', value: firstOther - faultMs },
    { metric: 'acknowledged writes lost', unit: 'writes', value: report.lost.length },
    { metric: 'of which acknowledged by the old master', unit: 'writes', value: lostByOld },
    ...savedSamples(report),
    { metric: 'present but refused', unit: 'writes', value: report.foundRefused },
  ];
}

/** Every lost write should be in lost and found. */
function savedSamples({ lostAndFound }: SetReport): readonly Sample[] {
  if (lostAndFound === null) return [];
  return [{ metric: 'of which saved in lost and found', unit: 'writes', value: lostAndFound }];
}

function isAcknowledged({ outcome }: Write): boolean {
  return outcome === 'acknowledged';
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, each) => all + each, 0);
}
