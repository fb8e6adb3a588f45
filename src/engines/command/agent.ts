// The agent of `engine: command`. It runs the operator's programs for the local monitor, and fences the server on its
// own when the lease expires.

import { randomUUID } from 'node:crypto';
import { Connection, Refusal } from 'quorate-client';
import type * as z from 'zod/mini';
import { parseJson } from '../../platform/json.js';
import { createMutex } from '../../platform/mutex.js';
import { whyNotRun } from '../../platform/processes/executable.js';
import { runToEnd } from '../../platform/processes/run-command.js';
import { pause, type Timers } from '../../platform/timers.js';
import type { CommandSettings } from './keys.js';
import {
  REINIT_TIMEOUT_MS,
  agentResponseSchema,
  checkSchema,
  positionSchema,
  type AgentCommand,
  type AgentHeartbeat,
  type Check,
  type Observation,
} from './messages.js';

export interface CommandAgentOptions {
  readonly socket: string | (() => string);
  /** Whether the local configuration lists the server in this group. May throw. */
  readonly isListed: (server: string) => boolean;
  readonly settings: CommandSettings;
  readonly leaseMs: number;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** Stops the agent. */
  readonly signal: AbortSignal;
}

const RETRY_MS = 100;
/** A server that is writable when the agent starts is fenced unless the monitor grants a lease within this time. */
const FIRST_LEASE_TIMEOUT_MS = 250;

export class CommandAgent {
  readonly #options: CommandAgentOptions;
  readonly #instance = randomUUID();
  readonly #inOrder = createMutex();
  #observation: Observation = { kind: 'unclear', reason: 'its check has not run yet' };
  #done: AgentHeartbeat['done'] = null;
  #commandId = '';
  /** Cancels the running program, unless it is a fence. */
  #running = new AbortController();
  /** When the server was last a linked replica; null if unknown. */
  #linkedAtMs: number | null = null;
  #untilMs = 0;
  #mayBeWritable = false;
  #wasUnfenced = false;
  #isFencing = false;
  #lastMessage = '';

  constructor(options: CommandAgentOptions) {
    this.#options = options;
  }

  /** Resolves after the signal, leaving the server unchanged. Rejects with a `Refusal` from the monitor. */
  async run(): Promise<void> {
    const { settings, signal } = this.#options;
    const connection = new Connection(this.#options.socket);
    const end = new AbortController();
    const ended = AbortSignal.any([signal, end.signal]);
    signal.addEventListener('abort', () => connection.close());
    await this.#readState();
    this.#untilMs = this.#options.timers.nowMs() + FIRST_LEASE_TIMEOUT_MS;
    void this.#repeat(ended, settings.check_interval, () => this.#inOrder(() => this.#readState()));
    void this.#repeat(ended, Math.min(RETRY_MS, this.#options.leaseMs / 40), () => this.#guard());
    try {
      while (!signal.aborted) await this.#poll(connection);
    } finally {
      end.abort();
      connection.close();
    }
  }

  async #repeat(signal: AbortSignal, periodMs: number, work: () => Promise<void>): Promise<void> {
    for (await pause(this.#options.timers, periodMs); !signal.aborted; await pause(this.#options.timers, periodMs))
      await work();
  }

  async #poll(connection: Connection): Promise<void> {
    const { timers, signal } = this.#options;
    const sentAtMs = timers.nowMs();
    try {
      const heartbeat = {
        instance: this.#instance,
        observation: this.#observation,
        done: this.#done,
        was_unfenced: this.#wasUnfenced,
      };
      const { valid_ms, command } = agentResponseSchema.parse(await connection.send(heartbeat));
      this.#untilMs = Math.max(this.#untilMs, sentAtMs + valid_ms);
      if (command !== null && command.id !== this.#commandId) void this.#apply(command);
    } catch (error) {
      if (error instanceof Refusal) throw error;
      if (!signal.aborted) this.#log(`the monitor is not responding: ${String(error)}`);
      await pause(timers, RETRY_MS);
    }
  }

  async #apply(command: AgentCommand): Promise<void> {
    this.#commandId = command.id;
    if (command.kind === 'fence') this.#running.abort();
    await this.#inOrder(async () => {
      if (command.id !== this.#commandId) return;
      const problem = await this.#execute(command);
      await this.#readState();
      this.#done = { id: command.id, problem };
    });
  }

