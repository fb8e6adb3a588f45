// Executes operator requests, including drains: through the core for led groups, and through the cluster's native
// commands for watched groups.

import { dirname, join } from 'node:path';
import type { Change, GroupSnapshot, Input, Preview, PreviewedChange, ServerId } from '../../../sentinel/index.js';
import { ledBlocker, localServers, serversBlocker, type HostDocument, type HostGroupDocument } from '../../api/host.js';
import type { DrainClaim, HostControl } from '../../api/supervisor.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import { minServers } from '../../config/min-servers.js';
import type { Steering } from '../../engines/contract/engine.js';
import type { MemberChange } from '../../engines/contract/members.js';
import { AppError, errorMessage } from '../../platform/errors.js';
import { within, type Timers } from '../../platform/timers.js';
import { answerOf, type Answer } from '../../texts/refusals.js';
import { isServing } from '../../api/group-status.js';
import type { Judge } from '../cluster/consequences.js';
import { DrainRecord, type DrainRecordOptions } from './drain-record.js';

export interface ControlledGroup {
  /** Absent for led groups, and for engines without such commands. */
  readonly steering?: Steering | undefined;
  feed(input: Input): void;
  snapshot(): GroupSnapshot;
  preview(change: PreviewedChange): Preview;
}

export interface HostControllerOptions extends DrainRecordOptions {
  /** The configuration in force. */
  readonly config: () => MonitorConfig;
  readonly groups: { get(name: string): ControlledGroup | undefined; values(): Iterable<ControlledGroup> };
  readonly submitToCore: (group: string, change: Change) => Promise<Answer>;
  readonly timers: Timers;
}

/** A change of a watched cluster's members, which may outlast the request that began it. */
interface RunningChange {
  readonly answer: Promise<Answer>;
  readonly progress: { text: string };
}

/** Well within the time that clients wait for a response. */
const PROGRESS_MS = 30_000;

const SWITCHOVER = { kind: 'failover', acceptLossBytes: 0 } as const;

export class HostController implements HostControl {
  readonly #options: HostControllerOptions;
  readonly #record: DrainRecord;
  readonly #busy = new Set<string>();
  readonly #changes = new Map<string, RunningChange>();

  constructor(options: HostControllerOptions) {
    this.#options = options;
    this.#record = new DrainRecord(join(dirname(options.config().stateFile), 'drained'), options);
  }

