import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Member, every, type MemberOptions } from 'quorate-client';
import { EXIT } from '../../../platform/errors.js';
import { runToEnd } from '../../../platform/processes/run-command.js';
import { pause, type Timers } from '../../../platform/timers.js';
import { GuardedProgram } from './guarded-program.js';

/** When the program runs, and how it hears of a new role. */
export type Manner =
  | { readonly kind: 'leader-only' | 'restart' }
  | { readonly kind: 'every'; readonly periodMs: number }
  | { readonly kind: 'signal'; readonly signal: number }
  | { readonly kind: 'hook'; readonly hook: string }
  | { readonly kind: 'url'; readonly url: string };

export interface WrapperOptions {
  readonly command: readonly string[];
  readonly manner: Manner;
  readonly identity: Pick<MemberOptions, 'name' | 'role' | 'fingerprint'>;
  /** The URL that shows whether the program is well. */
  readonly health: string | undefined;
  readonly socket: MemberOptions['socket'];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** Ends the program and the wrapper. */
  readonly signal: AbortSignal;
}

/** How long a standby has to end, and how long a program has to take its role as the leader, in ms. */
const PATIENCE_MS = 10_000;
/** How long the health check may fail after it has worked, and before that, in ms. */
const UNHEALTHY_MS = { later: 5000, first: 120_000 };
/** A program needs this long after its start to install its handler for a signal, in ms. */
const SIGNAL_AFTER_MS = 1000;

/** Runs a program as leader or standby. A leader that does not confirm that it has stopped is killed. */
export class Wrapper {
  readonly #options: WrapperOptions;
  readonly #program: GuardedProgram;
  readonly #member: Member;
  readonly #directory = mkdtempSync(join(tmpdir(), 'quorate-run-'));
  readonly #done = new AbortController();
  /** Whether the program may be doing the work of the leader. */
  #isWorking = false;
  /** Whether the wrapper is ending the program. */
  #isStopping = false;
  #startedAtMs = 0;
  /** When the last health check began, if it has worked; otherwise null. */
  #healthyAtMs: number | null = null;
  #telling: Promise<unknown> = Promise.resolve();
  /** Kills a hook that is still promoting when the role is gone. */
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
      onAnswer: () => this.#onAnswer(),
      onProblem: (error) => {
        if (this.#problem === '')
          options.say((this.#problem = `waiting for the monitor of this host: ${String(error)}`));
      },
    });
  }

