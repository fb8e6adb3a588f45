// Keeps each group's reader addresses on one healthy replica. Every monitor votes for a host, again and again, and a host
// has the addresses while a majority has recently voted for it. No guarantee about writes depends on this (ADR 0105).

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { hostOf, type GroupSnapshot, type MonitorId, type Note } from '../../../sentinel/index.js';
import { isDrained } from '../../api/group-status.js';
import { findLocalServer, isLinkedReplica, isMaster, isRunning } from '../../api/probe.js';
import type { GroupConfig } from '../../config/config.js';
import type { VirtualAddressMover } from '../../host/virtual-address/mover.js';
import type { PeerChannel } from '../../net/peers/channel.js';
import { compareAddresses } from '../../platform/endpoint/address-order.js';
import { createMutex } from '../../platform/mutex.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { monitorSchema, textSchema } from '../../platform/values/schemas.js';
import type { Groups } from './groups.js';

const ballotSchema = z.object({
  /** What the sender's own server can be to readers. */
  offer: z.nullable(z.enum(['replica', 'master'])),
  choice: z.nullable(monitorSchema),
  problem: z.nullable(textSchema),
});
type Ballot = z.output<typeof ballotSchema>;

/** A vote lasts this many rounds. A silent host stays a candidate for one more, until its own votes have expired. */
const VOTE_ROUNDS = 3;
const MOVE_TIMEOUT_MS = 1000;
/** How long a host that could not claim the addresses leaves them to the others. */
const RETRY_MS = 10_000;

export interface ReaderAddressesOptions {
  readonly self: MonitorId;
  readonly groups: Pick<Groups, 'settings' | 'get' | 'listen'>;
  readonly openMover: (group: GroupConfig) => VirtualAddressMover | undefined;
  readonly channel: Pick<PeerChannel, 'subscribe'>;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

interface ElectionOptions extends ReaderAddressesOptions {
  readonly send: (to: 'all', group: string, ballot: Ballot) => void;
}

export class ReaderAddresses {
  readonly #elections = new Map<string, ReaderElection>();
  readonly #inOrder = createMutex();

  constructor(options: ReaderAddressesOptions) {
    const send = options.channel.subscribe('readers', ballotSchema, (from, group, ballot) =>
      this.#elections.get(group)?.receive(from, ballot),
    );
    options.groups.listen(({ group }) => void this.#inOrder(() => this.#reconcile(group, { ...options, send })));
  }

  of(group: string): Pick<ReaderElection, 'holder' | 'notes'> | undefined {
    return this.#elections.get(group);
  }

  async close(): Promise<void> {
    await this.#inOrder(() => Promise.all([...this.#elections.values()].map((election) => election.close())));
  }

  async #reconcile(group: string, options: ElectionOptions): Promise<void> {
    const [config, running] = [options.groups.settings(group), this.#elections.get(group)];
    const inputsOf = (each: GroupConfig | undefined) =>
      each?.readerAddresses && [each.readerAddresses, each.servers.toSorted()];
    if (isDeepStrictEqual(inputsOf(config), inputsOf(running?.config))) return;
    this.#elections.delete(group);
    await running?.close();
    if (config?.readerAddresses === undefined) return;
    const mover = config.servers.some((server) => hostOf(server) === hostOf(options.self))
      ? options.openMover(config)
      : undefined;
    await mover?.start();
    this.#elections.set(group, new ReaderElection(options, config, mover));
  }
}

class ReaderElection {
  readonly config: GroupConfig;
  holder: MonitorId | undefined;
  notes: readonly Note[] = [];
  readonly #options: ElectionOptions;
  readonly #mover: VirtualAddressMover | undefined;
  readonly #ballots = new Map<MonitorId, Ballot & { readonly atMs: number }>();
  #failure: { readonly reason: string; readonly atMs: number } | null = null;
  /** A previous run may have left the addresses. */
  #mayHold = true;
  #cancelRound: Cancel | null;

  /** Listens for a round first, so that a restart does not move the addresses. */
  constructor(options: ElectionOptions, config: GroupConfig, mover: VirtualAddressMover | undefined) {
    this.#options = options;
    this.config = config;
    this.#mover = mover;
    this.#cancelRound = options.timers.after(roundMsOf(config), () => this.#vote());
  }

  receive(from: MonitorId, ballot: Ballot): void {
    const before = this.#ballots.get(from);
    this.#ballots.set(from, { ...ballot, atMs: this.#options.timers.nowMs() });
    if (before !== undefined && (before.offer !== ballot.offer || before.choice !== ballot.choice)) this.#vote();
  }

  async close(): Promise<void> {
    this.#cancelRound?.();
    this.#cancelRound = null;
    await this.#mover?.close();
    this.#send({ offer: null, choice: null, problem: null });
  }

