import type { Effect } from './model/effect.js';
import type { DurableRecord } from './model/record.js';

/** Every effect but `persist`, whose record goes to the disk. */
export type OutgoingEffect = Exclude<Effect, { readonly kind: 'persist' }>;

/**
 * The effects of one group on their way out. One rule holds here: a promise leaves this monitor only when the record
 * that it depends on is on disk. All other effects leave at once, in their order. Plain data: it can be copied.
 */
export interface Pipeline {
  /** The record that is being written; null when there is none. */
  writing: DurableRecord | null;
  /** The record to write next; null when there is none. It includes all that the records it replaced held. */
  next: DurableRecord | null;
  /** Promises that depend on the record being written. */
  readonly afterWriting: OutgoingEffect[];
  /** Promises that depend on the next record. */
  readonly afterNext: OutgoingEffect[];
}

/** Carries out the effects that leave the pipeline. */
export interface Performer {
  /** Begins to write a record; `endWrite` reports the end. Never called while another record is being written. */
  write(record: DurableRecord): void;
  perform(effect: OutgoingEffect): void;
}

/** Nothing is on its way. */
export function newPipeline(): Pipeline {
  return { writing: null, next: null, afterWriting: [], afterNext: [] };
}

/** Takes in the effects that the core wants, in their order. */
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
 * The write of a record has ended. If it failed, the promises that depend on the record are never made, and the
 * monitors that asked for them ask again. Call this before the core hears of the end.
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
 * Whether the message tells a change of voters to a monitor that has no vote yet. That is a promise, too: if the sender
 * forgot the change in a crash, a new member might wait for voters that do not know it.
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
