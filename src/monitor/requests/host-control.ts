import { dirname, join } from 'node:path';
import type { Change, GroupSnapshot, Input, Preview, PreviewedChange, ServerId } from '../../../sentinel/index.js';
import {
  ledObstacle,
  localServers,
  serversObstacle,
  type HostDocument,
  type HostGroupDocument,
} from '../../api/host.js';
import type { DrainClaim, HostControl } from '../../api/supervisor.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import type { Steering } from '../../engines/contract/engine.js';
import { engineOf } from '../../engines/registry.js';
import { errorMessage } from '../../platform/errors.js';
import { answerOf, type Answer } from '../../texts/refusals.js';
import { isServing } from '../../api/group-status.js';
import { DrainRecord } from './drain-record.js';

/** What is needed of a group that runs. */
export interface ControlledGroup {
  /** Absent where the monitors lead the group, or the cluster cannot be steered. */
  readonly steering?: Steering | undefined;
  feed(input: Input): void;
  snapshot(): GroupSnapshot;
  preview(change: PreviewedChange): Preview;
}

export interface HostSteeringOptions {
  readonly config: MonitorConfig;
  readonly groups: ReadonlyMap<string, ControlledGroup>;
  /** Gives a request to the core. */
  readonly askCore: (group: string, change: Change) => Promise<Answer>;
}

const MOVE = { kind: 'failover', acceptLossBytes: 0 } as const;

/** Carries out what operators ask for: by the core where the monitors lead, and by the cluster's own means elsewhere. */
export class HostSteering implements HostControl {
  readonly #options: HostSteeringOptions;
  readonly #record: DrainRecord;
  readonly #busy = new Set<string>();

  constructor(options: HostSteeringOptions) {
    this.#options = options;
    this.#record = new DrainRecord(join(dirname(options.config.stateFile), 'drained'));
  }

