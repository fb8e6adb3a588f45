// Extracts the steps of the most recent failover or switchover from the history.

import type { EventDocument } from '../../api/event.js';
import { redundantEvents } from './relevance.js';
import { withoutRepetitions } from './timeline.js';
import { eventNames } from '../../texts/events.js';

/** These can occur several times before a leader is elected. */
const STARTS = new Set(eventNames(({ progress }) => progress === 'start'));
const STEPS = new Set(eventNames(({ progress }) => progress === 'step'));

/** After one of these, a selection or promotion starts a new change: a sitting leader needs no election. */
const ENDS: ReadonlySet<string> = new Set(['master-changed', 'server-unfenced', 'failover-ended']);
const CHOICES: ReadonlySet<string> = new Set(['successor-selected', 'promotion-started']);

/** Pauses and membership changes also need an election, but emit none of these. */
const MASTER_CHANGES: ReadonlySet<string> = new Set([...STEPS].filter((event) => event !== 'leader-elected'));

/** The maximum gap between two steps of one change. */
const MAX_PAUSE_MS = 30_000;

/** Oldest step first; empty if the master has never changed. */
export function latestChange(events: readonly EventDocument[]): readonly EventDocument[] {
  const old = redundantEvents(events);
  const isStep = (each: EventDocument): boolean => (STARTS.has(each.event) || STEPS.has(each.event)) && !old.has(each);
  const changes: EventDocument[][] = [];
  for (const step of withoutRepetitions(events.filter(isStep))) {
    const change = changes.at(-1);
    if (change !== undefined && belongsTo(step, change.at(-1))) change.push(step);
    else changes.push([step]);
  }
  return changes.findLast(changesMaster) ?? [];
}

/** Whether a step belongs to the same change as the one before it. */
function belongsTo(step: EventDocument, earlier: EventDocument | undefined): boolean {
  if (earlier === undefined || (STARTS.has(step.event) && !STARTS.has(earlier.event))) return false;
  if (CHOICES.has(step.event) && ENDS.has(earlier.event)) return false;
  return Date.parse(step.at) - Date.parse(earlier.at) <= MAX_PAUSE_MS;
}

/** Includes a failover that has only reached its election. */
function changesMaster(steps: readonly EventDocument[]): boolean {
  const names = new Set(steps.map(({ event }) => event));
  return (
    steps.some(({ event }) => MASTER_CHANGES.has(event)) || (names.has('master-down') && names.has('election-started'))
  );
}
