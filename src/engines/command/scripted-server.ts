import { randomUUID } from 'node:crypto';
import type { ActionResult } from '../../../sentinel/index.js';
import type { Cancel } from '../../platform/timers.js';
import type { GroupNote, LeaseNote } from '../contract/engine.js';
import { doneAt, type Actions, type MemberPlace, type OwnMember } from '../member/member-engine.js';
import { MemberSocket, memberSocketOf } from '../member/member-socket.js';
import type { MemberState } from '../member/member-state.js';
import { agentStatementSchema, type AgentStatement, type AgentCommand, type Sight } from './messages.js';

/** While a command is carried out the agent is asked this often for its result, in ms. */
const BUSY_PERIOD_MS = 5;

interface Job {
  readonly command: AgentCommand;
  /** How many actions wait for it. If none does, it is not sent any more. */
  waiting: number;
  end: AgentStatement | null;
}

/** The server on this host, as its agent sees and changes it. */
export class ScriptedServer implements OwnMember {
  readonly #place: MemberPlace;
  readonly #socket: MemberSocket<AgentStatement>;
  /** Null until the group runs. */
  #lease: LeaseNote | null = null;
  #isMaster = false;
  /** Whether a check has worked since the start of this monitor. */
  #hasSeen = false;
  /** The latest command, until it is done. */
  #job: Job | null = null;
  /** Grows with each fence, so that a command that waits for its turn can give up. */
  #fences = 0;
  #hold: { readonly cancel: Cancel; readonly wasOpen: boolean } | null = null;

