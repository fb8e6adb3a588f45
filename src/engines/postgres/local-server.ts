// The server on the monitor's host. It is probed like any other, and controlled through its agent.

import {
  MAX_CONCERNS,
  type ActionResult,
  type Concern,
  type ProbeResult,
  type ServerId,
} from '../../../sentinel/index.js';
import type {
  EngineServer,
  FenceOptions,
  FenceResult,
  FollowOptions,
  GroupNote,
  PasswordChange,
  PromoteOptions,
  ReleaseOptions,
  ReleaseResult,
  ResumeOptions,
  ServerProcess,
  UnfenceOptions,
} from '../contract/engine.js';
import type { CopyRequest, CopyResult } from '../contract/diverged-writes.js';
import { faulty } from '../contract/faults.js';
import type { Job, JobControl, JobResult } from '../contract/jobs.js';
import {
  AgentLink,
  copyThroughAgent,
  runThroughAgent,
  sendCommand,
  type AgentEndpoint,
  type NoResponse,
} from './agent-link/client.js';
import type { Addresses, AgentCommand, AgentResponse, SharedSettings } from './agent-link/protocol.js';
import type { ClientCheck } from './sql/client-check.js';
import type { CommitSettings, Prober } from './sql/prober.js';

export interface LocalServerOptions {
  readonly server: ServerId;
  readonly prober: Prober;
  readonly clientCheck: ClientCheck;
  readonly agent: AgentEndpoint;
  readonly group: () => GroupNote | null;
  readonly isGuarded: () => boolean;
  readonly commits: () => CommitSettings;
  readonly shared: () => SharedSettings;
  readonly addresses: () => Addresses;
  readonly onConnectionLost: (listener: () => void) => void;
  readonly changePassword: (change: PasswordChange) => Promise<ActionResult>;
}

/** Probes do not wait for the status request. */
const STATUS_TIMEOUT_MS = 3000;
/** Minimum interval between status requests to a healthy agent. During a change, probes run every few ms. */
const STATUS_GAP_MS = 200;
/** Reports may be rare, but the agent must not take its monitor for lost. */
const KEEPALIVE_MS = 1000;