  /** For groups that have just been started. */
  tellGroups(): void {
    const isDrained = this.#record.drain !== null;
    for (const group of this.#options.groups.values()) group.feed({ kind: 'drained', isDrained });
  }

  request(name: string, change: Change): Promise<Answer> {
    const { stepDown, setOrder } = this.#options.groups.get(name)?.steering ?? {};
    if (change.kind === 'failover' && stepDown !== undefined) return this.#steer(name, stepDown);
    if (change.kind === 'order' && setOrder !== undefined) return this.#steer(name, () => setOrder(change.order));
    return this.#options.askCore(name, change);
  }

  check(): HostDocument {
    const { config } = this.#options;
    const groups = config.groups.map((group) => this.#judge(group));
    const is_safe = groups.every(({ leads, obstacle }) => !leads && obstacle === null);
    const { drain } = this.#record;
    return { monitor: config.monitor, is_drained: drain !== null, drain, is_safe, groups };
  }

  async mark(isDrained: boolean, claim: DrainClaim): Promise<void> {
    await (isDrained ? this.#record.begin(claim) : this.#record.end(claim));
    this.tellGroups();
  }

  async drain(name: string, claim: DrainClaim): Promise<Answer> {
    this.#record.requireOwner(claim);
    const { leads = false, obstacle = null } = this.check().groups.find(({ group }) => group === name) ?? {};
    if (obstacle !== null) return { isDone: false, code: 'E_UNSAFE', text: obstacle };
    const group = this.#options.groups.get(name);
    // A member that leads nothing now could be elected at any moment.
    if (group?.steering !== undefined) return this.#steerOwn(name, 'drain');
    const isManual = this.#options.config.groups.some((each) => each.name === name && each.rejoin === 'manual');
    const snapshot = isManual ? group?.snapshot() : undefined;
    const order = snapshot === undefined ? null : ownLast(snapshot);
    if (snapshot === undefined || order === null) {
      return leads ? this.#options.askCore(name, MOVE) : { isDone: true, text: NOTHING };
    }
    await this.#record.noteReorder({ group: name, before: [...snapshot.order], during: order });
    return this.#options.askCore(name, { kind: 'order', order });
  }

  async undrain(name: string, claim: DrainClaim): Promise<Answer> {
    this.#record.requireOwner(claim);
    const reorder = this.#record.reorderOf(name);
    if (reorder === null) return this.#steerOwn(name, 'undrain');
    const order = this.#options.groups.get(name)?.snapshot().order;
    if (order === undefined) return { isDone: false, code: 'E_BUSY', text: STARTING };
    // An order that an operator has set since then stays.
    if (order.join() !== reorder.during.join()) return { isDone: true, text: NOTHING };
    return this.#options.askCore(name, { kind: 'order', order: reorder.before });
  }

  rebalance(name: string): Promise<Answer> {
    const rebalance = this.#options.groups.get(name)?.steering?.rebalance;
    if (rebalance !== undefined) return this.#steer(name, rebalance);
    return Promise.resolve({
      isDone: false,
      code: 'E_NOT_STEERED',
      text: `${name} has no leaders that could be spread`,
    });
  }

  #judge(config: GroupConfig): HostGroupDocument {
    const named = { group: config.name, engine: config.engine };
    const group = this.#options.groups.get(config.name);
    if (group === undefined) return { ...named, leads: false, obstacle: STARTING };
    const snapshot = group.snapshot();
    const own = localServers(snapshot).map(({ server }) => server);
    const isMaster = own.some((server) => server === snapshot.master);
    if (!config.isWatched) {
      const obstacle = ledObstacle(snapshot, minServers(config, snapshot)) ?? (isMaster ? whyNoMove(group) : null);
      return { ...named, leads: isMaster, obstacle };
    }
    const { steering } = group;
    const [needed = null] = own.flatMap((server) => steering?.whyNeeded(server) ?? []);
    const unsteered =
      isMaster && steering === undefined ? 'its master is on this host: move it with the tool of the cluster' : null;
    const obstacle = needed ?? unsteered ?? serversObstacle(snapshot, config.minWorking ?? 1);
    return { ...named, leads: own.some((server) => steering?.leads(server) === true), obstacle };
  }

  #steerOwn(name: string, verb: 'drain' | 'undrain'): Promise<Answer> {
    const group = this.#options.groups.get(name);
    const [own] = group === undefined ? [] : localServers(group.snapshot());
    const steering = group?.steering;
    if (own === undefined || steering === undefined) return Promise.resolve({ isDone: true, text: NOTHING });
    return this.#steer(name, () => steering[verb](own.server));
  }

  async #steer(name: string, work: () => Promise<string>): Promise<Answer> {
    if (this.#busy.has(name)) return { isDone: false, code: 'E_BUSY', text: `${name} is being steered already` };
    this.#busy.add(name);
    try {
      return { isDone: true, text: await work() };
    } catch (error) {
      return {
        isDone: false,
        code: 'E_NOT_STEERED',
        text: `${name}: ${errorMessage(error)}`,
      };
    } finally {
      this.#busy.delete(name);
      // This makes the monitor probe all servers at once.
      const group = this.#options.groups.get(name);
      for (const server of group?.snapshot().order ?? []) group?.feed({ kind: 'connectionLost', server });
    }
  }
}

const NOTHING = 'Nothing to do.';
const STARTING = 'the monitor is still starting';

/** The master, and the replicas without which it refuses writes. */
function minServers(
  { engine, minHealthyReplicas, acknowledgements = 0 }: GroupConfig,
  { servers }: GroupSnapshot,
): number {
  const kind = engineOf(engine);
  if (kind.elects === 'servers' || !kind.hasData) return 1;
  return (
    1 + Math.max(acknowledgements, minHealthyReplicas ?? (servers.length > 2 ? Math.floor(servers.length / 2) : 0))
  );
}

/** As the first of the order it would count as failed after its restart. */
function ownLast(snapshot: GroupSnapshot): ServerId[] | null {
  const { order, master, servers } = snapshot;
  const own = localServers(snapshot).find(({ server }) => server === order[0])?.server;
  const isWell = (server: string): boolean => servers.some((each) => each.server === server && isServing(each));
  const rank = (server: string): number => (server === own ? 3 : server === master ? 0 : isWell(server) ? 1 : 2);
  return own === undefined ? null : order.toSorted((a, b) => rank(a) - rank(b));
}

function whyNoMove(group: ControlledGroup): string | null {
  const preview = group.preview(MOVE);
  const answer = preview.kind === 'answered' ? answerOf(preview.outcome) : null;
  return answer === null || answer.isDone ? null : answer.text;
}
