// The record of an operation, which a majority of the hosts stores, and its transitions. All of this is pure.

import * as z from 'zod/mini';
import { isResetBetween, type MonitorId } from '../../../sentinel/index.js';
import { questionDigest } from '../../api/consent.js';
import { hasEnded, lowered, OPERATION_STATES } from '../../api/operation.js';
import { MAX_OPERATIONS_LENGTH } from '../../config/cluster/register.js';
import { AppError, ERROR_CODES } from '../../platform/errors.js';
import { parseJson } from '../../platform/json.js';
import { monitorSchema } from '../../platform/values/schemas.js';
import type { Step, Work } from './kinds/kind.js';

export const logSchema = z.readonly(z.array(z.object({ step: z.int(), text: z.string() })));

const recordSchema = z.object({
  id: z.int(),
  kind: z.string(),
  title: z.string(),
  group: z.nullable(z.string()),
  owner: z.string(),
  /** Empty once it has ended, except for a kind that can be resumed. */
  args: z.looseObject({}),
  /** The `lossKey` of each loss that the operator has confirmed; true if an administrator has confirmed any beforehand. */
  confirmed: z.union([z.literal(true), z.readonly(z.array(z.string()))]),
  timeoutMs: z.number(),
  submittedUnixMs: z.number(),
  /** The cluster's epoch at that time. */
  epoch: z.int(),
  scheduledUnixMs: z.nullable(z.number()),
  endedUnixMs: z.nullable(z.number()),
  state: z.enum(OPERATION_STATES),
  /** Counted from 0. It stays at the step that is being undone. */
  step: z.int(),
  steps: z.int(),
  /** The monitor that runs the step, or its undo. */
  coordinator: monitorSchema,
  /** How often a monitor has begun that work. Each beginning is a write, which proves that its record is the latest. */
  claims: z.int(),
  /** Identifies the client that runs the operator's commands. Each of its reports on a command counts as a claim. */
  client: z.optional(z.string()),
  log: logSchema,
  /** Set by a cancellation at once, and by a failure when the step has ended. */
  error: z.nullable(z.object({ code: z.enum(ERROR_CODES), message: z.string(), hint: z.string() })),
  remains: z.nullable(z.string()),
});
export type OperationRecord = Readonly<z.output<typeof recordSchema>>;

const MAX = { ended: 20, lines: 30, lineLength: 600, errorLength: 2000 };

/** An invalid record does not affect the others. */
export function decodeRecords(text: string): readonly OperationRecord[] {
  const { data: items = [] } = z.array(z.unknown()).safeParse(parseJson(text));
  return items.flatMap((item) => recordSchema.safeParse(item).data ?? []);
}

/**
 * Drops the oldest of those that have ended, and then the oldest lines, as the limits require. The latest record stays,
 * because the next ID follows from it.
 * @throws AppError E_BUSY if the rest is too large
 */
export function encodeRecords(records: readonly OperationRecord[]): string {
  const droppable = records.slice(0, -1).filter(hasEnded);
  for (let dropped = Math.max(0, droppable.length - MAX.ended); ; dropped++) {
    const lines = MAX.lines - Math.max(0, dropped - droppable.length);
    if (lines < 0) throw new AppError('E_BUSY', 'too many operations are pending', { hint: 'See ts operation list.' });
    const kept = records.filter((record) => !droppable.slice(0, dropped).includes(record));
    const text = JSON.stringify(kept.map((each) => ({ ...each, log: lines === 0 ? [] : each.log.slice(-lines) })));
    if (text.length <= MAX_OPERATIONS_LENGTH) return text;
  }
}

/** A reset cancels every operation, because the lost hosts may have cancelled or finished it already. */
export function inEpoch(record: OperationRecord, epoch: number): OperationRecord {
  if (hasEnded(record) || record.error !== null || !isResetBetween(record.epoch, epoch)) return record;
  const hint = 'The lost hosts may have taken it further. See ts status, and repeat the command if necessary.';
  return { ...record, error: { code: 'E_CANCELLED', message: 'cancelled by a reset of the cluster', hint } };
}

/** Short, because an operation on a thousand groups may have a loss in each. */
export function lossKey(loss: string): string {
  return questionDigest(loss).slice(0, 8);
}

export function withLine(log: OperationRecord['log'], step: number, text: string): OperationRecord['log'] {
  return [...log, { step: step + 1, text: text.slice(0, MAX.lineLength) }].slice(-MAX.lines);
}

