// The monitor's side of the lease protocol (docs/reference/app.md). The local program works only while it holds a
// lease, which expires before the monitor's own.

import * as z from 'zod/mini';
import type { ActionResult, ServerId } from '../../../sentinel/index.js';
import { errorCode } from '../../platform/errors.js';
import type { Cancel } from '../../platform/timers.js';
import { checkpointSchema } from '../../platform/values/schemas.js';
import type { Checkpoint, GroupNote, LeaseNote, PromoteOptions, UnfenceOptions } from '../contract/engine.js';
import { doneAt, type Actions, type MemberContext, type LocalMember } from '../member/member-engine.js';
import { MemberSocket, memberSocketOf } from '../member/member-socket.js';
import { identityFields, nameSchema, type MemberState } from '../member/member-state.js';
import { conflictOf } from './identities.js';

const heartbeatSchema = z.object({
  instance: nameSchema,
  token: z.nullable(z.int()),
  ready: z.optional(z.boolean()),
  process_group: z.optional(z.int().check(z.gt(1), z.lt(2 ** 31))),
  ...identityFields,
});

type Heartbeat = z.output<typeof heartbeatSchema>;

const checkpointRequestSchema = z.union([
  z.strictObject({}),
  z.object({ token: z.nullable(z.int()), expected: z.nullable(checkpointSchema), checkpoint: checkpointSchema }),
]);

/** The program's lease is shortened by this fraction, to give it time to stop. */
const STOP_FRACTION = 0.05;

/** Programs have no data, so all have the same position. */
const DONE = doneAt(0);

export class LeasedProgram implements LocalMember {
  readonly #context: MemberContext;
  readonly #socket: MemberSocket<Heartbeat>;
  /** The latest expiry of a lease granted before this monitor restarted; 0 once it is accounted for. */
  #inheritedUntilMs: number;
  readonly #startedAtMs: number;
  #checkpoint: Checkpoint | null = null;
  #leaseUntilMs = 0;
  #master: ServerId | null = null;
  #follows: ServerId | null = null;
  /** Null while fenced. */
  #token: number | null = null;
  #cancelHold: Cancel | null = null;
  /** The latest expiry granted to the connected program. */
  #grantedUntilMs = 0;
  /** The program's next request confirms that it has stopped. */
  #isStopRequested = false;
  /** A program that has disconnected but may still be working. */
  #former: { readonly untilMs: number; readonly processGroup?: number } | null = null;

