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
  const text = `${groupState.phase} ${groupState.master} ${groupState.target ?? ''} ${groupState.order.join(' ')}`;
  assertFact(next, `group state ${version}`, text);
  assertFact(next, `copy of ${version} ${groupState.target ?? ''} at ${monitor}`, '');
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

/** How many disks have stored this version of the group state. */
export function copiesOf(facts: Facts, version: string, target: string): number {
  let count = 0;
  for (const fact of facts.keys()) if (fact.startsWith(`copy of ${version} ${target} at`)) count += 1;
  return count;
}

/** Throws if the key already has a different value. */
function assertFact(facts: Map<string, string>, key: string, value: string): void {
  const before = facts.get(key) ?? value;
  if (before !== value) throw new Violation('contradiction', `${key}: ${before}, and ${value}`);
  facts.set(key, value);
}
