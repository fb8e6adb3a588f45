// A harness for the core of a single monitor: a test feeds it inputs and inspects its effects. Also has builders for
// records, reports and heartbeats.

import type { Position } from '../../../sentinel/model/position.js';
import { create, inspect, step, takeEffects, tick } from '../../../sentinel/core.js';
import { stepLiveness, type LivenessInput } from '../../../sentinel/links/liveness.js';
import type { Action, ActionResult } from '../../../sentinel/model/action.js';
import { smallGroup, type CoreConfig } from '../../../sentinel/model/config.js';
import type { Effect } from '../../../sentinel/model/effect.js';
import { epoch, monitorId, serverId, type Epoch, type MonitorId, type ServerId } from '../../../sentinel/model/ids.js';
import type { Input } from '../../../sentinel/model/input.js';
import type { Heartbeat, Load, Message, View, Vote } from '../../../sentinel/model/message.js';
import { healthyReport, type ProbeResult, type ServerReport } from '../../../sentinel/model/report.js';
import type { Change } from '../../../sentinel/model/request.js';
import type { State } from '../../../sentinel/state/state.js';
import type { DurableRecord, GroupState } from '../../../sentinel/model/group-state.js';
import { noteText } from '../../../src/texts/notes.js';
import { statusText } from '../../../src/texts/status-text.js';
import { answerOf, type Answer } from '../../../src/texts/refusals.js';

export const M = (n: number): MonitorId => monitorId(`10.0.0.${n}:26379`);
export const S = (n: number): ServerId => serverId(`10.0.0.${n}:6379`);
export const E = (value: number): Epoch => epoch(value);

/** `ancestors` are the earlier lineages, nearest first. */
export function at(offset: number, lineage = 'h0', ...ancestors: Position['ancestors']): Position {
  return { lineage, offset, ancestors };
}

/** A stable group state in epoch 1, with servers 5, 6 and 7, and 5 as the master. */
export function groupStateOf(change: Partial<GroupState> = {}): GroupState {
  const order = [S(5), S(6), S(7)];
  const voters = [M(5), M(6), M(7)];
  const stable = { epoch: E(1), version: 1, phase: 'stable', master: S(5), target: null } as const;
  return { ...stable, order, voters, former: [], pause: null, next: null, sinceUnixMs: 0, ...change };
}

export function recordOf(change: Partial<DurableRecord> = {}): DurableRecord {
  const nothing = { highWaterMark: null, longestLeaseMs: 0 };
  return { promised: E(1), votedFor: M(5), groupState: groupStateOf(), ...nothing, ...change };
}

/** A healthy replica of server 5, or the master. */
export function reportOf(role: 'master' | 'replica', change: Partial<ServerReport> = {}): ServerReport {
  const plain = healthyReport('i1', role === 'master' ? null : S(5));
  return { ...plain, position: at(1000), hasData: true, ...change };
}

/** How a peer sees a healthy replica. */
export function viewOf(server: ServerId, change: Partial<View> = {}): View {
  const fine = {
    evidence: null,
    isDown: false,
    role: 'replica',
    follows: S(5),
    isLinked: true,
    isSyncing: false,
    refusal: null,
  } as const;
  const rest = {
    priority: 100,
    position: at(1000),
    fault: null,
    faultDetail: null,
    answeredAgoMs: 0,
    divergence: null,
  };
  return { server, ...fine, ...rest, ...change };
}

/** How a peer sees two healthy replicas, and server 5 with these changes. */
export function viewsWith(change: Partial<View>): readonly View[] {
  return [viewOf(S(5), change), viewOf(S(6)), viewOf(S(7))];
}

/** The views of a peer that finds the process of server 5 gone. */
export const MASTER_DOWN = viewsWith({ isDown: true, evidence: 'refused' });

/** A granted vote of a monitor that has promised this epoch. */
export function voteOf(promised: Epoch, change: Partial<Vote> = {}): Vote {
  const nothing = { refusal: null, freeInMs: 0, groupState: null, highWaterMark: null };
  return { kind: 'vote', epoch: promised, promised, isGranted: true, ...nothing, ...change };
}

/** The heartbeat fields of a monitor with no lease and no notes about virtual addresses. */
const NO_LEASE = {
  lease: null,
  longestLeaseMs: 0,
  promise: null,
  abstainsMs: 0,
  highWaterMark: null,
  heldMs: null,
  obstacle: null,
  virtualAddressNotes: [],
} as const;

export function heartbeatOf(change: Partial<Heartbeat> = {}): Heartbeat {
  const views = viewsWith({ role: 'master', follows: null });
  const version = { epoch: E(1), version: 1 };
  const quick = { kind: 'heartbeat', seq: 7, everyMs: 0, echoes: [], diskMs: 0, withdrawals: 0, master: S(5) } as const;
  return {
    ...quick,
    promised: E(1),
    durableEpoch: E(1),
    version,
    leads: null,
    views,
    ...NO_LEASE,
    muted: null,
    ...change,
  };
}

