// Runs an unmodified program as leader or standby, and notifies it of role changes.

import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Member, schedule, type MemberOptions } from 'quorate-client';
import { EXIT } from '../../../platform/errors.js';
import { runToEnd } from '../../../platform/processes/run-command.js';
import { pause, type Timers } from '../../../platform/timers.js';
import { GuardedProgram } from './guarded-program.js';
import type { Timetable } from './timetable.js';

/** When the program runs, and how it learns of a role change. */
export type RunMode =
  | { readonly kind: 'leader-only' | 'restart' }
  | ({ readonly kind: 'job' } & Timetable)
  | { readonly kind: 'signal'; readonly signal: number }
  | { readonly kind: 'hook'; readonly hook: string }
  | { readonly kind: 'url'; readonly url: string };

export interface WrapperOptions {
  readonly command: readonly string[];
  readonly mode: RunMode;
  readonly identity: Pick<MemberOptions, 'name' | 'role' | 'fingerprint'>;
  /** The URL of the program's health check. */
  readonly health: string | undefined;
  readonly socket: MemberOptions['socket'];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** Stops the program and the wrapper. */
  readonly signal: AbortSignal;
}

/** Time allowed for a standby to exit, or for a program to confirm its promotion. */
const GRACE_MS = 10_000;
/** How long the health check may fail: `first` until its first success, `later` afterwards. */
const UNHEALTHY_MS = { later: 5000, first: 120_000 };
/** Time allowed for a new process to install its signal handler. */
const SIGNAL_AFTER_MS = 1000;

/** A leader that does not confirm its demotion is killed. */
export class Wrapper {
  readonly #options: WrapperOptions;
  readonly #program: GuardedProgram;
  readonly #member: Member;
  readonly #directory = mkdtempSync(join(tmpdir(), 'quorate-run-'));
  readonly #done = new AbortController();
  /** Whether the program may be acting as leader. */
  #isWorking = false;
  #isStopping = false;
  #startedAtMs = 0;
  /** Start time of the last health check; null if it failed. */
  #healthyAtMs: number | null = null;
  #notifying: Promise<unknown> = Promise.resolve();
  /** Kills a promotion hook that is still running when leadership is lost. */
  #promotion = new AbortController();
  #exitCode: number = EXIT.ok;
  #problem = '';

  constructor(options: WrapperOptions) {
    this.#options = options;
    this.#program = new GuardedProgram({ ...options, onGuardLost: (reason) => this.#end(EXIT.failed, reason) });
    this.#member = new Member({
      ...options.identity,
      socket: options.socket,
      processGroup: () => (this.#isWorking ? this.#program.processGroup : undefined),
      isReady: options.health === undefined ? undefined : () => this.#isReady(),
      onLeader: (token) => this.#lead(token),
      onStandby: () => this.#standBy(),
      onResponse: () => this.#onResponse(),
      onProblem: (error) => {
        if (this.#problem === '') options.say((this.#problem = `waiting for the local monitor: ${String(error)}`));
      },
    });
  }

