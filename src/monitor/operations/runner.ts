// Runs the steps that the records assign to this monitor, and takes over those whose monitor is gone
// (docs/internals/operations.md).

import * as z from 'zod/mini';
import { hostOf, type MonitorId } from '../../../sentinel/index.js';
import { CLIENT_REPORT_MS, hasEnded, operationText, OPERATION_STATES } from '../../api/operation.js';
import type { PeerChannel, Reports } from '../../net/peers/channel.js';
import { AppError } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { pause, type Cancel } from '../../platform/timers.js';
import { Attempt, type Progress } from './attempt.js';
import type { Ledger } from './ledger.js';
import * as transitions from './record.js';
import { commandOf, logSchema, workOf, type OperationRecord, type Situation } from './record.js';
import type { Services } from './kinds/parts.js';

export interface RunnerOptions {
  readonly ledger: Ledger;
  readonly services: Services;
  readonly channel: PeerChannel;
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>;
}

const TICK_MS = 500;
/** How long a coordinator may be absent, as in a restart. Each further host waits one tick longer. */
const TAKEOVER_MS = 3000;
/** A scheduled operation that cannot begin within this time fails, because its maintenance window may be over. */
const MAX_DELAY_MS = 600_000;
const PUBLISH_MS = 50;
const CLIENT_ABSENT_MS = 3 * CLIENT_REPORT_MS;

const progressSchema = z.array(
  z.object({
    id: z.int(),
    step: z.int(),
    state: z.enum(OPERATION_STATES),
    log: logSchema,
    percent: z.nullable(z.number()),
    waitingFor: z.nullable(z.string()),
  }),
);

/** This monitor's work on one operation. */
interface Shift {
  control: AbortController;
  /** The latest attempt; null before the first. */
  current: { readonly record: OperationRecord; readonly attempt: Attempt } | null;
}

type Transition = (record: OperationRecord, situation: Situation) => OperationRecord | null;

