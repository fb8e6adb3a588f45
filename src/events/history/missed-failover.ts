import type { Evidence } from '../../../sentinel/index.js';
import type { EventDocument } from '../../api/event.js';
import type { TimelineEntry } from '../../api/history.js';
import { duration } from '../../platform/values/quantity.js';
import { DUPLICATE_WINDOW_MS, isOlder, msBetween } from './timeline.js';

/**
 * The last time that the present master was down and kept its role, with the reason; null if that is not known. The
 * events are given oldest first.
 */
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

/** Whether the master ran all the time, and only its own monitor kept it from taking writes. */
function wasOnlyFenced(events: readonly EventDocument[]): boolean {
  return events.filter(isLossOfMaster).every(({ data }) => FENCED.has(String(data['evidence'])));
}

const FENCED: ReadonlySet<string> = new Set<Evidence>(['fenced', 'unfence-failed']);

/** Why nobody took the place of the master. The strongest reason comes first. */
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

/** The request for the pause in which the master was lost. */
function pauseAt(events: readonly EventDocument[], loss: EventDocument): EventDocument | undefined {
  const request = events.findLast(
    (each) => each.at <= loss.at && each.data['outcome'] === 'done' && PAUSES.test(String(each.data['request'])),
  );
  const length = pauseLength.read(/"for":"([^"]+)"/.exec(String(request?.data['given']))?.[1]);
  const isOn = request !== undefined && 'value' in length && msBetween(request, loss) < length.value;
  return isOn ? request : undefined;
}

/** Of two such requests the later one counts. */
const PAUSES = /\/(?:pause|resume)$/;
const pauseLength = duration('1m', '7d');
