// The monitor's side of `engine: command`: observes and controls the local server through its agent.

import { randomUUID } from 'node:crypto';
import type { ActionResult } from '../../../sentinel/index.js';
import type { Cancel } from '../../platform/timers.js';
import type { GroupNote, LeaseNote } from '../contract/engine.js';
import { reinitBy } from '../contract/jobs.js';
import { doneAt, type Actions, type MemberContext, type LocalMember } from '../member/member-engine.js';
import { MemberSocket, memberSocketOf } from '../member/member-socket.js';
import type { MemberState } from '../member/member-state.js';
import {
  REINIT_TIMEOUT_MS,
  agentHeartbeatSchema,
  type AgentCommand,
  type AgentHeartbeat,
  type Observation,
} from './messages.js';

/** How often the agent is polled while it executes a command. */
const BUSY_PERIOD_MS = 5;

interface Job {
  readonly command: AgentCommand;
  /** The number of actions waiting for the command. At 0 it is no longer sent. */
  waiting: number;
  end: AgentHeartbeat | null;
}

export class ScriptedServer implements LocalMember {
  readonly #context: MemberContext;
  readonly #socket: MemberSocket<AgentHeartbeat>;
  /** Null until the group has started. */
  #lease: LeaseNote | null = null;
  #isMaster = false;
  /** Whether a check has succeeded since this monitor started. */
  #hasSeen = false;
  /** The latest command, until it is done. */
  #job: Job | null = null;
  /** Counts fences, so that a queued unfence can detect that it is obsolete. */
  #fences = 0;
  #hold: { readonly cancel: Cancel; readonly wasWritable: boolean } | null = null;
  /** Whether a held master is being made a replica, in a switchover. */
  #isDemoting = false;

