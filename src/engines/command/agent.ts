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
  agentAnswerSchema,
  checkSchema,
  positionSchema,
  type AgentStatement,
  type Check,
  type AgentCommand,
  type Sight,
} from './messages.js';

export interface CommandAgentOptions {
  readonly socket: string | (() => string);
  /** Whether the configuration of this host has the server in this group. May throw. */
  readonly isListed: (server: string) => boolean;
  readonly settings: CommandSettings;
  readonly leaseMs: number;
  /** The environment of the programs. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** Ends the agent. */
  readonly signal: AbortSignal;
}

const RETRY_MS = 100;
/** An agent that starts beside an open server fences it unless the monitor gives a lease within this time, in ms. */
const FIRST_ANSWER_MS = 250;

/** Runs the operator's programs for the monitor of this host. It fences the server by itself when the lease ends. */
export class CommandAgent {
  readonly #options: CommandAgentOptions;
  readonly #instance = randomUUID();
  readonly #inOrder = createMutex();
  #sight: Sight = { kind: 'unclear', reason: 'its check has not run yet' };
  #done: AgentStatement['done'] = null;
  #commandId = '';
  /** Cancels the program that runs, unless it is a fence. */
  #running = new AbortController();
  /** When the server last was a linked replica; null if that is not known. */
  #linkedAtMs: number | null = null;
  #untilMs = 0;
  #mayBeOpen = false;
  #isFencing = false;
  #said = '';

  constructor(options: CommandAgentOptions) {
    this.#options = options;
  }

  /** Resolves after the signal, and leaves the server as it is. Rejects with a Refusal of the monitor. */
  async run(): Promise<void> {
    const { settings, signal } = this.#options;
    const connection = new Connection(this.#options.socket);
    const end = new AbortController();
    const ended = AbortSignal.any([signal, end.signal]);
    signal.addEventListener('abort', () => connection.close());
    await this.#look();
    this.#untilMs = this.#options.timers.nowMs() + FIRST_ANSWER_MS;
    void this.#repeat(ended, settings.check_interval, () => this.#inOrder(() => this.#look()));
    void this.#repeat(ended, Math.min(RETRY_MS, this.#options.leaseMs / 40), () => this.#guard());
    try {
      while (!signal.aborted) await this.#ask(connection);
    } finally {
      end.abort();
      connection.close();
    }
  }

  async #repeat(signal: AbortSignal, periodMs: number, work: () => Promise<void>): Promise<void> {
    for (await pause(this.#options.timers, periodMs); !signal.aborted; await pause(this.#options.timers, periodMs))
      await work();
  }

  async #ask(connection: Connection): Promise<void> {
    const { timers, signal } = this.#options;
    const sentAtMs = timers.nowMs();
    try {
      const statement = { instance: this.#instance, sight: this.#sight, done: this.#done };
      const { valid_ms, command } = agentAnswerSchema.parse(await connection.ask(statement));
      this.#untilMs = Math.max(this.#untilMs, sentAtMs + valid_ms);
      if (command !== null && command.id !== this.#commandId) void this.#obey(command);
    } catch (error) {
      if (error instanceof Refusal) throw error;
      if (!signal.aborted) this.#say(`the monitor does not answer: ${String(error)}`);
      await pause(timers, RETRY_MS);
    }
  }

  async #obey(command: AgentCommand): Promise<void> {
    this.#commandId = command.id;
    if (command.kind === 'fence') this.#running.abort();
    await this.#inOrder(async () => {
      if (command.id !== this.#commandId) return;
      const problem = await this.#carryOut(command);
      await this.#look();
      this.#done = { id: command.id, problem };
    });
  }

  async #guard(): Promise<void> {
    if (!this.#mayBeOpen || this.#options.timers.nowMs() < this.#untilMs) return;
    this.#say('the server has no lease, so it is fenced');
    this.#running.abort();
    await this.#inOrder(async () => {
      await this.#carryOut({ kind: 'fence' });
      await this.#look();
    });
    await pause(this.#options.timers, RETRY_MS);
  }

