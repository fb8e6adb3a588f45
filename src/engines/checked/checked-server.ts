// The local server of `engine: service`. Its role and its fence exist only here, and the service is never changed: the
// core moves the virtual addresses to match them (ADR 0110).

import type { ActionResult, ServerId } from '../../../sentinel/index.js';
import { pause, within, type Cancel } from '../../platform/timers.js';
import type { GroupNote, PromoteOptions, UnfenceOptions } from '../contract/engine.js';
import { doneAt, type Actions, type LocalMember, type MemberContext } from '../member/member-engine.js';
import type { MemberState } from '../member/member-state.js';
import type { Health } from './health-check.js';

export interface HealthCheck {
  run(signal: AbortSignal): Promise<Health>;
  intervalMs(): number;
}

/** A refusal moves the address at once, so it must last this long. Some services rebind their port in a reload. */
const REBIND_MS = 50;

/** There is no data, so all servers have the same position. */
const DONE = doneAt(0);

export class CheckedServer implements LocalMember {
  readonly #context: MemberContext;
  readonly #check: HealthCheck;
  readonly #closing = new AbortController();
  /** Null until the first check has ended. */
  #health: Health | null = null;
  #running: Promise<Health> | null = null;
  #cancelNext: Cancel | null = null;
  /** Null during a change of master. */
  #master: ServerId | null = null;
  /** By the last stable group state. */
  #isMaster = false;
  #follows: ServerId | null = null;
  /** Null until the first action. A master's address may have outlasted the previous monitor. */
  #isFenced: boolean | null = null;
  /** Whether the last report was healthy; null if none has been yet. */
  #wasHealthy: boolean | null = null;

  readonly actions: Actions = {
    isUnblockable: true,
    promote: (options) => Promise.resolve(this.#promote(options)),
    unfence: (options) => Promise.resolve(this.#unfence(options)),
    fence: () => Promise.resolve({ ...this.#fence(), warning: null }),
    // Without this, the last resort would be to kill the process.
    stop: () => Promise.resolve(this.#fence()),
    follow: (master) => {
      this.#follows = master;
      return Promise.resolve(this.#fence());
    },
    // The successor has nothing to catch up with, so clients are served until the address moves.
    hold: () => Promise.resolve(DONE),
    resume: () => Promise.resolve(DONE),
  };

  constructor(context: MemberContext, check: HealthCheck) {
    this.#context = context;
    this.#check = check;
  }

  start(): Promise<void> {
    return Promise.resolve(void this.#refresh());
  }

  close(): void {
    this.#closing.abort();
    this.#cancelNext?.();
  }

  noteGroup({ master }: GroupNote): void {
    this.#master = master;
    if (master !== null) this.#isMaster = master === this.#context.server;
  }

  async readState(timeoutMs: number): Promise<MemberState> {
    const health = this.#health ?? (await this.#checkWithin(timeoutMs));
    if (health.kind === 'healthy') return this.#report();
    this.#wasHealthy &&= false;
    if (health.kind !== 'faulty') return { kind: health.kind };
    // A fault starts no failover. A broken check must not either, unless it keeps the master from getting its lease.
    const isLost = this.#isMaster && (health.fault === 'unhealthy' || this.#wasHealthy === null);
    return isLost ? { kind: 'silent' } : health;
  }

  #report(): MemberState {
    const isJoining = this.#wasHealthy !== true && !this.#isMaster && this.#context.joinsAsStandby;
    if (isJoining) this.#follows = this.#master ?? this.#follows;
    this.#wasHealthy = true;
    const upstream = this.#follows && { follows: this.#follows, isLinked: true, downMs: 0 };
    // A check cannot tell one process from the next.
    return { kind: 'answered', instance: '-', upstream, isFenced: this.#isFenced ?? !this.#isMaster, offset: 0 };
  }

  #promote({ isReturn }: PromoteOptions): ActionResult {
    if (isReturn === true && this.#follows === null) return DONE;
    if (this.#health?.kind !== 'healthy') return this.#failed('fails its health check');
    [this.#follows, this.#wasHealthy] = [null, true];
    return this.#fence();
  }

  #unfence({ isWanted }: UnfenceOptions): ActionResult {
    if (this.#follows !== null) return this.#failed('is a standby');
    if (this.#health?.kind === 'refused') return this.#failed('refuses connections');
    if (isWanted?.() === false) return this.#failed('was fenced in the meantime');
    this.#isFenced = false;
    return DONE;
  }

  #fence(): typeof DONE {
    this.#isFenced = true;
    return DONE;
  }

  #checkWithin(timeoutMs: number): Promise<Health> {
    const onTimeout = (): Health => ({ kind: 'silent' });
    return within({ timers: this.#context.timers, timeoutMs, work: this.#refresh(), onTimeout });
  }

  /** Joins a check that is running. */
  #refresh(): Promise<Health> {
    return (this.#running ??= this.#runCheck());
  }

  async #runCheck(): Promise<Health> {
    const [{ timers }, { signal }] = [this.#context, this.#closing];
    let health = await this.#check.run(signal);
    if (health.kind === 'refused' && this.#health?.kind !== 'refused') {
      await pause(timers, REBIND_MS);
      health = await this.#check.run(signal);
    }
    if (signal.aborted) return health;
    this.#running = null;
    this.#cancelNext = timers.after(this.#check.intervalMs(), () => void this.#refresh());
    this.#record(health);
    return health;
  }

  #record(health: Health): void {
    const { server, home, onChange } = this.#context;
    const isChange = health.kind !== this.#health?.kind;
    this.#health = health;
    // The core takes a server that is gone for fenced, and requests no fence.
    if (health.kind === 'refused') this.#fence();
    if (!isChange) return;
    if (health.kind === 'faulty')
      home.log.warn({ group: home.group, server, reason: health.detail }, 'the health check fails');
    onChange();
  }

  #failed(reason: string): ActionResult {
    return { isDone: false, reason: `${this.#context.server} ${reason}` };
  }
}
