// Probes one member of a MongoDB replica set, and checks that the primary accepts writes.

import {
  healthyReport,
  type Concern,
  type Details,
  type ProbeResult,
  type ServerId,
  type ServerReport,
  type WriteRefusal,
} from '../../../sentinel/index.js';
import { errorMessage } from '../../platform/errors.js';
import { durationText } from '../../platform/values/measure-text.js';
import type { WatchedServer } from '../contract/engine.js';
import { faulty } from '../contract/faults.js';
import { DirectClient, ProbeFailure, type Access } from './client.js';
import {
  arbiterSchema,
  configSchema,
  isStuck,
  isUnchanged,
  lagSecondsOf,
  oplogSchema,
  statusSchema,
  type ArbiterHello,
  type MemberView,
  type SetConfig,
} from './documents.js';
import type { Document } from 'mongodb';
import * as z from 'zod/mini';

/** State shared by the members of one group. */
export interface ReplicaSet extends Access {
  readonly servers: readonly ServerId[];
  readonly members: Map<ServerId, MongoMember>;
}

const REPORT_MS = 10_000;
/** New connections are expensive, so secondaries are tested with one only once in this many reports. */
const SECONDARY_FACTOR = 6;
const OPLOG_PERIOD_MS = 60_000;
/** MongoDB prefers higher priorities, whereas Quorate prefers lower ones. */
const MAX_PRIORITY = 1000;
const USUAL_STATES = new Set(['PRIMARY', 'SECONDARY']);

export class MongoMember implements WatchedServer {
  readonly server: ServerId;
  readonly client: DirectClient;
  /** The member's name in the replica set; null until its first reply. */
  name: string | null = null;
  /** Null for an unreachable member or an arbiter. */
  view: MemberView | null = null;
  /** Whether it is locked against writes, or that could not be checked. */
  isInDoubt = false;
  readonly #set: ReplicaSet;
  #report: { readonly result: ServerReport; readonly untilMs: number } | null = null;
  #connectedAtMs = Number.NEGATIVE_INFINITY;
  #unusualSinceMs: number | null = null;
  #isStuck = false;
  #oplog: { readonly seconds: number | null; readonly dueAtMs: number } = { seconds: null, dueAtMs: 0 };

  constructor(server: ServerId, set: ReplicaSet) {
    this.server = server;
    this.#set = set;
    this.client = new DirectClient(server, set);
  }