export class Runner {
  readonly #options: RunnerOptions;
  readonly #reports: Reports<z.output<typeof progressSchema>>;
  /** The following are by ID. */
  readonly #shifts = new Map<number, Shift>();
  readonly #unattendedSinceMs = new Map<number, { readonly turn: string; readonly atMs: number }>();
  #cancelTick: Cancel = () => undefined;
  #cancelPublishing: Cancel | null = null;
  #isRunning = false;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#reports = options.channel.reports('operations', progressSchema, { forgetsOnLink: true });
  }

  start(): void {
    this.#isRunning = true;
    this.wake();
  }

  /** Call when the records have changed. */
  wake(delayMs = 0): void {
    this.#cancelTick();
    if (this.#isRunning) this.#cancelTick = this.#options.services.timers.after(delayMs, () => this.#tick());
  }

  /** The work in progress is interrupted, and nothing about it is recorded. */
  close(): void {
    this.#isRunning = false;
    this.#cancelTick();
    this.#cancelPublishing?.();
    for (const { control } of this.#shifts.values()) control.abort();
  }

  /** What the coordinator has reported about the work in progress; undefined if nothing. */
  progressOf({ id, step, state, coordinator }: OperationRecord): Progress | undefined {
    return this.#reports.of(coordinator)?.find((each) => each.id === id && each.step === step && each.state === state);
  }

  /** Whether the operation waits for a command whose client has missed several reports. */
  isClientAbsent(record: OperationRecord): boolean {
    const { ledger, services } = this.#options;
    const known = this.#unattendedSinceMs.get(record.id);
    const silentMs = known?.turn === turnOf(record) ? services.timers.nowMs() - known.atMs : 0;
    return commandOf(record, ledger) !== undefined && silentMs >= CLIENT_ABSENT_MS;
  }

  #tick(): void {
    const { ledger } = this.#options;
    for (const [id, { control, current }] of this.#shifts) {
      const latest = ledger.find(id);
      if (
        current !== null &&
        (!isSameTurn(latest, current.record) || isBeingCancelled(latest) || !isAble(latest, ledger.situation()))
      )
        control.abort();
    }
    const pending = ledger.records().filter((record) => !hasEnded(record));
    const hasQuorum = pending.length > 0 && ledger.hasQuorum();
    if (!hasQuorum) this.#unattendedSinceMs.clear();
    for (const record of hasQuorum ? pending : []) {
      const transition = this.#shifts.has(record.id) ? null : this.#dueTransition(record, ledger.situation());
      if (transition !== null) void this.#work(record, transition);
    }
    if (pending.length > 0) this.wake(TICK_MS);
  }

  /** What this monitor should do about an operation on which it is not working; null if nothing. */
  #dueTransition(record: OperationRecord, situation: Situation): Transition | null {
    const { ledger, services } = this.#options;
    const { self, usable, nowUnixMs } = situation;
    const place = usable.indexOf(self);
    if (place < 0) return null;
    const isIdle = record.state === 'scheduled' || commandOf(record, situation) !== undefined;
    if (isIdle && record.error !== null) return transitions.stopped;
    if (record.state === 'scheduled') {
      const isDue = nowUnixMs >= (record.scheduledUnixMs ?? 0) + place * TICK_MS;
      return isDue && this.#begun(record, situation) !== null ? (...given) => this.#begun(...given) : null;
    }
    const [step, work] = [ledger.stepsOf(record)[record.step], workOf(record, situation)];
    if (work === undefined) return null;
    if (commandOf(record, situation) !== undefined) {
      const silentMs = this.#unattendedMs(record, [], services.timers.nowMs()) - place * TICK_MS;
      const error = new AppError('E_UNREACHABLE', ABSENT_CLIENT, { hint: 'Make sure that its command has exited.' });
      const isOver = silentMs >= CLIENT_ABSENT_MS + record.timeoutMs;
      return isOver ? (latest, now) => transitions.failed(latest, error, now) : null;
    }
    const claim: Transition = (latest) => ({ ...latest, coordinator: self, claims: latest.claims + 1 });
    const able = situation.ableTo(work);
    if (record.coordinator === self && able.includes(self)) return claim;
    const ready = usable.filter((host) => able.includes(host));
    const unattendedMs = this.#unattendedMs(record, ready, services.timers.nowMs()) - place * TICK_MS;
    if (unattendedMs < TAKEOVER_MS) return null;
    if (able.includes(self)) return claim;
    if (ready.length > 0) return null;
    if (record.state === 'undoing') return able.length === 0 ? transitions.abandoned : null;
    const isOver = record.error !== null || able.length === 0 || unattendedMs >= (step?.patienceMs ?? record.timeoutMs);
    const error = new AppError('E_UNREACHABLE', able.length === 0 ? REMOVED_HOST : absenceText(record), {
      hint: 'See ts status.',
    });
    return isOver ? (latest, now) => transitions.failed(latest, error, now) : null;
  }

  /** Null while another operation holds the lock. */
  #begun(record: OperationRecord, situation: Situation): OperationRecord | null {
    const holder = transitions.holderAmong(this.#options.ledger.records(), situation);
    const isLate = situation.nowUnixMs > (record.scheduledUnixMs ?? 0) + MAX_DELAY_MS;
    if (!isLate) return holder === undefined ? transitions.advanced(record, 0, situation) : null;
    const cause = holder === undefined ? 'the cluster had no quorum' : `${operationText(holder)} was running`;
    return transitions.failed(
      record,
      new AppError('E_TIMEOUT', `it could not begin in time, because ${cause}`),
      situation,
    );
  }

  /** For how long the coordinator of this turn has not been among the hosts that are ready for the work; 0 if it is. */
  #unattendedMs(record: OperationRecord, ready: readonly MonitorId[], nowMs: number): number {
    const [turn, known] = [turnOf(record), this.#unattendedSinceMs.get(record.id)];
    const atMs = known?.turn === turn && !ready.includes(record.coordinator) ? known.atMs : nowMs;
    this.#unattendedSinceMs.set(record.id, { turn, atMs });
    return nowMs - atMs;
  }

  /** Makes the transition, and then runs steps for as long as they are claimed by this monitor. Never rejects. */
  async #work(base: OperationRecord, first: Transition): Promise<void> {
    const shift: Shift = { control: new AbortController(), current: null };
    this.#shifts.set(base.id, shift);
    let record = await this.#store(base, first);
    while (record !== null && this.#isClaimed(record))
      record = await this.#store(record, await this.#attempt(record, shift));
    this.#shifts.delete(base.id);
    this.#unattendedSinceMs.delete(base.id);
    this.#publish();
    this.wake(record === null ? TICK_MS : 0);
  }

  #isClaimed(record: OperationRecord): boolean {
    const isMine = record.coordinator === this.#options.services.supervisor.monitor && record.claims > 0;
    return this.#isRunning && isMine && !hasEnded(record);
  }

  /** Returns the transition that records the outcome. An undo is repeated until it succeeds. */
  async #attempt(record: OperationRecord, shift: Shift): Promise<Transition> {
    const { ledger, services, log } = this.#options;
    const [step, work] = [ledger.stepsOf(record)[record.step], workOf(record, ledger.situation())];
    if (work === undefined) return () => null;
    const isUndo = record.state === 'undoing';
    shift.control = new AbortController();
    if (isBeingCancelled(record)) shift.control.abort();
    const attempt = new Attempt({
      ...this.#options,
      record,
      work,
      patienceMs: isUndo ? Number.POSITIVE_INFINITY : (step?.patienceMs ?? record.timeoutMs),
      signal: shift.control.signal,
      // After a reset the quorum returns before the next tick can interrupt the step.
      hasQuorum: () => ledger.hasQuorum() && !isBeingCancelled(ledger.find(record.id) ?? record),
      onProgress: () => this.#publish(),
    });
    shift.current = { record, attempt };
    log.info({ operation: record.id, step: record.step + 1, activity: work.title }, isUndo ? 'undoing' : 'step');
    let error = await attempt.run();
    // Nothing is left to undo in a group that has been removed.
    const isUndone = (): boolean =>
      error === null || (error.code === 'E_UNKNOWN_GROUP' && !ledger.hasGroup(record.group));
    while (isUndo && error !== null && !isUndone() && !shift.control.signal.aborted) {
      attempt.progress = { ...attempt.progress, waitingFor: error.message };
      this.#publish();
      await pause(services.timers, TAKEOVER_MS);
      error = await attempt.run();
    }
    return (latest, situation) => {
      const reported = { ...latest, log: attempt.progress.log, args: attempt.args };
      if (isUndo) return isUndone() ? transitions.undone(reported, situation) : null;
      if (error === null) return transitions.advanced(reported, latest.step + 1, situation);
      // A monitor that has lost its vote in the group leaves the step to another.
      if (latest.error === null && !isAble(latest, situation)) return null;
      return transitions.failed(reported, error, situation);
    };
  }

  /** Retries until the write is decided. Null if the operation has left the turn of `base`, or the transition gives up. */
  async #store(base: OperationRecord, transition: Transition): Promise<OperationRecord | null> {
    const { ledger, services, log } = this.#options;
    const change = (situation: Situation): OperationRecord | null => {
      const latest = ledger.find(base.id);
      const next = this.#isRunning && isSameTurn(latest, base) ? transition(latest, situation) : null;
      return next === null ? null : withOwnClaim(next, situation);
    };
    for (;;) {
      const stored = await ledger.store(change).catch(() => undefined);
      if (stored && hasEnded(stored))
        log[stored.state === 'failed' ? 'warn' : 'info'](
          { operation: stored.id, title: stored.title, state: stored.state, reason: stored.error?.message },
          'operation ended',
        );
      if (stored !== undefined) return stored;
      await pause(services.timers, TICK_MS);
    }
  }

  #publish(): void {
    if (!this.#isRunning) return;
    this.#cancelPublishing ??= this.#options.services.timers.after(PUBLISH_MS, () => {
      this.#cancelPublishing = null;
      const turns = [...this.#shifts.values()].flatMap(({ current }) => current ?? []);
      this.#reports.publish(
        turns.map(({ record: { id, step, state }, attempt }) => ({ id, step, state, ...attempt.progress })),
      );
    });
  }
}

