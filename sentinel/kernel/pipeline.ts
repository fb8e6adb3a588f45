// Orders effects against disk writes. A promise is sent only once the record that it depends on is durable. All other
// effects start immediately, in order.

import type { Effect } from '../model/effect.js';
import type { DurableRecord } from '../model/group-state.js';

export type OutgoingEffect = Exclude<Effect, { readonly kind: 'persist' }>;

/** Plain data, so it can be copied. */
export interface Pipeline {
  /** The record that is being written; null if there is none. */
  writing: DurableRecord | null;
  /** The record to write next, if any. It subsumes the records that it replaced. */
  next: DurableRecord | null;
  /** Promises that depend on the record being written. */
  readonly afterWriting: OutgoingEffect[];
  /** Promises that depend on the next record. */
  readonly afterNext: OutgoingEffect[];
}

/** Executes the effects that leave the pipeline. */
export interface Performer {
  /** Starts to write a record; `endWrite` reports the end. Never called while another record is being written. */
  write(record: DurableRecord): void;
  perform(effect: OutgoingEffect): void;
}

export function newPipeline(): Pipeline {
  return { writing: null, next: null, afterWriting: [], afterNext: [] };
}

export function pushEffects(pipeline: Pipeline, effects: readonly Effect[], performer: Performer): void {
  for (const effect of effects) {
    if (effect.kind === 'persist') {
      pipeline.next = effect.record;
      beginWrite(pipeline, performer);
    } else if (!isPromise(effect) && !isAdmission(effect)) performer.perform(effect);
    else if (pipeline.next !== null) pipeline.afterNext.push(effect);
    else if (pipeline.writing !== null) pipeline.afterWriting.push(effect);
    else performer.perform(effect);
  }
}

/**
 * Completes a write. If it failed, the dependent promises are dropped and their requesters will retry. Call this before
 * passing the result to the core.
 */
export function endWrite(pipeline: Pipeline, isStored: boolean, performer: Performer): void {
  const promises = pipeline.afterWriting.splice(0);
  pipeline.writing = null;
  if (isStored) for (const promise of promises) performer.perform(promise);
  pipeline.afterWriting.push(...pipeline.afterNext.splice(0));
  beginWrite(pipeline, performer);
}

/**
 * Whether other monitors rely on the message even after a crash of this one: a granted vote, or the confirmation that a
 * group state is stored.
 */
export function isPromise(effect: Effect): boolean {
  if (effect.kind !== 'send') return false;
  const { message } = effect;
  return (message.kind === 'vote' && message.isGranted) || (message.kind === 'written' && message.isStored);
}

/**
 * Whether the message announces a voter change to a joining member. This is also a promise: if the sender forgot the
 * change in a crash, the new member might wait for voters that do not know it.
 */
function isAdmission(effect: Effect): boolean {
  if (effect.kind !== 'send' || (effect.message.kind !== 'write' && effect.message.kind !== 'groupState')) return false;
  const { voters, next } = effect.message.groupState;
  return next !== null && !voters.includes(effect.to);
}

function beginWrite(pipeline: Pipeline, performer: Performer): void {
  if (pipeline.writing !== null || pipeline.next === null) return;
  pipeline.writing = pipeline.next;
  pipeline.next = null;
  performer.write(pipeline.writing);
}