  #vote(): void {
    const { self, groups, timers } = this.#options;
    const [config, snapshot] = [groups.settings(this.config.name), groups.get(this.config.name)?.snapshot()];
    if (this.#cancelRound === null || config === undefined || snapshot === undefined) return;
    const [nowMs, roundMs] = [timers.nowMs(), roundMsOf(config)];
    this.#cancelRound();
    this.#cancelRound = timers.after(roundMs, () => this.#vote());
    for (const [voter, { atMs }] of this.#ballots)
      if (nowMs - atMs > (VOTE_ROUNDS + 1) * roundMs || snapshot.monitors.every(({ monitor }) => monitor !== voter))
        this.#ballots.delete(voter);
    const problem = this.#failure !== null && nowMs - this.#failure.atMs < RETRY_MS ? this.#failure.reason : null;
    const before = this.#ballots.get(self);
    const own = {
      offer: problem === null ? offerOf(snapshot, config, before?.offer, this.#options.nowUnixMs()) : null,
      choice: before?.choice ?? null,
      problem,
      atMs: nowMs,
    };
    own.choice = chooseHolder(this.#ballots.set(self, own));
    this.#send(own);
    const untilMsOf = (host: MonitorId): number => {
      const times = [...this.#ballots.values()].flatMap(({ choice, atMs }) => (choice === host ? atMs : []));
      return (
        (times.toSorted((a, b) => b - a)[snapshot.majority - 1] ?? Number.NEGATIVE_INFINITY) + VOTE_ROUNDS * roundMs
      );
    };
    this.holder = [...this.#ballots].find(([host, { offer }]) => offer !== null && untilMsOf(host) > nowMs)?.[0];
    this.notes = [...this.#ballots].flatMap(([host, ballot]) =>
      ballot.problem === null
        ? []
        : { kind: 'concern', problem: `${hostOf(host)} cannot hold the reader address ${ballot.problem}` },
    );
    void (this.holder === self ? this.#claim(untilMsOf(self)) : this.#release());
  }

  async #claim(untilMs: number): Promise<void> {
    const { self, timers } = this.#options;
    this.#mayHold = true;
    const result = await this.#mover?.claim(untilMs, MOVE_TIMEOUT_MS);
    if (result?.isDone === false && this.holder === self)
      this.#failure = { reason: result.reason, atMs: timers.nowMs() };
  }

  async #release(): Promise<void> {
    if (!this.#mayHold) return;
    this.#mayHold = false;
    if ((await this.#mover?.release(MOVE_TIMEOUT_MS))?.isDone === false) this.#mayHold = true;
  }

  #send({ offer, choice, problem }: Ballot): void {
    this.#options.send('all', this.config.name, { offer, choice, problem });
  }
}

function roundMsOf({ downAfterMs }: GroupConfig): number {
  return Math.min(1000, Math.max(250, downAfterMs / 5));
}

/** While replicas are being repointed to a new master. */
const RECONNECT_MS = 5000;

/** A replica keeps its readers through a change of master. */
function offerOf(
  snapshot: GroupSnapshot,
  { neverRead = [], hasFixedMaster }: GroupConfig,
  before: Ballot['offer'] | undefined,
  nowUnixMs: number,
): Ballot['offer'] {
  const local = findLocalServer(snapshot);
  if (local === null || !isRunning(local) || local.view.fault !== null) return null;
  if (isMaster(local)) return 'master';
  // One vote is a majority, so a replica that is cut off would elect itself.
  if (hasFixedMaster === true && !snapshot.hasQuorum) return null;
  const { server, view } = local;
  if (neverRead.includes(server.server) || isDrained(snapshot, snapshot.self) || server.status.kind === 'concern')
    return null;
  const hasMaster =
    snapshot.phase === 'stable' &&
    snapshot.servers.some((each) => each.role === 'master' && !['down', 'suspect'].includes(each.status.kind));
  const isChanging = !hasMaster || Math.abs(nowUnixMs - (snapshot.sinceUnixMs ?? 0)) < RECONNECT_MS;
  return isLinkedReplica(local, null) ||
    (before === 'replica' && isChanging && server.role === 'replica' && view.role !== null)
    ? 'replica'
    : null;
}

/** A replica if there is one. The most votes win, so the addresses stay where they are; then the highest address. */
function chooseHolder(ballots: ReadonlyMap<MonitorId, Ballot>): MonitorId | null {
  const votesFor = (host: MonitorId): number => [...ballots.values()].filter(({ choice }) => choice === host).length;
  const offering = (role: Ballot['offer']) =>
    [...ballots]
      .flatMap(([host, { offer }]) => (offer === role ? host : []))
      .toSorted((a, b) => votesFor(b) - votesFor(a) || compareAddresses(b, a));
  return offering('replica')[0] ?? offering('master')[0] ?? null;
}