  /** Resolves with the exit code of the program. Rejects with a Refusal of the monitor. */
  async run(): Promise<number> {
    const { manner, signal, health } = this.#options;
    signal.addEventListener('abort', () => this.#end(EXIT.ok, 'ending'));
    const job = (slotUnixMs: number, token: number): void => this.#runJob(slotUnixMs, token);
    const onClockSetBack = (): void => this.#options.say('the clock was set back: no run is repeated');
    const endSchedule = manner.kind === 'every' ? every(this.#member, { ...manner, job, onClockSetBack }) : null;
    if (health !== undefined) void this.#watchHealth(health);
    try {
      await this.#member.ended;
      return this.#exitCode;
    } finally {
      this.#done.abort();
      endSchedule?.();
      await this.#stop(PATIENCE_MS);
      rmSync(this.#directory, { recursive: true, force: true });
    }
  }

  #onAnswer(): void {
    const { kind } = this.#options.manner;
    this.#problem = '';
    if (this.#isStopping || this.#done.signal.aborted) return;
    if (this.#isWorking) this.#program.allow(this.#member.leftMs);
    else if (kind !== 'leader-only' && kind !== 'every' && this.#program.processGroup === undefined) this.#start(null);
  }

  #lead(token: number): void {
    const { manner, say } = this.#options;
    say(`leader, with the token ${token}`);
    this.#isWorking = true;
    this.#promotion = new AbortController();
    if (manner.kind !== 'every') this.#telling = this.#promote(token);
  }

  async #promote(token: number): Promise<void> {
    const { manner, timers } = this.#options;
    const isYoung = manner.kind === 'signal' && timers.nowMs() - this.#startedAtMs < SIGNAL_AFTER_MS;
    if (this.#program.processGroup !== undefined && (manner.kind === 'restart' || isYoung)) await this.#stop(0);
    if (this.#member.token !== token) return;
    if (this.#program.processGroup === undefined) return this.#start(token);
    const untilMs = timers.nowMs() + PATIENCE_MS;
    while (this.#member.token === token) {
      const problem = await this.#tell(token, PATIENCE_MS);
      if (problem === null) return;
      if (timers.nowMs() > untilMs) return this.#end(EXIT.failed, `the program does not take its role: ${problem}`);
      await pause(timers, 100);
    }
  }

  /** The guard kills the program when the lease ends, whatever this waits for. */
  async #standBy(): Promise<void> {
    const { manner, say } = this.#options;
    say('standby');
    this.#promotion.abort();
    await this.#telling;
    const canConfirm = (manner.kind === 'hook' || manner.kind === 'url') && this.#program.processGroup !== undefined;
    const problem = canConfirm && this.#member.leftMs > 0 ? await this.#tell(null, this.#member.leftMs) : '';
    if (problem !== null && problem !== '') say(`the program does not confirm that, so it is ended: ${problem}`);
    if (problem !== null) await this.#stop(this.#member.leftMs);
    this.#isWorking = false;
    this.#program.allow(null);
  }

  /** @returns why the program has not confirmed its new role */
  async #tell(token: number | null, timeoutMs: number): Promise<string | null> {
    const { manner, timers } = this.#options;
    const env = this.#publish(token);
    if (manner.kind === 'signal') this.#program.signal(manner.signal);
    if (manner.kind === 'hook') {
      const [command, signal] = [[manner.hook, env.QUORATE_ROLE], token === null ? undefined : this.#promotion.signal];
      return (await runToEnd({ command, env, timeoutMs, timers, signal, leftovers: 'kill' })).problem;
    }
    if (manner.kind !== 'url') return null;
    const body = JSON.stringify({ role: env.QUORATE_ROLE, token });
    return problemAt(manner.url, timeoutMs, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  }

  /** Writes the file with the role. @returns the environment with the same */
  #publish(token: number | null) {
    const [role, file] = [token === null ? 'standby' : 'leader', join(this.#directory, 'role')];
    writeFileSync(`${file}.new`, `${role} ${token ?? 0}\n`);
    renameSync(`${file}.new`, file);
    return { ...this.#options.env, QUORATE_ROLE: role, QUORATE_TOKEN: String(token ?? 0), QUORATE_ROLE_FILE: file };
  }

  #start(token: number | null): void {
    this.#startedAtMs = this.#options.timers.nowMs();
    void this.#program.start(this.#publish(token), token === null ? null : this.#member.leftMs).then((code) => {
      // Without a lease the guard has killed it.
      const isExpected = this.#isStopping || (this.#isWorking && this.#member.token === null);
      if (!isExpected) this.#end(code, `the program has ended with ${code}`);
    });
  }

  #runJob(slotUnixMs: number, token: number): void {
    const { say } = this.#options;
    const slot = new Date(slotUnixMs).toISOString();
    if (this.#program.processGroup !== undefined)
      return say(`the run of ${slot} is left out: the last one has not ended`);
    this.#startedAtMs = this.#options.timers.nowMs();
    void this.#program.start({ ...this.#publish(token), QUORATE_SLOT: slot }, this.#member.leftMs).then((code) => {
      if (code !== 0) say(`the run of ${slot} has ended with ${code}`);
    });
  }

  async #stop(timeoutMs: number): Promise<void> {
    this.#isStopping = true;
    await this.#program.stop(timeoutMs);
    // The listeners of its end come first.
    await pause(this.#options.timers, 0);
    this.#isStopping = false;
  }

  #isReady(): boolean {
    const { kind } = this.#options.manner;
    if (this.#program.processGroup === undefined)
      return kind === 'every' || (kind === 'leader-only' && !this.#isWorking);
    return !this.#isStopping && this.#healthyAtMs !== null && this.#healthyAtMs > this.#startedAtMs;
  }

  async #watchHealth(url: string): Promise<void> {
    const { timers } = this.#options;
    for (let wellAtMs = 0; !this.#done.signal.aborted; await pause(timers, this.#isReady() ? 1000 : 200)) {
      if (this.#program.processGroup === undefined) continue;
      const askedAtMs = timers.nowMs();
      const problem = await problemAt(url, 2000);
      this.#healthyAtMs = problem === null ? askedAtMs : null;
      wellAtMs = this.#healthyAtMs ?? wellAtMs;
      const untilMs =
        wellAtMs > this.#startedAtMs ? wellAtMs + UNHEALTHY_MS.later : this.#startedAtMs + UNHEALTHY_MS.first;
      if (timers.nowMs() > untilMs) this.#end(EXIT.failed, `the program is not healthy: ${problem}`);
    }
  }

  #end(exitCode: number, reason: string): void {
    if (this.#done.signal.aborted) return;
    this.#done.abort();
    this.#exitCode = exitCode;
    this.#options.say(reason);
    if (exitCode !== EXIT.ok) void this.#stop(0);
    // `run` gets an error of the member, too.
    void this.#member.leave().catch(() => undefined);
  }
}

/** Null if the answer is a success. */
function problemAt(url: string, timeoutMs: number, request: RequestInit = {}): Promise<string | null> {
  return fetch(url, { ...request, signal: AbortSignal.timeout(Math.ceil(timeoutMs)) }).then(
    async ({ ok, status, body }) => (await body?.cancel(), ok ? null : `${url} answers with the status ${status}`),
    (error: unknown) => `${url} does not answer (${String(error)})`,
  );
}