  /** Reuses the last report for a few seconds, as long as neither `hello` nor another member shows a change. */
  async probe(timeoutMs: number): Promise<ProbeResult> {
    const { timers } = this.#set;
    const [view, report] = [this.view, this.#report];
    if (view === null || report === null || timers.nowMs() >= report.untilMs) return this.refresh(timeoutMs);
    const hello = await this.client.run({ hello: 1 }, timeoutMs).catch((error: unknown) => error);
    if (hello instanceof ProbeFailure) return ((this.view = null), hello.result);
    return isUnchanged(hello, view) && this.#agreesWithMembers(view) ? report.result : this.refresh(timeoutMs);
  }

  /** Reads the full state, bypassing the cached report. */
  async refresh(timeoutMs: number): Promise<ProbeResult> {
    const { timers, settings } = this.#set;
    const reportMs = Math.min(REPORT_MS, settings.stuck_after);
    try {
      const { data: arbiter } = arbiterSchema.safeParse(await this.client.run({ hello: 1 }, timeoutMs));
      if (arbiter !== undefined) return this.#arbiterReport(arbiter);
      const view = await this.#read(timeoutMs);
      this.#isStuck = isStuck(this.view, view, settings.max_delay);
      [this.view, this.name] = [view, view.own.name];
      if (timers.nowMs() >= this.#oplog.dueAtMs) void this.#readOplog();
      const connectMs = reportMs * (view.own.stateStr === 'PRIMARY' ? 1 : SECONDARY_FACTOR);
      const isOpen = await this.#acceptsClients(connectMs, timeoutMs);
      // This also detects a member that has just exited.
      const obstacle = await writeObstacle(this.client, view, timeoutMs);
      this.isInDoubt = obstacle?.refusal === 'locked' || obstacle?.word === UNCHECKED;
      const result = this.#reportOf(view, isOpen ? obstacle : noConnections(view));
      // A replica's first reports may not yet map its primary to an address.
      const isSettled =
        result.refusal === null && !this.isInDoubt && (result.role === 'master' || result.upstream !== null);
      this.#report = { result, untilMs: isSettled ? timers.nowMs() + reportMs : 0 };
      return this.#report.result;
    } catch (error) {
      this.view = null;
      return error instanceof ProbeFailure ? error.result : { kind: 'loading' };
    }
  }

  /** Null if the replica set's members match the configured servers. */
  membersProblem(): string | null {
    const { servers, members } = this.#set;
    const hosts = this.view?.config.members.map(({ host }) => host).toSorted();
    const known = [...members.values()].flatMap(({ name }) => name ?? []);
    if (hosts === undefined || (hosts.length === servers.length && known.every((name) => hosts.includes(name))))
      return null;
    return `The replica set ${this.view?.status.set} has the members ${hosts.slice(0, 10).join(', ')}, which do not match the ${servers.length} servers of the group. Compare servers with rs.conf()`;
  }

  isStuck(): boolean {
    return this.view !== null && this.#isStuck;
  }

  onConnectionLost(): void {}

  close(): Promise<void> {
    return this.client.close();
  }

  async #read(timeoutMs: number): Promise<MemberView> {
    const { data: status } = statusSchema.safeParse(await this.client.run({ replSetGetStatus: 1 }, timeoutMs));
    const own = status?.members.find(({ self }) => self === true);
    if (status === undefined || own === undefined)
      throw new ProbeFailure(faulty('other-engine', 'it does not report its state'));
    this.#requireSet(status.set);
    const known = this.view?.config;
    return {
      status,
      own,
      config: known !== undefined && known.version === own.configVersion ? known : await this.readConfig(timeoutMs),
    };
  }

  /** Whether the members that work according to the view are those that say so themselves. */
  #agreesWithMembers({ status }: MemberView): boolean {
    return [...this.#set.members.values()].every(({ name, view }) => {
      const listed = status.members.find((each) => each.name === name);
      return USUAL_STATES.has(listed?.stateStr ?? '') === USUAL_STATES.has(view?.own.stateStr ?? '');
    });
  }

  #requireSet(name: string): void {
    const wanted = this.#set.settings.replica_set ?? name;
    if (name !== wanted)
      throw new ProbeFailure(faulty('other-cluster', `its replica set is named ${name}, not ${wanted}`));
  }

  /** Success is cached for `periodMs`. */
  async #acceptsClients(periodMs: number, timeoutMs: number): Promise<boolean> {
    const nowMs = this.#set.timers.nowMs();
    if (nowMs - this.#connectedAtMs < periodMs) return true;
    const isOpen = await acceptsClients(this.server, this.#set, timeoutMs);
    if (isOpen) this.#connectedAtMs = nowMs;
    return isOpen;
  }

  /** Rejects like `DirectClient.run`. */
  async readConfig(timeoutMs: number): Promise<SetConfig> {
    return configSchema.parse(await this.client.run({ replSetGetConfig: 1 }, timeoutMs)).config;
  }

  /** The user may not have permission to read the oplog. */
  async #readOplog(): Promise<void> {
    const dueAtMs = this.#set.timers.nowMs() + OPLOG_PERIOD_MS;
    this.#oplog = { ...this.#oplog, dueAtMs };
    const timeAt = async (end: 1 | -1): Promise<number> => {
      const search = {
        find: 'oplog.rs',
        sort: { $natural: end },
        limit: 1,
        singleBatch: true,
        projection: { wall: 1 },
      };
      const { cursor } = oplogSchema.parse(await this.client.run(search, OPLOG_PERIOD_MS, 'local'));
      return cursor.firstBatch[0]?.wall.getTime() ?? Number.NaN;
    };
    const seconds = await timeAt(1)
      .then(async (oldest) => Math.round(((await timeAt(-1)) - oldest) / 1000))
      .catch(() => Number.NaN);
    this.#oplog = { dueAtMs, seconds: Number.isNaN(seconds) ? null : seconds };
  }

  #arbiterReport({ me, setName, primary }: ArbiterHello): ServerReport {
    this.#requireSet(setName);
    [this.view, this.name] = [null, me];
    const details = { member: me, state: 'ARBITER', replica_set: setName };
    return { ...healthyReport(me, this.#serverOf(primary) ?? null), role: 'replica', priority: 0, details };
  }

  #serverOf(member: string | undefined): ServerId | undefined {
    return [...this.#set.members.values()].find(({ name }) => name === member)?.server;
  }

  #reportOf(view: MemberView, obstacle: WriteObstacle | null): ServerReport {
    const { own, status, config } = view;
    const { votes = 0, priority = 0 } = config.members.find(({ host }) => host === own.name) ?? {};
    const isPrimary = own.stateStr === 'PRIMARY';
    const primaryName = status.members.find(({ stateStr }) => stateStr === 'PRIMARY')?.name;
    const master = this.#serverOf(primaryName);
    const lag = own.stateStr === 'SECONDARY' ? lagSecondsOf(status, own.name) : null;
    const details: Details = {
      member: own.name,
      state: own.stateStr,
      replica_set: status.set,
      term: status.term ?? 0,
      votes,
      election_priority: priority,
      ...(lag === null ? {} : { lag_seconds: lag }),
      ...(this.#oplog.seconds === null ? {} : { oplog_window_seconds: this.#oplog.seconds }),
    };
    const isSyncing = !USUAL_STATES.has(own.stateStr);
    return {
      ...healthyReport(own.name, null),
      role: isPrimary ? 'master' : 'replica',
      upstream: isPrimary || master === undefined ? null : { master, isLinked: true, downMs: 0, isSyncing },
      priority: priority === 0 ? 0 : Math.max(1, Math.round(MAX_PRIORITY + 1 - priority)),
      details,
      refusal: isPrimary ? (obstacle?.refusal ?? null) : null,
      concerns: [
        ...(obstacle === null ? [] : [{ word: obstacle.word, text: obstacle.text }]),
        ...this.#concernsOf(view, lag ?? 0),
        ...this.#heartbeatConcerns(view),
      ],
    };
  }

  /** The replica set's own health check. A member that is down for this monitor too has its own status. */
  #heartbeatConcerns({ own, status }: MemberView): readonly Concern[] {
    const responding = [...this.#set.members.values()].flatMap(({ view }) => view?.own.name ?? []);
    const lost = status.members.filter(({ name, health }) => health === 0 && responding.includes(name));
    const names = lost
      .slice(0, 5)
      .map(({ name }) => name)
      .join(', ');
    const text = `The heartbeats from ${own.name} to ${names} fail. Check the network and the keys between them; rs.status() has the error`;
    return lost.length === 0 ? [] : [{ word: null, text }];
  }

  #concernsOf({ own: { name, stateStr }, config }: MemberView, lagSeconds: number): readonly Concern[] {
    const { timers, settings } = this.#set;
    const members = this.membersProblem();
    const concerns: Concern[] = members === null ? [] : [{ word: 'other members', text: members }];
    this.#unusualSinceMs = USUAL_STATES.has(stateStr) ? null : (this.#unusualSinceMs ?? timers.nowMs());
    if (this.#unusualSinceMs !== null) {
      const isOverdue = timers.nowMs() - this.#unusualSinceMs > settings.stuck_after;
      const advice =
        stateStr === 'STARTUP2'
          ? 'Its log shows the progress of the initial sync, which a restart would discard'
          : 'Check its log, then restart or resync it';
      const text = `${name} has been ${stateStr} for more than ${durationText(settings.stuck_after)}. ${advice}`;
      concerns.push({ word: stateStr.toLowerCase() || 'unknown', text: isOverdue ? text : null });
    }
    const wantedSeconds = config.members.find(({ host }) => host === name)?.secondaryDelaySecs ?? 0;
    const text = `${name} is more than ${durationText(settings.max_delay)} behind the primary. Check its disk and network`;
    return 1000 * (lagSeconds - wantedSeconds) > settings.max_delay ? [...concerns, { word: 'lags', text }] : concerns;
  }
}