  readonly actions: Actions = {
    promote: ({ timeoutMs, isReturn }) =>
      isReturn === true && this.#seen()?.check.role === 'master'
        ? Promise.resolve(doneAt(this.#seen()?.offset ?? null))
        : this.#run({ kind: 'promote' }, timeoutMs),
    follow: (master, { timeoutMs }) => (this.#forgetHold(), this.#run({ kind: 'follow', master }, timeoutMs)),
    fence: async ({ timeoutMs }) => {
      const result = await this.#fence(timeoutMs);
      return result.isDone ? { ...result, doubt: null } : { ...result, server: 'silent' };
    },
    stop: (timeoutMs) => this.#fence(timeoutMs),
    unfence: ({ timeoutMs, isWanted }) => {
      if (isWanted?.() === false) return Promise.resolve(this.#failed('stays fenced: opening it is no longer wanted'));
      if (this.#hold === null) return this.#run({ kind: 'unfence' }, timeoutMs);
      this.#hold = { ...this.#hold, wasOpen: true };
      return Promise.resolve(doneAt(this.#seen()?.offset ?? null));
    },
    hold: (forMs, timeoutMs) => {
      const wasOpen = this.#forgetHold() || this.#seen()?.check.writable === true;
      this.#hold = { wasOpen, cancel: this.#place.timers.after(forMs, () => void this.#resume(timeoutMs)) };
      return this.#run({ kind: 'fence' }, timeoutMs);
    },
    resume: ({ timeoutMs }) => this.#resume(timeoutMs),
  };

  constructor(place: MemberPlace) {
    this.#place = place;
    const { home, timers, onChange } = place;
    this.#socket = new MemberSocket({
      ...place,
      path: memberSocketOf(home.directory, home.group),
      shape: agentStatementSchema,
      admit: () => (timers.after(0, onChange), null),
      onStatement: (statement) => {
        if (this.#job !== null && statement.done?.id === this.#job.command.id)
          [this.#job.end, this.#job] = [statement, null];
        if (this.#wanted() !== null) timers.after(BUSY_PERIOD_MS, () => this.#socket.tell());
      },
      onEnd: onChange,
      answer: (askedAtMs) => ({
        // Before the first table nobody can have replaced the server.
        valid_ms:
          this.#lease?.hasGroupState === false ? place.leaseMs : Math.max(0, (this.#lease?.untilMs ?? 0) - askedAtMs),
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
    this.#isMaster = master === this.#place.server;
  }

  noteLease(lease: LeaseNote): void {
    const isLonger = this.#lease === null || lease.untilMs > this.#lease.untilMs;
    this.#lease = lease;
    if (isLonger) this.#socket.tell();
  }

  async look(timeoutMs: number): Promise<MemberState> {
    this.#socket.tell();
    const isHeard = await this.#socket.isHeard(timeoutMs / 2);
    const { statement } = this.#socket;
    if (!isHeard || statement === null) return { kind: 'faulty', fault: 'no-agent', detail: `it ${this.#noAgent()}` };
    const { sight, instance } = statement;
    // A master that this monitor has never seen gets no lease. So it is fenced, and must be replaced.
    if (sight.kind === 'down' || (sight.kind === 'unclear' && this.#isMaster && !this.#hasSeen))
      return { kind: 'silent' };
    if (sight.kind !== 'seen') return { kind: 'faulty', fault: 'bad-script', detail: sight.reason };
    this.#hasSeen = true;
    const { check, offset, downMs, lack } = sight;
    const upstream = check.role === 'replica' ? { follows: check.follows, isLinked: check.linked, downMs } : null;
    // A hold or a demotion is no fence: the monitor would end it.
    const isFenced = !check.writable && this.#hold?.wasOpen !== true && this.#wanted()?.kind !== 'follow';
    const unpromotable =
      lack === undefined ? {} : { whyUnpromotable: `${this.#place.server} cannot take part in a failover: ${lack}` };
    return { kind: 'answered', instance, upstream, isFenced, offset, ...unpromotable };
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

  /** @returns whether the hold has stopped an open server */
  #forgetHold(): boolean {
    const hold = this.#hold;
    hold?.cancel();
    this.#hold = null;
    return hold?.wasOpen === true;
  }

  /** Only a fence overtakes another command. An equal one that is under way is not given again: it would never end. */
  async #run(wanted: Omit<AgentCommand, 'id'>, timeoutMs: number): Promise<ActionResult> {
    const { timers } = this.#place;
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
    this.#socket.tell();
    await this.#socket.until(() => this.#job !== job || this.#socket.statement === null, untilMs - timers.nowMs());
    job.waiting -= 1;
    if (job.end === null)
      return this.#failed(
        this.#socket.statement === null ? this.#noAgent() : `has not finished ${wanted.kind} in time`,
      );
    const problem = job.end.done?.problem ?? whyNotDone(job.command, job.end.sight);
    if (problem !== null) return this.#failed(`cannot ${wanted.kind}: ${problem}`);
    return { ...doneAt(this.#seen()?.offset ?? null), text: `its program ${wanted.kind} has succeeded` };
  }

  #wanted(): AgentCommand | null {
    return this.#job !== null && this.#job.waiting > 0 ? this.#job.command : null;
  }

  #seen(): Extract<Sight, { kind: 'seen' }> | null {
    const sight = this.#socket.statement?.sight;
    return sight?.kind === 'seen' ? sight : null;
  }

  #noAgent(): string {
    return `has no agent that answers: run systemctl restart quorate-command@${this.#place.home.group} there`;
  }

  #failed(reason: string): ActionResult {
    return { isDone: false, reason: `${this.#place.server} ${reason}` };
  }
}

/** A program that has succeeded is believed only if `check` agrees. A server that is down can be fenced, too. */
function whyNotDone({ kind, master }: AgentCommand, sight: Sight): string | null {
  if (sight.kind !== 'seen') return kind === 'fence' ? null : sight.reason;
  const { check } = sight;
  const isDone = {
    fence: !check.writable,
    unfence: check.writable,
    promote: check.role === 'master' && !check.writable,
    follow: check.role === 'replica' && check.follows === master,
  }[kind];
  return isDone ? null : `the program has succeeded, but check prints ${JSON.stringify(check)}`;
}
