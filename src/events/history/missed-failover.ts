// Explains why an outage of the master did not lead to a failover, for `ts why`.

import type { Evidence } from '../../../sentinel/index.js';
import type { EventDocument } from '../../api/event.js';
import type { TimelineEntry } from '../../api/history.js';
import { duration } from '../../platform/values/quantity.js';
import { DUPLICATE_WINDOW_MS, isOlder, msBetween } from './timeline.js';

/** The current master's most recent outage; null if there was none. Expects the oldest event first. */
export function missedFailover(events: readonly EventDocument[]): TimelineEntry | null {
  const change = events.findLast(({ event }) => event === 'master-changed');
  const since = change === undefined ? events : events.filter((event) => !isOlder(event, change));
  const last = since.findLast(isLossOfMaster);
  if (last === undefined) return null;
  const around = since.filter((event) => event.at >= last.at || msBetween(event, last) < DUPLICATE_WINDOW_MS);
  const first = around.find(isLossOfMaster) ?? last;
  const { id, at, event } = first;
  const what = wasOnlyFenced(around) ? 'refused writes' : 'was down';
  const reason = reasonIn(around, pauseAt(events, first));
  return { id, at, event, text: `${last.master} ${what}, but remained the master`, details: [reason] };
}

function isLossOfMaster({ event, data, master }: EventDocument): boolean {
  return event === 'server-down' && master !== null && data['server'] === master;
}

/** Whether the master was running throughout, and unavailable only because it was fenced. */
function wasOnlyFenced(events: readonly EventDocument[]): boolean {
  return events.filter(isLossOfMaster).every(({ data }) => FENCED.has(String(data['evidence'])));
}

const FENCED: ReadonlySet<string> = new Set<Evidence>(['fenced', 'unfence-failed']);

/** Checks the most conclusive reasons first. */
function reasonIn(events: readonly EventDocument[], pause: EventDocument | undefined): string {
  const blocker = BLOCKERS.map((name) => events.findLast(({ event }) => event === name)).find(
    (event) => event !== undefined,
  );
  if (blocker !== undefined) return blocker.text;
  const isAgreed = events.some(({ event }) => event === 'master-down');
  if (isAgreed && pause !== undefined) return pause.text;
  if (events.some(({ event }) => event === 'master-up')) return 'it recovered before a leader was elected';
  if (isAgreed) return 'no other server has taken over yet';
  if (wasOnlyFenced(events)) return 'its local monitor had no lease, because too few monitors were reachable';
  const reporters = new Set(events.filter(isLossOfMaster).map((event) => event.reported_by));
  return `only ${[...reporters].join(' and ')} considered it down, fewer than the quorum`;
}

const BLOCKERS = ['no-successor', 'power-fence-failed', 'promotion-failed', 'election-lost'] as const;

/** The request for the pause that was in effect when the master failed. */
function pauseAt(events: readonly EventDocument[], loss: EventDocument): EventDocument | undefined {
  const request = events.findLast(
    (each) => each.at <= loss.at && each.data['outcome'] === 'done' && PAUSES.test(String(each.data['request'])),
  );
  const length = pauseLength.read(/"for":"([^"]+)"/.exec(String(request?.data['args']))?.[1]);
  const isOn = request !== undefined && 'value' in length && msBetween(request, loss) < length.value;
  return isOn ? request : undefined;
}

/** The most recent of these requests applies. */
const PAUSES = /\/(?:pause|resume)$/;
const pauseLength = duration('1m', '7d');