/** Why a new client could not write. The role does not reveal this, and Quorate makes no test writes. */
export interface WriteObstacle extends Concern {
  /** Null if only some writes are blocked. */
  readonly refusal: WriteRefusal | null;
}

/** Authenticates on a new connection. Rejects with `ProbeFailure` if authentication or TLS fails. */
async function acceptsClients(server: ServerId, access: Access, timeoutMs: number): Promise<boolean> {
  const client = new DirectClient(server, access);
  try {
    await client.run({ ping: 1 }, timeoutMs);
    return true;
  } catch (error) {
    const result = error instanceof ProbeFailure ? error.result : null;
    if (result?.kind === 'faulty' && result.fault !== 'other-engine') throw error;
    return false;
  } finally {
    void client.close();
  }
}

/** For a member that responds only on the monitor's existing connection. */
function noConnections({ own }: MemberView): WriteObstacle {
  const text = `${own.name} accepts no new connections. Raise net.maxIncomingConnections and its open file limit, or disconnect idle clients`;
  return { refusal: 'no-connections', word: 'no connections', text };
}

const operationsSchema = z.object({ fsyncLock: z.literal(true) });
/** 1 means that writes are allowed. */
const blockSchema = z.object({ repl: z.object({ userWriteBlockMode: z.literal(2) }) });
/** Omits the largest sections. */
const SERVER_STATUS = { serverStatus: 1, metrics: 0, wiredTiger: 0, tcmalloc: 0, locks: 0 };
const noopSchema = z.object({ writePeriodicNoops: z.literal(true), periodicNoopIntervalSecs: z.number() });