/** What remains of a lease that is renewed on time. */
const HELD_MS = 700;

export interface LabOptions {
  readonly self?: number;
  readonly record?: DurableRecord | null;
  readonly settings?: Partial<CoreConfig>;
}

export class Lab {
  readonly state: State;
  readonly #taken: Effect[] = [];

  constructor({ self = 6, record = recordOf(), settings = {} }: LabOptions = {}) {
    const servers = [S(5), S(6), S(7)];
    const config = smallGroup({ self: M(self), servers, voters: [M(5), M(6), M(7)], ...settings });
    this.state = create(config, { seed: 1, now: 0, record });
  }

  /** A monitor that is linked to all peers and has probed every server as healthy. */
  static healthy(options: LabOptions = {}): Lab {
    const lab = new Lab(options);
    lab.meet();
    lab.seeAll();
    lab.take();
    return lab;
  }

  /** The master's local monitor. It has a lease, and its server is unfenced. */
  static serving(options: LabOptions = {}): Lab {
    const lab = Lab.healthy({ self: 5, ...options }).passHealthy(300);
    lab.grantLease().performed('unfence', 5).take();
    return lab;
  }

  get now(): number {
    return this.state.now;
  }

  get leadership(): string {
    return this.state.leadership.state;
  }

  feed(input: Input, laterMs = 0): this {
    if (input.kind === 'linked' || input.kind === 'unlinked') this.#stepLinks(input, laterMs);
    step(this.state, input, this.now + laterMs);
    return this.#storeRecords();
  }

  /** Advances time in small steps, so that the core does not enter tilt. */
  pass(ms: number): this {
    for (let left = ms; left > 0; left -= 50) {
      tick(this.state, this.now + Math.min(50, left));
      this.#storeRecords();
    }
    return this;
  }

  /** Advances time while the peers keep sending heartbeats and the servers keep responding. */
  passHealthy(ms: number): this {
    for (let left = ms; left > 0; left -= 50) {
      tick(this.state, this.now + Math.min(50, left));
      this.meet(this.echo(), this.echo()).answerProbes();
    }
    return this;
  }

  /** Advances time while the servers keep responding, but no peer does. */
  passWithoutVoters(ms: number): this {
    for (let left = ms; left > 0; left -= 50) this.pass(50).answerProbes();
    return this;
  }

  /** For the heartbeat of a peer that has received all of this monitor's. */
  echo(): Pick<Heartbeat, 'echoes'> {
    const { config, pace } = this.state;
    return { echoes: [{ monitor: config.self, seq: pace.seq, heldMs: 0, durableEpoch: E(0) }] };
  }

  /** For the heartbeat of a peer that has stored this monitor's group state. */
  epochs(): Pick<Heartbeat, 'version' | 'promised' | 'durableEpoch'> {
    const { epoch: promised, version } = this.state.record.groupState ?? groupStateOf();
    return { version: { epoch: promised, version }, promised, durableEpoch: promised };
  }

  /** Answers the pending probes with each server's previous report. */
  answerProbes(): this {
    for (const [server, { report, askedAtMs, isDown }] of this.state.serverHealth) {
      if (report === null || askedAtMs === null || isDown) continue;
      const depth = this.wanted('probe').findLast((effect) => effect.server === server)?.depth;
      this.probed(server, depth === 'ping' ? { kind: 'alive' } : report);
    }
    return this;
  }

  /** Heartbeats of both peers, in address order. By default, the master's local monitor reports a lease. */
  meet(...beats: readonly Partial<Heartbeat>[]): this {
    const peers = [5, 6, 7].filter((n) => M(n) !== this.state.config.self);
    for (const [index, n] of peers.entries()) {
      if (this.state.peers.get(M(n))?.isLinked !== true) this.link(n);
      const heldMs = this.state.record.groupState?.master === S(n) ? HELD_MS : null;
      this.hearLink(n).hear(n, heartbeatOf({ heldMs, ...beats[index] }));
    }
    return this;
  }

  /** A heartbeat on the link. Its count of withdrawals is not that of `heartbeatOf`, so it repeats and renews nothing. */
  hearLink(n: number, load: Partial<Load> = {}): this {
    const given = { lateMs: 0, backlogMs: 0, postponedMs: 0, ...load };
    const message = { kind: 'linkHeartbeat', seq: 7, withdrawals: 1, load: given } as const;
    this.#stepLinks({ kind: 'received', from: M(n), message });
    return this;
  }

  hear(n: number, message: Message): this {
    return this.feed({ kind: 'received', from: M(n), message });
  }

  /** Monitor `n` has this monitor's group state, and has unfenced its server under a lease. */
  hearServing(n: number): this {
    return this.hear(n, heartbeatOf({ ...this.epochs(), master: S(n), heldMs: HELD_MS }));
  }

