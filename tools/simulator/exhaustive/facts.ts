// What has been stored and sent in a small world, as far as the safety rules need it.

import type { DurableRecord, Effect, MonitorId } from '../../../sentinel/index.js';
import { Violation } from '../model/violation.js';

/** Each key must keep its value forever. */
export type Facts = ReadonlyMap<string, string>;

/** Adds the facts implied by a stored record. */
export function withRecord(facts: Facts, monitor: MonitorId, { promised, votedFor, groupState }: DurableRecord): Facts {
  const next = new Map(facts);
  if (votedFor !== null) assertFact(next, `vote of ${monitor} in ${promised}`, votedFor);
  if (groupState === null) return next;
  const version = `${groupState.epoch}/${groupState.version}`;
  assertFact(next, `group state ${version}`, JSON.stringify(groupState));
  assertFact(next, `copy of ${version} at ${monitor}`, '');
  return next;
}

/** Adds the facts implied by an effect. */
export function withEffect(facts: Facts, monitor: MonitorId, effect: Effect): Facts {
  const next = new Map(facts);
  if (effect.kind === 'send' && effect.message.kind === 'vote' && effect.message.isGranted) {
    assertFact(next, `vote of ${monitor} in ${effect.message.epoch}`, effect.to);
  }
  if (effect.kind === 'event' && effect.event.kind === 'leaderElected') {
    assertFact(next, `leader in ${effect.event.epoch ?? 0}`, monitor);
  }
  return next;
}

/** Whether the monitor has ever had this version of the group state on its disk. */
export function hasCopy(facts: Facts, version: string, monitor: MonitorId): boolean {
  return facts.has(`copy of ${version} at ${monitor}`);
}

/** Throws if the key already has a different value. */
function assertFact(facts: Map<string, string>, key: string, value: string): void {
  const before = facts.get(key) ?? value;
  if (before !== value) throw new Violation('contradiction', `${key}: ${before}, and ${value}`);
  facts.set(key, value);
}