  /** Resolves with the program's exit code. Rejects if the monitor refuses the member. */
  async run(): Promise<number> {
    const { mode, signal, health, say } = this.#options;
    signal.addEventListener('abort', () => this.#end(EXIT.ok, 'stopping'));
    const job = (slotUnixMs: number, token: number): Promise<void> => this.#runJob(slotUnixMs, token);
    const endSchedule = mode.kind === 'job' ? schedule(this.#member, { ...mode, job, onNotice: say }) : null;
    if (health !== undefined) void this.#watchHealth(health);
    try {
      await this.#member.ended;
      return this.#exitCode;
    } finally {
      this.#done.abort();
      endSchedule?.();
      await this.#stop(GRACE_MS);
      rmSync(this.#directory, { recursive: true, force: true });
    }
  }

  #onResponse(): void {
    const { kind } = this.#options.mode;
    this.#problem = '';
    if (this.#isStopping || this.#done.signal.aborted) return;
    if (this.#isWorking) this.#program.allow(this.#member.leftMs);
    else if (kind !== 'leader-only' && kind !== 'job' && this.#program.processGroup === undefined) this.#start(null);
  }

  #lead(token: number): void {
    const { mode, say } = this.#options;
    say(`leader, with token ${token}`);
    this.#isWorking = true;
    this.#promotion = new AbortController();
    if (mode.kind !== 'job') this.#notifying = this.#promote(token);
  }

  async #promote(token: number): Promise<void> {
    const { mode, timers } = this.#options;
    const isYoung = mode.kind === 'signal' && timers.nowMs() - this.#startedAtMs < SIGNAL_AFTER_MS;
    if (this.#program.processGroup !== undefined && (mode.kind === 'restart' || isYoung)) await this.#stop(0);
    if (this.#member.token !== token) return;
    if (this.#program.processGroup === undefined) return this.#start(token);
    const untilMs = timers.nowMs() + GRACE_MS;
    while (this.#member.token === token) {
      const problem = await this.#notify(token, GRACE_MS);
      if (problem === null) return;
      if (timers.nowMs() > untilMs)
        return this.#end(EXIT.failed, `the program did not confirm its promotion: ${problem}`);
      await pause(timers, 100);
    }
  }

  /** Even if this hangs, the guard kills the program when the lease expires. */
  async #standBy(): Promise<void> {
    const { mode, say } = this.#options;
    say('standby');
    this.#promotion.abort();
    await this.#notifying;
    const canConfirm = (mode.kind === 'hook' || mode.kind === 'url') && this.#program.processGroup !== undefined;
    const problem = canConfirm && this.#member.leftMs > 0 ? await this.#notify(null, this.#member.leftMs) : '';
    if (problem !== null && problem !== '') say(`stopping the program, which did not confirm its demotion: ${problem}`);
    if (problem !== null) await this.#stop(this.#member.leftMs);
    this.#isWorking = false;
    this.#program.allow(null);
  }

  /** Returns null if the program confirmed its new role, or else the reason. */
  async #notify(token: number | null, timeoutMs: number): Promise<string | null> {
    const { mode, timers } = this.#options;
    const env = this.#publish(token);
    if (mode.kind === 'signal') this.#program.signal(mode.signal);
    if (mode.kind === 'hook') {
      const [command, signal] = [[mode.hook, env.QUORATE_ROLE], token === null ? undefined : this.#promotion.signal];
      return (await runToEnd({ command, env, timeoutMs, timers, signal, leftovers: 'kill' })).problem;
    }
    if (mode.kind !== 'url') return null;
    const body = JSON.stringify({ role: env.QUORATE_ROLE, token });
    return problemAt(mode.url, timeoutMs, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  }

  /** Writes the role file and returns the matching environment. */
  #publish(token: number | null) {
    const [role, file] = [token === null ? 'standby' : 'leader', join(this.#directory, 'role')];
    writeFileSync(`${file}.new`, `${role} ${token ?? 0}\n`);
    renameSync(`${file}.new`, file);
    return { ...this.#options.env, QUORATE_ROLE: role, QUORATE_TOKEN: String(token ?? 0), QUORATE_ROLE_FILE: file };
  }

  #start(token: number | null): void {
    this.#startedAtMs = this.#options.timers.nowMs();
    void this.#program.start(this.#publish(token), token === null ? null : this.#member.leftMs).then((code) => {
      // If the lease expired, it was the guard that killed the program.
      const isExpected = this.#isStopping || (this.#isWorking && this.#member.token === null);
      if (!isExpected) this.#end(code, `the program exited with ${code}`);
    });
  }

  async #runJob(slotUnixMs: number, token: number): Promise<void> {
    const env = { ...this.#publish(token), QUORATE_SLOT: new Date(slotUnixMs).toISOString() };
    this.#startedAtMs = this.#options.timers.nowMs();
    const code = await this.#program.start(env, this.#member.leftMs);
    if (code !== 0) this.#options.say(`the run of ${env.QUORATE_SLOT} exited with ${code}`);
  }

  async #stop(timeoutMs: number): Promise<void> {
    this.#isStopping = true;
    await this.#program.stop(timeoutMs);
    // Let the exit listeners run first.
    await pause(this.#options.timers, 0);
    this.#isStopping = false;
  }

  #isReady(): boolean {
    const { kind } = this.#options.mode;
    if (this.#program.processGroup === undefined) return kind === 'job' || (kind === 'leader-only' && !this.#isWorking);
    return !this.#isStopping && this.#healthyAtMs !== null && this.#healthyAtMs > this.#startedAtMs;
  }

  async #watchHealth(url: string): Promise<void> {
    const { timers } = this.#options;
    for (let lastHealthyAtMs = 0; !this.#done.signal.aborted; await pause(timers, this.#isReady() ? 1000 : 200)) {
      if (this.#program.processGroup === undefined) continue;
      const checkedAtMs = timers.nowMs();
      const problem = await problemAt(url, 2000);
      this.#healthyAtMs = problem === null ? checkedAtMs : null;
      lastHealthyAtMs = this.#healthyAtMs ?? lastHealthyAtMs;
      const untilMs =
        lastHealthyAtMs > this.#startedAtMs
          ? lastHealthyAtMs + UNHEALTHY_MS.later
          : this.#startedAtMs + UNHEALTHY_MS.first;
      if (timers.nowMs() > untilMs) this.#end(EXIT.failed, `the program is not healthy: ${problem}`);
    }
  }

  #end(exitCode: number, reason: string): void {
    if (this.#done.signal.aborted) return;
    this.#done.abort();
    this.#exitCode = exitCode;
    this.#options.say(reason);
    if (exitCode !== EXIT.ok) void this.#stop(0);
    // The error also surfaces in `run`.
    void this.#member.leave().catch(() => undefined);
  }
}

/** Returns null for a 2xx response. */
function problemAt(url: string, timeoutMs: number, request: RequestInit = {}): Promise<string | null> {
  return fetch(url, { ...request, signal: AbortSignal.timeout(Math.ceil(timeoutMs)) }).then(
    async ({ ok, status, body }) => (await body?.cancel(), ok ? null : `${url} returned status ${status}`),
    (error: unknown) => `${url} did not respond (${String(error)})`,
  );
}
