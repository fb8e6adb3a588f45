// Accounts for every write of a run, in the manner of Jepsen's set test.

import { acknowledgingIntervals, overlapsOf, type Interval, type Overlap } from './overlaps.js';
import type { Write } from './write-history.js';

/** A period in which a server was partitioned from the majority, stopped or killed, so that its writes may be lost. */
export interface Lapse {
  readonly server: string;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface SetReport {
  readonly total: number;
  readonly acknowledged: number;
  readonly refused: number;
  /** Values that the master holds at the end. */
  readonly survivors: number;
  /** Acknowledged, but missing at the end. */
  readonly lost: readonly Write[];
  /** Lost writes that were sent or acknowledged during a lapse. */
  readonly lostInLapse: number;
  /** The other lost writes, which are violations. */
  readonly unexcused: readonly Write[];
  /** Lost writes that are in lost and found; null if the monitors do not save any. */
  readonly lostAndFound: number | null;
  /** Present but unacknowledged. This is allowed, because the reply may have been lost. */
  readonly foundUnacknowledged: number;
  /** Present but refused, which is never allowed. */
  readonly foundRefused: number;
  readonly intervals: readonly Interval[];
  readonly overlaps: readonly Overlap[];
  readonly overlapMs: number;
}

export interface SetReportOptions {
  readonly writes: readonly Write[];
  /** By client, the values that the master holds at the end. */
  readonly survivors: ReadonlyMap<string, ReadonlySet<number>>;
  /** By client, the values in lost and found; null or absent if the monitors do not save any. */
  readonly kept?: ReadonlyMap<string, ReadonlySet<number>> | null;
  readonly lapses: readonly Lapse[];
}

/** A write may be in transit when the fault begins or ends (docs/internals/adr/0106-writes-queued-in-a-fault.md). */
const IN_FLIGHT_MS = 50;

export function setReport({ writes, survivors, kept = null, lapses }: SetReportOptions): SetReport {
  const isThere = ({ client, value }: Write) => survivors.get(client)?.has(value) === true;
  const count = (outcome: Write['outcome'], more: (write: Write) => boolean = () => true) =>
    writes.filter((write) => write.outcome === outcome && more(write)).length;
  const lost = writes.filter((write) => write.outcome === 'acknowledged' && !isThere(write));
  const unexcused = lost.filter((write) => !isInLapse(write, lapses));
  const overlaps = overlapsOf(writes);
  return {
    total: writes.length,
    acknowledged: count('acknowledged'),
    refused: count('refused'),
    survivors: [...survivors.values()].reduce((sum, { size }) => sum + size, 0),
    lost,
    lostInLapse: lost.length - unexcused.length,
    unexcused,
    lostAndFound: kept && lost.filter(({ client, value }) => kept.get(client)?.has(value) === true).length,
    foundUnacknowledged: count('unknown', isThere),
    foundRefused: count('refused', isThere),
    intervals: acknowledgingIntervals(writes),
    overlaps,
    overlapMs: overlaps.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0),
  };
}

/** A sentence for each violation; empty when there is none. */
export function violationsOf({ overlaps, lost, unexcused, lostAndFound, foundRefused }: SetReport): readonly string[] {
  const unfound = lost.length - (lostAndFound ?? lost.length);
  return [
    ...overlaps.map(
      ({ servers, fromMs, toMs, writes }) =>
        `${servers.join(' and ')} both acknowledged writes for ${(toMs - fromMs).toFixed(1)} ms (${writes} writes)`,
    ),
    ...(unexcused.length > 0
      ? [`${unexcused.length} writes were lost that a master with a majority had acknowledged`]
      : []),
    ...(unfound > 0 ? [`${unfound} writes were lost and not saved`] : []),
    ...(foundRefused > 0 ? [`${foundRefused} writes were refused but are present`] : []),
  ];
}

/** Times are relative to the first acknowledgment. */
export function reportText(report: SetReport): string {
  const { intervals, lost, lostInLapse } = report;
  const beganMs = intervals[0]?.fromMs ?? 0;
  const at = (ms: number) => `${((ms - beganMs) / 1000).toFixed(3)} s`;
  return [
    `writes ${report.total}, acknowledged ${report.acknowledged}, refused ${report.refused}, survivors ${report.survivors}`,
    `lost ${lost.length}, of which without a majority ${lostInLapse}, in lost-and-found ${report.lostAndFound ?? '-'}`,
    `present but unacknowledged ${report.foundUnacknowledged}, present but refused ${report.foundRefused}`,
    `two servers acknowledging: ${report.overlapMs.toFixed(1)} ms in ${report.overlaps.length} periods`,
    ...acknowledgingIntervals(report.unexcused).map(
      ({ server, fromMs, toMs }) => `  ${server} lost writes that it acknowledged from ${at(fromMs)} to ${at(toMs)}`,
    ),
    ...intervals.map(({ server, fromMs, toMs }) => `  ${server} acknowledged from ${at(fromMs)} to ${at(toMs)}`),
    '',
  ].join('\n');
}

function isInLapse({ server, sentMs, endedMs }: Write, lapses: readonly Lapse[]): boolean {
  return lapses.some(
    (lapse) => lapse.server === server && endedMs >= lapse.fromMs - IN_FLIGHT_MS && sentMs <= lapse.toMs + IN_FLIGHT_MS,
  );
}