  async #guard(): Promise<void> {
    if (!this.#mayBeWritable || this.#options.timers.nowMs() < this.#untilMs) return;
    this.#log('the server has no lease; fencing it');
    this.#running.abort();
    await this.#inOrder(async () => {
      await this.#execute({ kind: 'fence' });
      await this.#readState();
    });
    await pause(this.#options.timers, RETRY_MS);
  }

  /** @returns the reason for a failure, or null */
  async #execute({ kind, master }: Omit<AgentCommand, 'id'>): Promise<string | null> {
    const refusal =
      kind === 'follow' || kind === 'reinit' || master !== undefined ? this.#whyNotListed(master ?? '') : null;
    if (refusal !== null) return refusal;
    if (kind === 'unfence' && this.#options.timers.nowMs() >= this.#untilMs) return 'it has no lease';
    if (kind === 'unfence' && (this.#observation.kind !== 'seen' || this.#observation.check.role !== 'master'))
      return 'its check does not report it as master';
    const unfenced =
      kind !== 'fence' && kind !== 'unfence' && this.#mayBeWritable ? await this.#execute({ kind: 'fence' }) : null;
    if (unfenced !== null) return unfenced;
    this.#mayBeWritable ||= kind === 'unfence';
    this.#wasUnfenced ||= kind === 'unfence';
    this.#isFencing = kind === 'fence';
    // No check runs meanwhile, and the last one must not get the server promoted.
    if (kind === 'reinit') this.#observation = { kind: 'down', reason: 'it is being reinitialized' };
    const { problem } = await this.#start(
      this.#options.settings[kind],
      master,
      kind === 'reinit' ? REINIT_TIMEOUT_MS : undefined,
    );
    this.#isFencing = false;
    if (kind === 'fence' && problem === null) this.#mayBeWritable = false;
    this.#log(`${[kind, master ?? []].flat().join(' ')}: ${problem ?? 'done'}`);
    return problem;
  }

  /** The programs are more privileged than the monitor, so addresses from the monitor are not trusted. */
  #whyNotListed(master: string): string | null {
    let refusal = `${master.slice(0, 300)} is not listed in this group's servers: add it to quorate.yaml on that host`;
    try {
      if (this.#options.isListed(master)) return null;
    } catch {
      refusal += ', and fix the errors that ts check config reports';
    }
    this.#log(refusal);
    return refusal;
  }

  async #readState(): Promise<void> {
    const { check: command, position } = this.#options.settings;
    const check = await this.#read('check', command, checkSchema);
    const progress =
      'kind' in check || position.length === 0
        ? { offset: null }
        : await this.#read('position', position, positionSchema);
    // A check that was cancelled by a fence has no valid result.
    if (this.#running.signal.aborted) return;
    // Without a position, there is no evidence that a restarted server still has its data.
    if ('kind' in check && check.kind === 'down' && position.length === 0) this.#linkedAtMs = null;
    if ('kind' in check) this.#observation = check;
    else
      this.#observation =
        'kind' in progress
          ? progress
          : { kind: 'seen', check, ...progress, downMs: this.#downMs(check), ...this.#missingProgram() };
    if (this.#observation.kind === 'seen') this.#mayBeWritable ||= this.#observation.check.writable;
    else this.#log(this.#observation.reason);
  }

  /** These programs run only in a failover, which is too late to find out that one is missing. */
  #missingProgram(): { missingProgram?: string } {
    const { settings, env } = this.#options;
    for (const name of ['promote', 'follow', 'fence', 'unfence'] as const) {
      const [program = ''] = settings[name];
      const why = whyNotRun(program, env['PATH'] ?? '/usr/bin:/bin');
      if (why !== null) return { missingProgram: `its ${name} program, ${program.slice(0, 300)}, ${why}` };
    }
    return {};
  }

  #downMs(check: Check): number | null {
    const nowMs = this.#options.timers.nowMs();
    if (check.role === 'master') this.#linkedAtMs = null;
    else if (check.linked) this.#linkedAtMs = nowMs;
    else if (check.down_seconds !== undefined) this.#linkedAtMs = nowMs - 1000 * check.down_seconds;
    return this.#linkedAtMs === null ? null : Math.round(nowMs - this.#linkedAtMs);
  }

  async #read<T extends object>(
    name: keyof typeof EXPECTED,
    command: readonly string[],
    schema: z.ZodMiniType<T>,
  ): Promise<T | FailedCheck> {
    const { problem, exitCode, output = '' } = await this.#start(command);
    const isDown = name === 'check' && exitCode !== null && exitCode < NOT_STARTED;
    if (problem !== null) return { kind: isDown ? 'down' : 'unclear', reason: `its ${name} failed: ${problem}` };
    const reason = `its ${name} prints ${JSON.stringify(output.trim().slice(0, 100))}, which is not ${EXPECTED[name]}`;
    return schema.safeParse(parseJson(output)).data ?? { kind: 'unclear', reason };
  }

  #start(command: readonly string[], master?: string, timeoutMs = this.#options.settings.timeout) {
    const { timers, env } = this.#options;
    this.#running = new AbortController();
    const signal = this.#isFencing ? undefined : this.#running.signal;
    return runToEnd({
      command,
      timeoutMs,
      timers,
      signal,
      env: { ...env, QUORATE_MASTER: master },
      output: 'keep',
    });
  }

  #log(text: string): void {
    if (text !== this.#lastMessage) this.#options.say((this.#lastMessage = text));
  }
}

const EXPECTED = {
  check: 'JSON with role and writable, and on a replica with follows and linked',
  position: 'JSON with offset',
};

type FailedCheck = Exclude<Observation, { kind: 'seen' }>;

/** A shell exits with this code or higher if it cannot run a program. */
const NOT_STARTED = 126;