  readonly actions: Actions = {
    promote: ({ timeoutMs, isReturn }) =>
      isReturn === true && this.#seen()?.check.role === 'master'
        ? Promise.resolve(doneAt(this.#seen()?.offset ?? null))
        : this.#run({ kind: 'promote' }, timeoutMs),
    follow: (master, { timeoutMs }) => {
      this.#isDemoting ||= this.#hold?.wasWritable === true;
      this.#forgetHold();
      return this.#run({ kind: 'follow', master }, timeoutMs).finally(() => (this.#isDemoting = false));
    },
    fence: async ({ timeoutMs }) => {
      const result = await this.#fence(timeoutMs);
      return result.isDone ? { ...result, warning: null } : { ...result, server: 'silent' };
    },
    stop: (timeoutMs) => this.#fence(timeoutMs),
    unfence: ({ timeoutMs, isWanted }) => {
      if (isWanted?.() === false) return Promise.resolve(this.#failed('stays fenced: the unfence was cancelled'));
      if (this.#hold === null) return this.#run({ kind: 'unfence' }, timeoutMs);
      this.#hold = { ...this.#hold, wasWritable: true };
      return Promise.resolve(doneAt(this.#seen()?.offset ?? null));
    },
    hold: (forMs, timeoutMs) => {
      const wasWritable = this.#forgetHold() || this.#seen()?.check.writable === true;
      this.#hold = { wasWritable, cancel: this.#context.timers.after(forMs, () => void this.#resume(timeoutMs)) };
      return this.#run({ kind: 'fence' }, timeoutMs);
    },
    resume: ({ timeoutMs }) => this.#resume(timeoutMs),
    runJob: (job) => reinitBy(job, (master) => this.#run({ kind: 'reinit', master }, REINIT_TIMEOUT_MS)),
  };

  constructor(context: MemberContext) {
    this.#context = context;
    const { home, timers, onChange } = context;
    this.#socket = new MemberSocket({
      timers: context.timers,
      periodMs: () => context.periodMs,
      path: memberSocketOf(home.directory, home.group),
      schema: agentHeartbeatSchema,
      admit: () => (timers.after(0, onChange), null),
      onHeartbeat: (heartbeat) => {
        if (this.#job !== null && heartbeat.done?.id === this.#job.command.id)
          [this.#job.end, this.#job] = [heartbeat, null];
        if ((this.#wanted()?.kind ?? 'reinit') !== 'reinit') timers.after(BUSY_PERIOD_MS, () => this.#socket.notify());
      },
      onEnd: onChange,
      respond: (requestedAtMs) => ({
        // Before the first group state, the server cannot have been replaced, unless this monitor has lost its state.
        valid_ms:
          this.#lease?.hasGroupState === false && this.#socket.heartbeat?.was_unfenced !== true
            ? context.leaseMs
            : Math.max(0, (this.#lease?.untilMs ?? 0) - requestedAtMs),
        command: this.#wanted(),
      }),
    });
  }

  start(): Promise<void> {
    return this.#socket.listen();
  }

  close(): void {
    this.#forgetHold();
    this.#socket.close();
  }

  noteGroup({ master }: GroupNote): void {
    this.#isMaster = master === this.#context.server;
  }

  noteLease(lease: LeaseNote): void {
    const isLonger = this.#lease === null || lease.untilMs > this.#lease.untilMs;
    this.#lease = lease;
    if (isLonger) this.#socket.notify();
  }

  async readState(timeoutMs: number): Promise<MemberState> {
    this.#socket.notify();
    const isResponsive = await this.#socket.isResponsive(timeoutMs / 2);
    const { heartbeat } = this.#socket;
    if (!isResponsive || heartbeat === null)
      return { kind: 'faulty', fault: 'no-agent', detail: `it ${this.#noAgent()}` };
    const { observation, instance } = heartbeat;
    // A master that this monitor has never seen gets no lease, so it is fenced and must be replaced.
    if (observation.kind === 'down' || (observation.kind === 'unclear' && this.#isMaster && !this.#hasSeen))
      return { kind: 'silent' };
    if (observation.kind !== 'seen') return { kind: 'faulty', fault: 'bad-script', detail: observation.reason };
    this.#hasSeen = true;
    const { check, offset, downMs, missingProgram } = observation;
    const upstream = check.role === 'replica' ? { follows: check.follows, isLinked: check.linked, downMs } : null;
    // A hold or a demotion is not reported as a fence, or the monitor would unfence the server. A former master that
    // rejoins is, or the monitor would fence it again and so cancel its `follow`.
    const isFenced = !check.writable && this.#hold?.wasWritable !== true && !this.#isDemoting;
    const unpromotable =
      missingProgram === undefined
        ? {}
        : { whyUnpromotable: `${this.#context.server} cannot take part in a failover: ${missingProgram}` };
    const incomplete = check.role === 'replica' && check.incomplete === true ? { isIncomplete: true } : {};
    return { kind: 'answered', instance, upstream, isFenced, offset, ...unpromotable, ...incomplete };
  }

  #fence(timeoutMs: number): Promise<ActionResult> {
    this.#forgetHold();
    return this.#run({ kind: 'fence' }, timeoutMs);
  }

  #resume(timeoutMs: number): Promise<ActionResult> {
    return this.#forgetHold()
      ? this.#run({ kind: 'unfence' }, timeoutMs)
      : Promise.resolve(doneAt(this.#seen()?.offset ?? null));
  }

  /** @returns whether the server was writable before the hold */
  #forgetHold(): boolean {
    const hold = this.#hold;
    hold?.cancel();
    this.#hold = null;
    return hold?.wasWritable === true;
  }

  /**
   * Only a fence preempts another command. An identical command in progress is joined: restarting it would starve it.
   */
  async #run(wanted: Omit<AgentCommand, 'id'>, timeoutMs: number): Promise<ActionResult> {
    const { timers } = this.#context;
    const [untilMs, fences] = [timers.nowMs() + timeoutMs, (this.#fences += Number(wanted.kind === 'fence'))];
    const isEqual = (): boolean =>
      this.#job?.command.kind === wanted.kind && this.#job.command.master === wanted.master;
    const hasTurn = await this.#socket.until(
      () => wanted.kind === 'fence' || isEqual() || this.#wanted() === null,
      timeoutMs,
    );
    if (!hasTurn || (wanted.kind === 'unfence' && fences !== this.#fences))
      return this.#failed(`is too busy to ${wanted.kind}`);
    const job = (this.#job = (isEqual() ? this.#job : null) ?? {
      command: { ...wanted, id: randomUUID() },
      waiting: 0,
      end: null,
    });
    job.waiting += 1;
    this.#socket.notify();
    await this.#socket.until(() => this.#job !== job || this.#socket.heartbeat === null, untilMs - timers.nowMs());
    job.waiting -= 1;
    if (job.end === null)
      return this.#failed(this.#socket.heartbeat === null ? this.#noAgent() : `did not finish ${wanted.kind} in time`);
    const problem = job.end.done?.problem ?? whyNotDone(job.command, job.end.observation);
    if (problem !== null) return this.#failed(`cannot ${wanted.kind}: ${problem}`);
    return { ...doneAt(this.#seen()?.offset ?? null), text: `its ${wanted.kind} program succeeded` };
  }

  #wanted(): AgentCommand | null {
    return this.#job !== null && this.#job.waiting > 0 ? this.#job.command : null;
  }

  #seen(): Extract<Observation, { kind: 'seen' }> | null {
    const observation = this.#socket.heartbeat?.observation;
    return observation?.kind === 'seen' ? observation : null;
  }

  #noAgent(): string {
    return `has no responding agent: run systemctl restart quorate-command@${this.#context.home.group} there`;
  }

  #failed(reason: string): ActionResult {
    return { isDone: false, reason: `${this.#context.server} ${reason}` };
  }
}

/** A program's success counts only if `check` confirms it. A fence also succeeds on a server that is down. */
function whyNotDone({ kind, master }: AgentCommand, observation: Observation): string | null {
  if (observation.kind !== 'seen') return kind === 'fence' ? null : observation.reason;
  const { check } = observation;
  const isDone = {
    fence: !check.writable,
    unfence: check.writable,
    promote: check.role === 'master' && !check.writable,
    follow: check.role === 'replica' && check.follows === master,
  }[kind === 'reinit' ? 'follow' : kind];
  return isDone ? null : `the program succeeded, but check prints ${JSON.stringify(check)}`;
}