  /** Monitor `n`, as the leader of its epoch, asks this one to store a group state. */
  hearWrite(n: number, groupState: GroupState): this {
    return this.hear(n, { kind: 'write', groupState });
  }

  /** Monitor `n` sends a group state without a write. */
  learn(n: number, groupState: GroupState): this {
    return this.hear(n, { kind: 'groupState', groupState });
  }

  /** Monitor 6 grants the latest request for a lease. */
  grantLease(): this {
    return this.meet().hear(6, { kind: 'leased', seq: this.state.pace.seq });
  }

  link(n: number): this {
    return this.feed({ kind: 'linked', peer: M(n) });
  }

  /** Monitor `n` closes its link, as it does when its process exits. */
  lose(n: number): this {
    return this.feed({ kind: 'unlinked', peer: M(n), isClosed: true });
  }

  /** The link to monitor `n` times out, as it does in a partition. */
  cut(n: number): this {
    return this.feed({ kind: 'unlinked', peer: M(n), isClosed: false });
  }

  failDisk(reason = 'ENOSPC'): this {
    return this.feed({ kind: 'persistFailed', reason });
  }

  /** An action on server `n` ends. */
  performed(action: Action, n: number, result: ActionResult = { isDone: true, position: null }): this {
    return this.feed({ kind: 'performed', action, server: S(n), result });
  }

  /** Like `performed`, but if this monitor has delegated the action, the server's local monitor replies. */
  completed(action: Action, n: number, result: ActionResult): this {
    const request = this.sent('actionRequest').findLast((each) => each.action.server === S(n));
    if (request?.action.kind !== action) return this.performed(action, n, result);
    return this.hear(n, { kind: 'actionResult', epoch: request.epoch, seq: request.seq, result });
  }

  /** The promotions that this monitor has begun or delegated since the last `take`. */
  promotions(): readonly Extract<Effect, { kind: 'promote' }>[] {
    return this.#all().flatMap((effect) => {
      const action = effect.kind === 'send' && effect.message.kind === 'actionRequest' ? effect.message.action : effect;
      return action.kind === 'promote' ? action : [];
    });
  }

  see(n: number, result: ProbeResult): this {
    return this.probed(S(n), result);
  }

  seeAll(change: Partial<ServerReport> = {}): this {
    this.see(5, reportOf('master', change));
    return this.see(6, reportOf('replica', change)).see(7, reportOf('replica', change));
  }

  seeReplicas(): this {
    return this.see(6, reportOf('replica')).see(7, reportOf('replica'));
  }

  ask(change: Change, id = 'r'): this {
    this.feed({ kind: 'requested', id, change });
    return this.answerProbes();
  }

  askOrder(...servers: readonly number[]): this {
    return this.ask({ kind: 'order', order: servers.map(S) });
  }

  /** Returns and clears the effects since the last call. */
  take(): readonly Effect[] {
    const taken = this.#all();
    return taken.splice(0);
  }

  sent<K extends Message['kind']>(kind: K): readonly Extract<Message, { kind: K }>[] {
    const messages = this.#all().flatMap((effect) => (effect.kind === 'send' ? [effect.message] : []));
    return messages.filter((message): message is Extract<Message, { kind: K }> => message.kind === kind);
  }

  wanted<K extends Effect['kind']>(kind: K): readonly Extract<Effect, { kind: K }>[] {
    return this.#all().filter((effect): effect is Extract<Effect, { kind: K }> => effect.kind === kind);
  }

  emitted(): readonly string[] {
    return this.wanted('event').map((effect) => effect.event.kind);
  }

  /** The response to a request, as text. */
  answer(id = 'r'): Answer | undefined {
    const found = this.wanted('answer').find((effect) => effect.id === id);
    return found === undefined ? undefined : answerOf(found.outcome);
  }

  notes(): readonly string[] {
    return inspect(this.state).notes.map((note) => noteText(note));
  }

  status(n: number): string | undefined {
    const found = inspect(this.state).servers.find(({ server }) => server === S(n));
    return found === undefined ? undefined : statusText(found.status);
  }

  probed(server: ServerId, result: ProbeResult): this {
    return this.feed({ kind: 'probed', server, result });
  }

  #stepLinks(input: LivenessInput, laterMs = 0): void {
    stepLiveness(this.state.liveness, input, this.now + laterMs);
  }

  /** Persists every record immediately, unless the monitor is muted. */
  #storeRecords(): this {
    const wanted = takeEffects(this.state);
    this.#taken.push(...wanted);
    const last = wanted.findLast((effect) => effect.kind === 'persist');
    if (last === undefined || this.state.muted !== null) return this;
    step(this.state, { kind: 'persisted', record: last.record }, this.now);
    return this.#storeRecords();
  }

  /** All effects since the last `take`. */
  #all(): Effect[] {
    this.#taken.push(...takeEffects(this.state));
    return this.#taken;
  }
}