export class LocalServer implements EngineServer {
  readonly server: ServerId;
  readonly onConnectionLost: LocalServerOptions['onConnectionLost'];
  /** Only the agent sees the server's Unix socket, which it uses itself. */
  readonly process: ServerProcess = {
    inspect: () => {
      const hasAgent = this.#fault?.kind !== 'faulty' || this.#fault.fault !== 'no-agent';
      return Promise.resolve({
        activity: this.#isStopping ? 'shutting-down' : 'unknown',
        hasOtherListener: hasAgent,
        isDurable: true,
        ...(this.#isSuspended && { isStopped: true }),
      });
    },
    signal: (kind, timeoutMs) => this.#act({ kind }, timeoutMs),
    demote: (isBlocked, timeoutMs) => this.#act({ kind: 'demote-suspended', isBlocked }, timeoutMs),
  };
  readonly #options: LocalServerOptions;
  /** The fault in the agent's latest status, if any. */
  #fault: ProbeResult | null = null;
  #concerns: readonly Concern[] = [];
  #isStopping = false;
  #isSuspended = false;
  #hasStandbySignal = false;
  /** Persistent, because connecting costs more than the request. */
  readonly #statusLink: AgentLink;
  #isPolling = false;
  /** Whether the group changed during a status request. */
  #isUpdatePending = false;
  #polledAtMs = Number.NEGATIVE_INFINITY;
  #hasResponded = false;

  constructor(options: LocalServerOptions) {
    this.#options = options;
    this.server = options.server;
    this.#statusLink = new AgentLink(options.agent);
    this.onConnectionLost = options.onConnectionLost;
  }

  /** Sends the group to the agent and fetches its status. This doubles as the monitor's heartbeat. */
  pollAgent(): void {
    const { agent, group, commits, shared, addresses } = this.#options;
    this.#isUpdatePending = this.#isPolling;
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#polledAtMs = agent.timers.nowMs();
    void this.#statusLink
      .send(
        { kind: 'status', group: group(), commits: commits(), shared: shared(), addresses: addresses() },
        STATUS_TIMEOUT_MS,
      )
      .then((response) => {
        this.#isPolling = false;
        this.#fault = faultIn(response);
        this.#concerns = response.kind === 'status' ? response.concerns : [];
        this.#isStopping = response.kind === 'status' && response.isStopping === true;
        this.#isSuspended = response.kind === 'status' && response.isSuspended === true;
        this.#hasStandbySignal = response.kind === 'status' && response.hasStandbySignal === true;
        if (this.#isUpdatePending) this.pollAgent();
      });
  }

  probe(timeoutMs: number): Promise<ProbeResult> {
    const isDue = this.#fault !== null || this.#options.agent.timers.nowMs() - this.#polledAtMs >= STATUS_GAP_MS;
    if (isDue && !this.#isPolling) this.pollAgent();
    return this.#probe('report', timeoutMs);
  }

  ping(timeoutMs: number): Promise<ProbeResult> {
    if (this.#options.agent.timers.nowMs() - this.#polledAtMs >= KEEPALIVE_MS && !this.#isPolling) this.pollAgent();
    return this.#probe('ping', timeoutMs);
  }

  async promote({ timeoutMs }: PromoteOptions): Promise<ActionResult> {
    const promoted = await this.#act({ kind: 'promote', commits: this.#options.commits() }, timeoutMs);
    return this.#withPosition(promoted, timeoutMs);
  }

  async fence({ timeoutMs }: FenceOptions): Promise<FenceResult> {
    const response = await sendCommand(this.#options.agent, { kind: 'fence' }, timeoutMs);
    if (response.kind === 'status') return { isDone: false, reason: `${this.server} is not running`, server: 'gone' };
    const result = this.#resultOf(response);
    return result.isDone
      ? { ...result, warning: null }
      : { ...result, server: response.kind === 'timeout' ? 'silent' : 'answers' };
  }

  startsFenced(): boolean {
    return this.#hasStandbySignal;
  }

  dismiss(timeoutMs: number): Promise<ActionResult> {
    return this.#act({ kind: 'dismiss' }, timeoutMs);
  }

  async unfence({ timeoutMs, isWanted }: UnfenceOptions): Promise<ActionResult> {
    if (isWanted?.() === false)
      return { isDone: false, reason: `${this.server} stays fenced: the unfence was cancelled` };
    return this.#sendUnfence(timeoutMs);
  }

  #sendUnfence(timeoutMs: number): Promise<ActionResult> {
    const { group, isGuarded } = this.#options;
    return this.#act({ kind: 'unfence', highestTimeline: group()?.highestTimeline, isGuarded: isGuarded() }, timeoutMs);
  }

  follow(master: ServerId, { timeoutMs, mayDiscard = false, isSuccessor }: FollowOptions): Promise<ActionResult> {
    return this.#act({ kind: 'follow', master, mayDiscard, ...(isSuccessor && { isSuccessor }) }, timeoutMs);
  }

  copyDivergedWrites(request: CopyRequest): Promise<CopyResult> {
    return copyThroughAgent(this.#options.agent, request);
  }

  async hold(forMs: number, timeoutMs: number): Promise<ActionResult> {
    return this.#withPosition(await this.#act({ kind: 'hold', forMs }, timeoutMs), timeoutMs);
  }

  /** No clients need disconnecting: the hold terminated all sessions. */
  resume({ timeoutMs }: ResumeOptions): Promise<ActionResult> {
    return this.#act({ kind: 'resume' }, timeoutMs);
  }

  /** Without its agent, a primary would keep the old password, and a standby the old passfile. */
  async changePassword(change: PasswordChange): Promise<ActionResult> {
    if (this.#fault?.kind !== 'faulty') return this.#options.changePassword(change);
    return { isDone: false, reason: `${this.server} is not ready: ${this.#fault.detail}` };
  }

  async release({ mayUnfence, timeoutMs }: ReleaseOptions): Promise<ReleaseResult> {
    const result = await this.#act({ kind: 'release', mayUnfence }, timeoutMs);
    return result.isDone ? { isDone: true, warning: null } : result;
  }

  runJob(job: Job, control: JobControl): Promise<JobResult> {
    const { agent, group } = this.#options;
    return runThroughAgent(agent, { kind: 'job', job, highestTimeline: group()?.highestTimeline ?? 0 }, control);
  }

  close(): Promise<void> {
    this.#statusLink.close();
    return Promise.resolve(this.#options.prober.close());
  }

  async #probe(depth: 'ping' | 'report', timeoutMs: number): Promise<ProbeResult> {
    const { agent, prober } = this.#options;
    const untilMs = agent.timers.nowMs() + timeoutMs;
    const problem = this.#fault?.kind === 'faulty' && this.#fault.fault !== 'no-agent' ? this.#fault : null;
    // A timeout would count against a server that is not prepared yet, and could get it replaced.
    const result = this.#withConcerns(await prober.probe(depth, problem === null ? timeoutMs : timeoutMs / 2));
    this.#hasResponded ||= result.kind === 'answered';
    if (result.kind === 'answered' && result.isNeverUnfenced === true && problem?.fault !== 'other-cluster')
      return result;
    if (problem !== null) return problem;
    if (result.kind === 'refused') return this.#confirmExit(Math.max(1, untilMs - agent.timers.nowMs()));
    if (result.kind === 'answered' && this.#isAboutToRestart(result)) return { kind: 'loading' };
    // A server that hangs must count as down, even if it has no agent.
    return result.kind === 'silent' ? result : (this.#fault ?? result);
  }

  /** Adds what only this host knows. */
  #withConcerns(result: ProbeResult): ProbeResult {
    const { clientCheck } = this.#options;
    if (result.kind !== 'alive') clientCheck.note(result.kind === 'answered' && result.isFenced === false);
    if (result.kind !== 'answered') return result;
    const ofClients = clientCheck.concern === null ? [] : [clientCheck.concern];
    const concerns = [...ofClients, ...(result.concerns ?? []), ...this.#concerns].slice(0, MAX_CONCERNS);
    return concerns.length === 0 ? result : { ...result, concerns };
  }

  async #confirmExit(timeoutMs: number): Promise<ProbeResult> {
    const response = await sendCommand(this.#options.agent, { kind: 'ended' }, timeoutMs);
    // Only the agent can prove an exit. A server that has never responded may simply not be prepared yet.
    if (response.kind !== 'status') return (this.#hasResponded ? null : faultIn(response)) ?? { kind: 'silent' };
    if (response.process === 'none') return faultIn(response) ?? { kind: 'refused' };
    return faultIn(response) ?? { kind: 'loading' };
  }

  /** The agent restarts a replaced, fenced primary as a standby. Its data must not be compared before that. */
  #isAboutToRestart({ isFenced, details }: Extract<ProbeResult, { kind: 'answered' }>): boolean {
    const master = this.#options.group()?.master ?? this.server;
    return master !== this.server && isFenced === true && details?.['flushed'] !== undefined && this.#fault === null;
  }

  async #act(command: AgentCommand, timeoutMs: number): Promise<ActionResult> {
    return this.#resultOf(await sendCommand(this.#options.agent, command, timeoutMs));
  }

  /** Confirms the role of a master as clients see it. */
  async #withPosition(result: ActionResult, timeoutMs: number): Promise<ActionResult> {
    if (!result.isDone) return result;
    const seen = await this.#options.prober.probe('report', timeoutMs);
    if (seen.kind === 'answered' && seen.role === 'master') return { isDone: true, position: seen.position };
    return { isDone: false, reason: `${this.server} does not report that it is master` };
  }

  #resultOf(response: AgentResponse | NoResponse): ActionResult {
    if (response.kind === 'done') return { isDone: true, position: null };
    return { isDone: false, reason: `${this.server} ${'reason' in response ? response.reason : 'is not running'}` };
  }
}

function faultIn(response: AgentResponse | NoResponse): ProbeResult | null {
  if (response.kind === 'absent') return faulty('no-agent', `it ${response.reason}`);
  if (response.kind === 'timeout') return faulty('no-agent', `its agent quorate-postgres ${response.reason}`);
  return response.kind === 'status' && response.problem !== null
    ? faulty(response.problem.fault, response.problem.detail)
    : null;
}