  readonly actions: Actions = {
    isUnblockable: true,
    promote: (options) => this.#promote(options),
    unfence: (options) => Promise.resolve(this.#unfence(options)),
    fence: async ({ timeoutMs }) => {
      const result = await this.#fence(timeoutMs);
      return result.isDone ? { ...result, warning: null } : { ...result, server: 'silent' };
    },
    stop: (timeoutMs) => this.#fence(timeoutMs),
    follow: (master, { timeoutMs }) => {
      this.#follows = master;
      return this.#fence(timeoutMs);
    },
    hold: (forMs, timeoutMs) => {
      this.#cancelHold?.();
      this.#cancelHold = this.#context.timers.after(forMs, () => this.#endHold());
      return this.#awaitStop(timeoutMs);
    },
    resume: () => Promise.resolve((this.#endHold(), DONE)),
  };

  constructor(context: MemberContext) {
    this.#context = context;
    this.#startedAtMs = context.timers.nowMs();
    this.#inheritedUntilMs = this.#startedAtMs + context.leaseMs;
    this.#socket = new MemberSocket({
      timers: context.timers,
      periodMs: () => context.periodMs,
      path: memberSocketOf(context.home.directory, context.home.group),
      schema: heartbeatSchema,
      admit: (heartbeat) => this.#admit(heartbeat),
      onHeartbeat: () => {
        if (this.#isStopRequested) this.#grantedUntilMs = 0;
      },
      onEnd: (last, isByProgram) => void this.#end(last, isByProgram),
      onCheckpoint: (body) => this.#serveCheckpoint(body),
      respond: (requestedAtMs) => this.#respond(requestedAtMs),
    });
  }

  start(): Promise<void> {
    return this.#socket.listen();
  }

  close(): void {
    this.#cancelHold?.();
    this.#socket.close();
  }

  useCheckpoint(checkpoint: Checkpoint): void {
    this.#checkpoint = checkpoint;
  }

  noteGroup({ master }: GroupNote): void {
    this.#master = master;
    if (master !== null && master !== this.#context.server) this.#former = null;
  }

  noteLease({ untilMs, longestMs = 0, mayHaveUnfenced }: LeaseNote): void {
    if (mayHaveUnfenced && this.#inheritedUntilMs > 0) {
      // The program's lease may date from before `lease` was lowered.
      this.#former = { untilMs: Math.max(this.#inheritedUntilMs, this.#startedAtMs + longestMs) };
      this.#inheritedUntilMs = 0;
    }
    const isLonger = untilMs > this.#leaseUntilMs;
    this.#leaseUntilMs = untilMs;
    if (isLonger && this.#token !== null) this.#socket.notify();
  }

  async readState(timeoutMs: number): Promise<MemberState> {
    if (!(await this.#socket.isResponsive(timeoutMs))) return { kind: 'silent' };
    if (this.#mayFormerWork()) return { kind: 'loading' };
    const { heartbeat } = this.#socket;
    if (heartbeat === null) return { kind: 'refused' };
    const { instance, name, role, fingerprint, ready } = heartbeat;
    const token = this.#token ?? undefined;
    // Readiness reported as a standby does not carry over to the leader role.
    const isUnready = ready === false || (ready === true && token !== undefined && heartbeat.token !== token);
    // A standby replicates nothing: its link is its connection to this monitor.
    const upstream = this.#follows && { follows: this.#follows, isLinked: true, downMs: 0 };
    const state = { upstream, isFenced: token === undefined, offset: 0, token, isUnready };
    return { kind: 'answered', instance, name, role, fingerprint, ...state };
  }

  #admit(heartbeat: Heartbeat): string | null {
    const { server, home, onChange, timers } = this.#context;
    const conflict = conflictOf(server, { ...heartbeat, group: home.group }, home.identities ?? new Map());
    if (conflict !== null) return conflict;
    this.#follows = this.#master === server || !this.#context.joinsAsStandby ? null : this.#master;
    this.#isStopRequested = false;
    const untilMs = this.#former?.untilMs ?? this.#inheritedUntilMs;
    if (heartbeat.token !== null && timers.nowMs() < untilMs) {
      // The program kept leading while the monitor restarted.
      [this.#token, this.#follows] = [heartbeat.token, null];
      [this.#grantedUntilMs, this.#former, this.#inheritedUntilMs] = [untilMs, null, 0];
    }
    timers.after(0, onChange);
    return null;
  }

  /** A program that closes its connection has stopped working, except for the process group that it reported. */
  async #end({ process_group: processGroup }: Heartbeat, isByProgram: boolean): Promise<void> {
    if (!isByProgram) this.#former ??= { untilMs: this.#grantedUntilMs };
    else if (processGroup !== undefined) this.#former ??= { untilMs: this.#grantedUntilMs, processGroup };
    this.#grantedUntilMs = 0;
    await this.#fence(this.#context.leaseMs);
    this.#context.onChange();
  }

  #respond(requestedAtMs: number): object {
    this.#isStopRequested = this.#token === null || this.#cancelHold !== null;
    if (this.#isStopRequested) return { role: 'standby', leader: this.#follows };
    this.#grantedUntilMs = Math.max(this.#grantedUntilMs, this.#leaseUntilMs);
    const validMs = this.#leaseUntilMs - requestedAtMs - STOP_FRACTION * this.#context.leaseMs;
    return { role: 'leader', token: this.#token, valid_ms: Math.max(0, Math.floor(validMs)) };
  }

  async #serveCheckpoint(body: unknown): Promise<object | string> {
    const request = checkpointRequestSchema.safeParse(body).data;
    if (request === undefined) return 'token, expected or checkpoint is missing or invalid';
    if (this.#checkpoint === null) return 'the monitor is starting';
    if (!('checkpoint' in request)) return { checkpoint: this.#checkpoint.read() };
    const { token, expected, checkpoint } = request;
    if (token === null || token !== this.#token) return 'this program is not the leader';
    return (await this.#checkpoint.replace(expected, checkpoint)) ?? { checkpoint };
  }

  async #promote({ timeoutMs, isReturn }: PromoteOptions): Promise<ActionResult> {
    if (isReturn === true && this.#follows === null) return DONE;
    const isConnected = (await this.#socket.isResponsive(timeoutMs)) && this.#socket.heartbeat !== null;
    if (!isConnected) return this.#failed(`has no program that responds within ${Math.round(timeoutMs)} ms`);
    this.#follows = null;
    return DONE;
  }

  #unfence({ token, isWanted }: UnfenceOptions): ActionResult {
    if (this.#token !== null) return DONE;
    if (this.#socket.heartbeat === null || this.#follows !== null || this.#mayFormerWork())
      return this.#failed('has no program that can lead');
    if (token === undefined) return this.#failed('has no fencing token yet');
    if (isWanted?.() === false) return this.#failed('was fenced in the meantime');
    this.#token = token;
    this.#socket.notify();
    return DONE;
  }

  #fence(timeoutMs: number): Promise<ActionResult> {
    this.#token = null;
    this.#cancelHold?.();
    this.#cancelHold = null;
    return this.#awaitStop(timeoutMs);
  }

  async #awaitStop(timeoutMs: number): Promise<ActionResult> {
    this.#socket.notify();
    const hasStopped = (): boolean => this.#context.timers.nowMs() >= this.#grantedUntilMs && !this.#mayFormerWork();
    return (await this.#socket.until(hasStopped, timeoutMs))
      ? { ...DONE, text: 'it stopped working, or its lease expired' }
      : this.#failed(`did not stop working within ${Math.round(timeoutMs)} ms`);
  }

  #endHold(): void {
    this.#cancelHold?.();
    this.#cancelHold = null;
    this.#socket.notify();
  }

  #mayFormerWork(): boolean {
    const { untilMs = 0, processGroup } = this.#former ?? {};
    if (this.#context.timers.nowMs() >= untilMs || (processGroup !== undefined && !exists(processGroup)))
      this.#former = null;
    return this.#former !== null;
  }

  #failed(reason: string): ActionResult {
    return { isDone: false, reason: `${this.#context.server} ${reason}` };
  }
}

function exists(processGroup: number): boolean {
  try {
    return process.kill(-processGroup, 0);
  } catch (error) {
    return errorCode(error) !== 'ESRCH';
  }
}
