import type { DurableRecord, Effect, MonitorId } from '../../../sentinel/index.js';
import { Violation } from '../../../src/simulator/model/violation.js';

/** Each key must keep its value forever. */
export type Facts = ReadonlyMap<string, string>;

/** Adds the facts implied by a stored record. */
export function withRecord(facts: Facts, monitor: MonitorId, { promised, votedFor, groupState }: DurableRecord): Facts {
  const told = new Map(facts);
  if (votedFor !== null) state(told, `vote of ${monitor} in ${promised}`, votedFor);
  if (groupState === null) return told;
  const version = `${groupState.epoch}/${groupState.version}`;
  const text = `${groupState.phase} ${groupState.master} ${groupState.target ?? ''} ${groupState.order.join(' ')}`;
  state(told, `group state ${version}`, text);
  state(told, `copy of ${version} ${groupState.target ?? ''} at ${monitor}`, '');
  return told;
}

/** Adds the facts implied by an effect. */
export function withEffect(facts: Facts, monitor: MonitorId, effect: Effect): Facts {
  const told = new Map(facts);
  if (effect.kind === 'send' && effect.message.kind === 'vote' && effect.message.isGranted) {
    state(told, `vote of ${monitor} in ${effect.message.epoch}`, effect.to);
  }
  if (effect.kind === 'event' && effect.event.kind === 'leaderElected') {
    state(told, `leader in ${effect.event.epoch ?? 0}`, monitor);
  }
  return told;
}

/** How many disks have stored this version of the group state. */
export function copiesOf(facts: Facts, version: string, target: string): number {
  let count = 0;
  for (const fact of facts.keys()) if (fact.startsWith(`copy of ${version} ${target} at`)) count += 1;
  return count;
}

/** Throws if the key already has a different value. */
function state(facts: Map<string, string>, what: string, content: string): void {
  const before = facts.get(what) ?? content;
  if (before !== content) throw new Violation('contradiction', `${what}: ${before}, and ${content}`);
  facts.set(what, content);
}