  /** Reports the drain status to a group. Call after starting it. */
  notify(group: ControlledGroup): void {
    group.feed({ kind: 'drained', isDrained: this.#record.drain !== null });
  }

  request(name: string, change: Change): Promise<Answer> {
    const { stepDown, setOrder } = this.#options.groups.get(name)?.steering ?? {};
    if (change.kind === 'failover' && stepDown !== undefined) return this.#steer(name, stepDown);
    if (change.kind === 'order' && setOrder !== undefined) return this.#steer(name, () => setOrder(change.order));
    return this.#options.submitToCore(name, change);
  }

  check(): HostDocument {
    const config = this.#options.config();
    const groups = config.groups.map((group) => this.#evaluate(group));
    const is_safe = groups.every(({ needs_drain, blocker }) => !needs_drain && blocker === null);
    const { drain } = this.#record;
    return { monitor: config.monitor, is_drained: drain !== null, drain, is_safe, groups };
  }

  async mark(isDrained: boolean, claim: DrainClaim): Promise<void> {
    await (isDrained ? this.#record.begin(claim) : this.#record.end(claim));
    for (const group of this.#options.groups.values()) this.notify(group);
  }

  /** Null while the host is in service. */
  drainOwner(): string | null {
    return this.#record.drain?.owner ?? null;
  }

  /** Moves what this host leads in the group to other hosts; null if there is nothing. `wanted` is the new order. */
  async drain(
    name: string,
    claim: DrainClaim,
    wanted: readonly ServerId[] | null,
    judge: Judge,
  ): Promise<Answer | null> {
    this.#record.requireOwner(claim);
    const config = this.#options.config().groups.find((each) => each.name === name);
    const { needs_drain = false, blocker = null } = config === undefined ? {} : this.#evaluate(config);
    if (blocker !== null) return { isDone: false, code: 'E_UNSAFE', text: blocker };
    const group = this.#options.groups.get(name);
    // A member that leads nothing now could be elected at any moment.
    if (group?.steering !== undefined) return this.#steerLocal(name, 'drain');
    const snapshot = config?.rejoin === 'manual' ? group?.snapshot() : undefined;
    const order = snapshot === undefined ? null : localLast(snapshot);
    if (snapshot === undefined || order === null) {
      if (!needs_drain) return null;
      const change: PreviewedChange = wanted === null ? SWITCHOVER : { kind: 'order', order: wanted };
      await judge(name, change);
      return this.#options.submitToCore(name, change);
    }
    await judge(name, { kind: 'order', order });
    await this.#record.noteReorder({ group: name, before: [...snapshot.order], during: order });
    return this.#options.submitToCore(name, { kind: 'order', order });
  }

  /** Null if there is nothing to undo. */
  async undrain(name: string, claim: DrainClaim, judge: Judge): Promise<Answer | null> {
    this.#record.requireOwner(claim);
    const reorder = this.#record.reorderOf(name);
    if (reorder === null) return this.#steerLocal(name, 'undrain');
    const order = this.#options.groups.get(name)?.snapshot().order;
    if (order === undefined) return { isDone: false, code: 'E_BUSY', text: STARTING };
    // Preserve an order that an operator set during the drain.
    if (order.join() !== reorder.during.join()) return null;
    const change = { kind: 'order', order: reorder.before } as const;
    await judge(name, change);
    return this.#options.submitToCore(name, change);
  }

  /** Asks a watched cluster to spread its leaders across its nodes. */
  rebalance(name: string): Promise<Answer> {
    const rebalance = this.#options.groups.get(name)?.steering?.rebalance;
    if (rebalance !== undefined) return this.#steer(name, rebalance);
    return Promise.resolve({
      isDone: false,
      code: 'E_ENGINE_OPERATION',
      text: `${name} has no leaders to rebalance`,
    });
  }

  /** Changes the members of a watched cluster. E_BUSY names the step in progress: repeat the request. */
  async changeMembers(name: string, change: MemberChange, isDryRun: boolean): Promise<Answer> {
    const { groups, timers } = this.#options;
    const { kind, server } = change;
    const plan = groups.get(name)?.steering?.planMembers;
    if (plan === undefined) return { isDone: true, text: 'The service itself is not changed.' };
    if (groups.get(name)?.snapshot().order.includes(server) !== true)
      return { isDone: false, code: 'E_BUSY', text: `${server} is not listed in ${name} on this host` };
    const key = JSON.stringify([name, kind, server, isDryRun]);
    const progress = { text: 'checking the cluster' };
    const work = async (): Promise<string> => {
      const steps = await plan(change);
      if (isDryRun) return `Remaining steps: ${[...new Set(steps.map(({ text }) => text))].join('; ') || 'none'}.`;
      for (const step of steps) {
        progress.text = step.text;
        await step.run();
      }
      return kind === 'add' ? 'It is a member of its cluster.' : 'It has left its cluster: stop its service.';
    };
    const running = this.#changes.get(key) ?? {
      progress,
      answer: this.#steer(name, work).finally(() => this.#changes.delete(key)),
    };
    this.#changes.set(key, running);
    const onTimeout = (): Answer => ({ isDone: false, code: 'E_BUSY', text: running.progress.text });
    return within({ timers, timeoutMs: PROGRESS_MS, work: running.answer, onTimeout });
  }

  /** Has this monitor probe all servers of the group at once. */
  probeNow(name: string): void {
    const group = this.#options.groups.get(name);
    for (const server of group?.snapshot().order ?? []) group?.feed({ kind: 'connectionLost', server });
  }

  #evaluate(config: GroupConfig): HostGroupDocument {
    const named = { group: config.name, engine: config.engine };
    const group = this.#options.groups.get(config.name);
    if (group === undefined) return { ...named, needs_drain: false, blocker: STARTING };
    const snapshot = group.snapshot();
    const local = localServers(snapshot).map(({ server }) => server);
    const isMaster = local.some((server) => server === snapshot.master);
    if (!config.isWatched) {
      const blocker =
        ledBlocker(snapshot, minServers(config, snapshot)) ?? (isMaster ? switchoverBlocker(group) : null);
      return { ...named, needs_drain: isMaster, blocker };
    }
    const { steering } = group;
    const [needed = null] = local.flatMap((server) => steering?.whyNeeded(server) ?? []);
    const unsteered =
      isMaster && steering === undefined
        ? 'its master is on this host: switch over with the native cluster tools'
        : null;
    const blocker = needed ?? unsteered ?? serversBlocker(snapshot, config.minWorking ?? 1);
    return { ...named, needs_drain: local.some((server) => steering?.leads(server) === true), blocker };
  }

  #steerLocal(name: string, verb: 'drain' | 'undrain'): Promise<Answer | null> {
    const group = this.#options.groups.get(name);
    const [local] = group === undefined ? [] : localServers(group.snapshot());
    const steering = group?.steering;
    if (local === undefined || steering === undefined) return Promise.resolve(null);
    return this.#steer(name, () => steering[verb](local.server));
  }

  async #steer(name: string, work: () => Promise<string>): Promise<Answer> {
    if (this.#busy.has(name))
      return { isDone: false, code: 'E_BUSY', text: `${name} has another operation in progress` };
    this.#busy.add(name);
    try {
      return { isDone: true, text: await work() };
    } catch (error) {
      if (error instanceof AppError && error.code === 'E_BUSY')
        return { isDone: false, code: error.code, text: error.message };
      return {
        isDone: false,
        code: 'E_ENGINE_OPERATION',
        text: `${name}: ${errorMessage(error)}`,
      };
    } finally {
      this.#busy.delete(name);
      this.probeNow(name);
    }
  }
}

const STARTING = 'the monitor is still starting';

/** Moves the local server from first to last in the order; otherwise it would be marked failed after its restart. */
function localLast(snapshot: GroupSnapshot): ServerId[] | null {
  const { order, master, servers } = snapshot;
  const local = localServers(snapshot).find(({ server }) => server === order[0])?.server;
  const isHealthy = (server: string): boolean => servers.some((each) => each.server === server && isServing(each));
  const rank = (server: string): number => (server === local ? 3 : server === master ? 0 : isHealthy(server) ? 1 : 2);
  return local === undefined ? null : order.toSorted((a, b) => rank(a) - rank(b));
}

function switchoverBlocker(group: ControlledGroup): string | null {
  const preview = group.preview(SWITCHOVER);
  const answer = preview.kind === 'answered' ? answerOf(preview.outcome) : null;
  return answer === null || answer.isDone ? null : answer.text;
}