export function errorOf({ code, message, hint }: AppError): NonNullable<OperationRecord['error']> {
  return { code, message: message.slice(0, MAX.errorLength), hint: hint.slice(0, MAX.errorLength) };
}

/** What a transition depends on. */
export interface Situation {
  readonly self: MonitorId;
  /** The hosts that can vote now, sorted. */
  readonly usable: readonly MonitorId[];
  readonly nowUnixMs: number;
  /** The hosts of the cluster that can do the work, whether they are up or not. */
  readonly ableTo: (work: Work<object> | undefined) => readonly MonitorId[];
  readonly stepsOf: (record: OperationRecord) => readonly Step<object>[];
}

/** The step in progress, or its undo. */
export function workOf(record: OperationRecord, { stepsOf }: Pick<Situation, 'stepsOf'>): Work<object> | undefined {
  const step = stepsOf(record)[record.step];
  return record.state === 'undoing' ? step?.undo : step;
}

/** The command for which the operation waits; undefined if a monitor has the turn. */
export function commandOf(record: OperationRecord, situation: Pick<Situation, 'stepsOf'>): Step<object>['command'] {
  return record.state === 'running' ? situation.stepsOf(record)[record.step]?.command : undefined;
}

/** The operation that holds the lock. An undo that waits for an absent host does not, or that host could not be replaced. */
export function holderAmong(records: readonly OperationRecord[], situation: Situation): OperationRecord | undefined {
  const canProceed = (record: OperationRecord): boolean =>
    situation.ableTo(workOf(record, situation)).some((host) => situation.usable.includes(host));
  return records.find((record) => record.state === 'running' || (record.state === 'undoing' && canProceed(record)));
}

/** Goes on with the first step from `from` that is not skipped. A cancellation takes effect there. */
export function advanced(record: OperationRecord, from: number, situation: Situation): OperationRecord {
  const step = situation.stepsOf(record).findIndex((each, index) => index >= from && each.isSkipped !== true);
  if (step < 0) return { ...ended(record, 'done', situation), step: record.steps - 1, error: null };
  const next = { ...record, step, state: 'running' } as const;
  return record.error === null ? assigned(next, situation) : stopped(next, situation);
}

/** After the step has failed. */
export function failed(record: OperationRecord, error: AppError, situation: Situation): OperationRecord {
  const warning = record.error === null ? situation.stepsOf(record)[record.step]?.warning?.(error) : undefined;
  if (warning === undefined) return stopped({ ...record, error: record.error ?? errorOf(error) }, situation);
  return advanced(
    { ...record, log: withLine(record.log, record.step, `warning: ${warning}`) },
    record.step + 1,
    situation,
  );
}

/** Begins the undo of the step, if it has one. The record must have its error. */
export function stopped(record: OperationRecord, situation: Situation): OperationRecord {
  const step = situation.stepsOf(record)[record.step];
  const next = { ...record, remains: step?.leaves ?? null };
  return step?.undo === undefined ? undone(next, situation) : assigned({ ...next, state: 'undoing' }, situation);
}

export function undone(record: OperationRecord, situation: Situation): OperationRecord {
  return ended(record, record.error?.code === 'E_CANCELLED' ? 'cancelled' : 'failed', situation);
}

/** Ends an operation without waiting for its step or its undo. The record must have its error. */
export function abandoned(record: OperationRecord, situation: Situation): OperationRecord {
  const { undo, leaves = null } = situation.stepsOf(record)[record.step] ?? {};
  const remains = undo === undefined ? leaves : `This was not done: ${lowered(undo.title)}. See ts status.`;
  return undone({ ...record, remains }, situation);
}

/** The writer keeps the operation if it can do the work. */
function assigned(record: OperationRecord, situation: Situation): OperationRecord {
  const { self, usable } = situation;
  const hosts = situation.ableTo(workOf(record, situation));
  const coordinator = [self, ...usable].find((host) => hosts.includes(host)) ?? hosts[0] ?? self;
  return { ...record, coordinator, claims: 0 };
}

function ended(record: OperationRecord, state: OperationRecord['state'], { nowUnixMs }: Situation): OperationRecord {
  const isResumable = record.kind === 'rolling' && state !== 'done';
  return { ...record, state, endedUnixMs: nowUnixMs, confirmed: [], args: isResumable ? record.args : {} };
}