const REMOVED_HOST = 'the host that must run this step is no longer in the cluster';
export const ABSENT_CLIENT = 'its ts rolling has stopped reporting';

export function absenceText({ coordinator }: OperationRecord): string {
  return `the monitor on ${hostOf(coordinator)} is unreachable, or cannot vote`;
}

function isAble(record: OperationRecord, situation: Situation): boolean {
  return situation.ableTo(workOf(record, situation)).includes(situation.self);
}

/** A write that assigns work to its own writer is also that monitor's claim. */
function withOwnClaim(record: OperationRecord, situation: Situation): OperationRecord {
  const isCommand = commandOf(record, situation) !== undefined;
  const isOwn = record.coordinator === situation.self && record.claims === 0 && !isCommand && !hasEnded(record);
  return isOwn && isAble(record, situation) ? { ...record, claims: 1 } : record;
}

/** Identifies one monitor's attempt at one piece of work. */
function turnOf({ state, step, coordinator, claims }: OperationRecord): string {
  return [state, step, coordinator, claims].join();
}

function isSameTurn(latest: OperationRecord | undefined, base: OperationRecord): latest is OperationRecord {
  return latest !== undefined && turnOf(latest) === turnOf(base);
}

function isBeingCancelled({ state, error }: OperationRecord): boolean {
  return state === 'running' && error !== null;
}
