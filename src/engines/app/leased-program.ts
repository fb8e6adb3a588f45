import * as z from 'zod/mini';
import type { ActionResult, ServerId } from '../../../sentinel/index.js';
import { errorCode } from '../../platform/errors.js';
import type { Cancel } from '../../platform/timers.js';
import type { GroupNote, LeaseNote, PromoteOptions, UnfenceOptions } from '../contract/engine.js';
import { doneAt, type Actions, type MemberPlace, type OwnMember } from '../member/member-engine.js';
import { MemberSocket, memberSocketOf } from '../member/member-socket.js';
import { identityFields, wordSchema, type MemberState } from '../member/member-state.js';
import { conflictOf } from './identities.js';

const statementSchema = z.object({
  instance: wordSchema,
  token: z.nullable(z.int()),
  ready: z.optional(z.boolean()),
  process_group: z.optional(z.int().check(z.gt(1), z.lt(2 ** 31))),
  ...identityFields,
});

type Statement = z.output<typeof statementSchema>;

/** The lease of a program ends earlier by this part of the whole, so that it has time to stop. */
const STOP_PART = 0.05;

/** Programs have no data, so all have the same position. */
const DONE = doneAt(0);

/** The program of a group on this host. It works only while it has a lease, which ends before that of the monitor. */
export class LeasedProgram implements OwnMember {
  readonly #place: MemberPlace;
  readonly #socket: MemberSocket<Statement>;
  /** Until when a lease of the last run of this monitor may last; 0 once that is accounted for. */
  #inheritedUntilMs: number;
  #leaseUntilMs = 0;
  #master: ServerId | null = null;
  #follows: ServerId | null = null;
  /** Null while it is fenced. */
  #token: number | null = null;
  #cancelHold: Cancel | null = null;
  /** Until when the present program may work, by all that it was told. */
  #grantedUntilMs = 0;
  /** Whether it was told to stop. Its next request says that it has. */
  #isToldToStop = false;
  /** A program that is not connected any more, but may still work. */
  #former: { readonly untilMs: number; readonly processGroup?: number } | null = null;