/** Time allowed for replication, on top of the two periods within which an idle primary writes a no-op. */
const COMMIT_SECONDS = 10;

const UNCHECKED = 'unchecked';

/** Null if nothing blocks writes. A query that fails is no evidence of that. Rejects with `ProbeFailure`. */
function writeObstacle(client: DirectClient, view: MemberView, timeoutMs: number): Promise<WriteObstacle | null> {
  return findObstacle(client, view, timeoutMs).catch((error: unknown) => {
    if (error instanceof ProbeFailure) throw error;
    // Its state says already that it does not work.
    if (!USUAL_STATES.has(view.own.stateStr)) return null;
    const text = `Quorate cannot check whether ${view.own.name} accepts writes: ${errorMessage(error).slice(0, 200)}`;
    return { refusal: null, word: UNCHECKED, text };
  });
}

async function findObstacle(client: DirectClient, view: MemberView, timeoutMs: number): Promise<WriteObstacle | null> {
  const { own, status, config } = view;
  const send = (command: Document): Promise<unknown> => client.run(command, timeoutMs);
  if (operationsSchema.safeParse(await send({ currentOp: 1, $ownOps: true })).success) {
    const text = `${own.name} is locked against writes. When the backup has finished, run db.fsyncUnlock() on it`;
    return { refusal: 'locked', word: 'locked', text };
  }
  if (own.stateStr === 'PRIMARY' && blockSchema.safeParse(await send(SERVER_STATUS)).success) {
    const text = `${own.name} blocks user writes, as during a migration. To unblock them, run { setUserWriteBlockMode: 1, global: false } on it`;
    return { refusal: 'locked', word: 'locked', text };
  }
  const secondsSince = (time: Date | undefined): number =>
    time === undefined || status.date === undefined ? 0 : (status.date.getTime() - time.getTime()) / 1000;
  const { lastAppliedWallTime: applied, lastCommittedWallTime: committed } = status.optimes ?? {};
  if (own.stateStr !== 'PRIMARY' || secondsSince(committed) <= COMMIT_SECONDS) return null;
  // Without periodic no-ops, an idle primary is indistinguishable from a hung one.
  const { data: noops } = noopSchema.safeParse(
    await send({ getParameter: 1, writePeriodicNoops: 1, periodicNoopIntervalSecs: 1 }),
  );
  const timeoutSeconds = 2 * (noops?.periodicNoopIntervalSecs ?? Number.POSITIVE_INFINITY) + COMMIT_SECONDS;
  if (secondsSince(committed) <= timeoutSeconds) return null;
  // With an arbiter the default write concern is w: 1.
  const hasArbiter = config.members.some(({ arbiterOnly }) => arbiterOnly === true);
  const isWriting = secondsSince(applied) <= timeoutSeconds;
  const text = `${own.name} has committed no write on a majority for more than ${timeoutSeconds} s. Check its disk, and start or unlock the secondaries`;
  return { refusal: hasArbiter && isWriting ? null : 'stalled', word: 'no majority writes', text };
}