  /** @returns why it has failed */
  async #carryOut({ kind, master }: Omit<AgentCommand, 'id'>): Promise<string | null> {
    const refusal = kind === 'follow' || master !== undefined ? this.#whyNotListed(master ?? '') : null;
    if (refusal !== null) return refusal;
    if (kind === 'unfence' && this.#options.timers.nowMs() >= this.#untilMs) return 'it has no lease';
    if (kind === 'unfence' && (this.#sight.kind !== 'seen' || this.#sight.check.role !== 'master'))
      return 'its check does not say that it is a master';
    const unfenced =
      (kind === 'follow' || kind === 'promote') && this.#mayBeOpen ? await this.#carryOut({ kind: 'fence' }) : null;
    if (unfenced !== null) return unfenced;
    this.#mayBeOpen ||= kind === 'unfence';
    this.#isFencing = kind === 'fence';
    const { problem } = await this.#start(this.#options.settings[kind], master);
    this.#isFencing = false;
    if (kind === 'fence' && problem === null) this.#mayBeOpen = false;
    this.#say(`${[kind, master ?? []].flat().join(' ')}: ${problem ?? 'done'}`);
    return problem;
  }

  /** The programs have more rights than the monitor, so they get no address on its word alone. */
  #whyNotListed(master: string): string | null {
    let refusal = `${master.slice(0, 300)} is not in servers of this group: add it to quorate.yaml on that host`;
    try {
      if (this.#options.isListed(master)) return null;
    } catch {
      refusal += ', and correct what ts check config reports';
    }
    this.#say(refusal);
    return refusal;
  }

  async #look(): Promise<void> {
    const { check: command, position } = this.#options.settings;
    const check = await this.#read('check', command, checkSchema);
    const place =
      'kind' in check || position.length === 0
        ? { offset: null }
        : await this.#read('position', position, positionSchema);
    // A check that was cancelled for a fence says nothing about the server.
    if (this.#running.signal.aborted) return;
    // Without a position nothing shows whether a server has come back with its data.
    if ('kind' in check && check.kind === 'down' && position.length === 0) this.#linkedAtMs = null;
    if ('kind' in check) this.#sight = check;
    else
      this.#sight =
        'kind' in place ? place : { kind: 'seen', check, ...place, downMs: this.#downMs(check), ...this.#lack() };
    if (this.#sight.kind === 'seen') this.#mayBeOpen ||= this.#sight.check.writable;
    else this.#say(this.#sight.reason);
  }

  /** These programs run only in a failover, which is too late to find out that one is missing. */
  #lack(): { lack?: string } {
    const { settings, env } = this.#options;
    for (const name of ['promote', 'follow', 'fence', 'unfence'] as const) {
      const [program = ''] = settings[name];
      const why = whyNotRun(program, env['PATH'] ?? '/usr/bin:/bin');
      if (why !== null) return { lack: `its program ${name}, ${program.slice(0, 300)}, ${why}` };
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
    shape: z.ZodMiniType<T>,
  ): Promise<T | Trouble> {
    const { problem, exitCode, output = '' } = await this.#start(command);
    const isDown = name === 'check' && exitCode !== null && exitCode < NOT_STARTED;
    if (problem !== null) return { kind: isDown ? 'down' : 'unclear', reason: `its ${name} has failed: ${problem}` };
    const reason = `its ${name} prints ${JSON.stringify(output.trim().slice(0, 100))}, which is not ${EXPECTED[name]}`;
    return shape.safeParse(parseJson(output)).data ?? { kind: 'unclear', reason };
  }

  #start(command: readonly string[], master?: string) {
    const { settings, timers, env } = this.#options;
    this.#running = new AbortController();
    const signal = this.#isFencing ? undefined : this.#running.signal;
    return runToEnd({
      command,
      timeoutMs: settings.timeout,
      timers,
      signal,
      env: { ...env, QUORATE_MASTER: master },
      output: 'keep',
    });
  }

  #say(text: string): void {
    if (text !== this.#said) this.#options.say((this.#said = text));
  }
}

const EXPECTED = {
  check: 'JSON with role and writable, and on a replica with follows and linked',
  position: 'JSON with offset',
};

type Trouble = Exclude<Sight, { kind: 'seen' }>;

/** A shell ends with this code or a higher one if it cannot run a program. */
const NOT_STARTED = 126;