  readonly actions: Actions = {
    isUnblockable: true,
    promote: (options) => this.#promote(options),
    unfence: (options) => Promise.resolve(this.#open(options)),
    fence: async ({ timeoutMs }) => {
      const result = await this.#fence(timeoutMs);
      return result.isDone ? { ...result, doubt: null } : { ...result, server: 'silent' };
    },
    stop: (timeoutMs) => this.#fence(timeoutMs),
    follow: (master, { timeoutMs }) => {
      this.#follows = master;
      return this.#fence(timeoutMs);
    },
    hold: (forMs, timeoutMs) => {
      this.#cancelHold?.();
      this.#cancelHold = this.#place.timers.after(forMs, () => this.#endHold());
      return this.#awaitStop(timeoutMs);
    },
    resume: () => Promise.resolve((this.#endHold(), DONE)),
  };

  constructor(place: MemberPlace) {
    this.#place = place;
    this.#inheritedUntilMs = place.timers.nowMs() + place.leaseMs;
    this.#socket = new MemberSocket({
      ...place,
      path: memberSocketOf(place.home.directory, place.home.group),
      shape: statementSchema,
      admit: (statement) => this.#admit(statement),
      onStatement: () => {
        if (this.#isToldToStop) this.#grantedUntilMs = 0;
      },
      onEnd: (last, isByProgram) => void this.#end(last, isByProgram),
      answer: (askedAtMs) => this.#answer(askedAtMs),
    });
  }

  start(): Promise<void> {
    return this.#socket.listen();
  }

  close(): void {
    this.#cancelHold?.();
    this.#socket.close();
  }

  noteGroup({ master }: GroupNote): void {
    this.#master = master;
    if (master !== null && master !== this.#place.server) this.#former = null;
  }

  noteLease({ untilMs, mayHaveOpened }: LeaseNote): void {
    if (mayHaveOpened && this.#inheritedUntilMs > 0)
      [this.#former, this.#inheritedUntilMs] = [{ untilMs: this.#inheritedUntilMs }, 0];
    const isLonger = untilMs > this.#leaseUntilMs;
    this.#leaseUntilMs = untilMs;
    if (isLonger && this.#token !== null) this.#socket.tell();
  }

  async look(timeoutMs: number): Promise<MemberState> {
    if (!(await this.#socket.isHeard(timeoutMs))) return { kind: 'silent' };
    if (this.#mayFormerWork()) return { kind: 'loading' };
    const { statement } = this.#socket;
    if (statement === null) return { kind: 'refused' };
    const { instance, name, role, fingerprint, ready } = statement;
    const token = this.#token ?? undefined;
    // What it has said as a standby does not count for the leader.
    const isUnready = ready === false || (ready === true && token !== undefined && statement.token !== token);
    // A standby copies nothing: its link is its connection to this monitor.
    const upstream = this.#follows && { follows: this.#follows, isLinked: true, downMs: 0 };
    const state = { upstream, isFenced: token === undefined, offset: 0, token, isUnready };
    return { kind: 'answered', instance, name, role, fingerprint, ...state };
  }

  #admit(statement: Statement): string | null {
    const { server, home, onChange, timers } = this.#place;
    const conflict = conflictOf(server, { ...statement, group: home.group }, home.identities ?? new Map());
    if (conflict !== null) return conflict;
    this.#follows = this.#master === server || !this.#place.joinsAsStandby ? null : this.#master;
    this.#isToldToStop = false;
    const untilMs = this.#former?.untilMs ?? this.#inheritedUntilMs;
    if (statement.token !== null && timers.nowMs() < untilMs) {
      // It has led all the time, while the monitor was restarted.
      [this.#token, this.#follows] = [statement.token, null];
      [this.#grantedUntilMs, this.#former, this.#inheritedUntilMs] = [untilMs, null, 0];
    }
    timers.after(0, onChange);
    return null;
  }

  /** A program that closes its connection has stopped its work, except for the processes that it has named. */
  async #end({ process_group: processGroup }: Statement, isByProgram: boolean): Promise<void> {
    if (!isByProgram) this.#former ??= { untilMs: this.#grantedUntilMs };
    else if (processGroup !== undefined) this.#former ??= { untilMs: this.#grantedUntilMs, processGroup };
    this.#grantedUntilMs = 0;
    await this.#fence(this.#place.leaseMs);
    this.#place.onChange();
  }

  #answer(askedAtMs: number): object {
    this.#isToldToStop = this.#token === null || this.#cancelHold !== null;
    if (this.#isToldToStop) return { role: 'standby', leader: this.#follows };
    this.#grantedUntilMs = Math.max(this.#grantedUntilMs, this.#leaseUntilMs);
    const validMs = this.#leaseUntilMs - askedAtMs - STOP_PART * this.#place.leaseMs;
    return { role: 'leader', token: this.#token, valid_ms: Math.max(0, Math.floor(validMs)) };
  }

  async #promote({ timeoutMs, isReturn }: PromoteOptions): Promise<ActionResult> {
    if (isReturn === true && this.#follows === null) return DONE;
    const isThere = (await this.#socket.isHeard(timeoutMs)) && this.#socket.statement !== null;
    if (!isThere) return this.#failed(`has no program that answers within ${Math.round(timeoutMs)} ms`);
    this.#follows = null;
    return DONE;
  }

  #open({ token, isWanted }: UnfenceOptions): ActionResult {
    if (this.#token !== null) return DONE;
    if (this.#socket.statement === null || this.#follows !== null || this.#mayFormerWork())
      return this.#failed('has no program that could lead');
    if (token === undefined) return this.#failed('has no fencing token yet');
    if (isWanted?.() === false) return this.#failed('was fenced meanwhile');
    this.#token = token;
    this.#socket.tell();
    return DONE;
  }

  #fence(timeoutMs: number): Promise<ActionResult> {
    this.#token = null;
    this.#cancelHold?.();
    this.#cancelHold = null;
    return this.#awaitStop(timeoutMs);
  }

  async #awaitStop(timeoutMs: number): Promise<ActionResult> {
    this.#socket.tell();
    const hasStopped = (): boolean => this.#place.timers.nowMs() >= this.#grantedUntilMs && !this.#mayFormerWork();
    return (await this.#socket.until(hasStopped, timeoutMs))
      ? { ...DONE, text: 'it has stopped its work, or its lease is over' }
      : this.#failed(`has not stopped its work within ${Math.round(timeoutMs)} ms`);
  }

  #endHold(): void {
    this.#cancelHold?.();
    this.#cancelHold = null;
    this.#socket.tell();
  }

  #mayFormerWork(): boolean {
    const { untilMs = 0, processGroup } = this.#former ?? {};
    if (this.#place.timers.nowMs() >= untilMs || (processGroup !== undefined && !exists(processGroup)))
      this.#former = null;
    return this.#former !== null;
  }

  #failed(reason: string): ActionResult {
    return { isDone: false, reason: `${this.#place.server} ${reason}` };
  }
}

function exists(processGroup: number): boolean {
  try {
    return process.kill(-processGroup, 0);
  } catch (error) {
    return errorCode(error) !== 'ESRCH';
  }
}
