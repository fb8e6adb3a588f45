import { hostOf, newPipeline, type CoreConfig, type MonitorId } from '../../../sentinel/index.js';
import { withRecord } from './facts.js';
import { endAction, endWriting, feed, isOpen, passTime, start } from './run-monitors.js';
import { copyWorld, type Envelope, type FaultBudget, type SmallMonitor, type SmallWorld } from './small-world.js';

/** The most time that passes in one transition. */
const QUIET_MS = 50;

export interface Move {
  readonly label: string;
  /** Returns the resulting world without modifying the original. May throw a Violation. */
  readonly make: () => SmallWorld;
}

/** Everything that can happen next. If nothing is in flight, time passes until something is. */
export function movesOf(world: SmallWorld, configs: ReadonlyMap<MonitorId, CoreConfig>): readonly Move[] {
  const moves: Move[] = [];
  const add = (label: string, change: (copy: SmallWorld) => void): void => {
    moves.push({
      label,
      make: () => {
        const copy = copyWorld(world);
        change(copy);
        return copy;
      },
    });
  };
  addDeliveries(world, add);
  for (const monitor of world.monitors.values()) addProgress(monitor, add);
  for (const monitor of world.monitors.values()) addLives({ world, monitor, configs }, add);
  if (world.now >= world.left.untilMs) return moves;
  if (isQuiet(world)) add('time passes', passQuietTime);
  else if (world.left.delays > 0) add('time passes meanwhile', (copy) => passTime(spend(copy, 'delays')));
  return moves;
}

/** An idle period is one transition. Its length is limited, because crashes happen only between transitions. */
function passQuietTime(world: SmallWorld): void {
  const endMs = Math.min(world.left.untilMs, world.now + QUIET_MS);
  do passTime(world);
  while (isQuiet(world) && world.now < endMs);
}

function isQuiet({ links, monitors }: SmallWorld): boolean {
  for (const envelopes of links.values()) if (envelopes.length > 0) return false;
  for (const { pipeline, action } of monitors.values()) if (pipeline.writing !== null || action !== null) return false;
  return true;
}

type Add = (label: string, change: (copy: SmallWorld) => void) => void;

interface Life {
  readonly world: SmallWorld;
  readonly monitor: SmallMonitor;
  readonly configs: ReadonlyMap<MonitorId, CoreConfig>;
}

function addDeliveries(world: SmallWorld, add: Add): void {
  for (const [way, [envelope]] of world.links) {
    if (envelope === undefined) continue;
    add(`${way} ${envelope.message.kind}`, (copy) => deliver(copy, takeFirst(copy, way)));
    if (world.left.losses > 0)
      add(`${way} loses ${envelope.message.kind}`, (copy) => takeFirst(spend(copy, 'losses'), way));
  }
}

function addProgress({ id, pipeline, action }: SmallMonitor, add: Add): void {
  if (pipeline.writing !== null) add(`${id} has it on disk`, (copy) => endWriting(copy, same(copy, id)));
  if (action !== null) add(`${id} ends ${action.kind} ${action.server}`, (copy) => endAction(copy, same(copy, id)));
}

function addLives({ world, monitor: { id, state, pipeline }, configs }: Life, add: Add): void {
  if (state === null) {
    const config = configs.get(id);
    if (config !== undefined) add(`${id} starts`, (copy) => start(copy, same(copy, id), config));
    return;
  }
  if (world.left.crashes === 0) return;
  add(`${id} dies`, (copy) => crash(spend(copy, 'crashes'), id, false));
  if (pipeline.writing !== null)
    add(`${id} dies, its disk does not`, (copy) => crash(spend(copy, 'crashes'), id, true));
}

function deliver(world: SmallWorld, envelope: Envelope | undefined): void {
  const receiver = envelope === undefined ? undefined : world.monitors.get(envelope.to);
  if (envelope === undefined || receiver === undefined) return;
  feed(world, receiver, { kind: 'received', from: envelope.from, message: envelope.message });
}

function takeFirst(world: SmallWorld, way: string): Envelope | undefined {
  return world.links.get(way)?.shift();
}

/** Messages from the monitor stay in flight. Messages to it are lost, and its peers see their links close. */
function crash(world: SmallWorld, id: MonitorId, isWritten: boolean): void {
  const monitor = same(world, id);
  const { writing } = monitor.pipeline;
  if (isWritten && writing !== null) {
    monitor.disk = writing;
    world.facts = withRecord(world.facts, id, writing);
  }
  world.unfenceable = new Set([...world.unfenceable, hostOf(id)]);
  Object.assign(monitor, { state: null, pipeline: newPipeline(), probes: [], action: null });
  for (const other of world.monitors.values()) {
    if (other.id === id) continue;
    world.links.delete(`${other.id}>${id}`);
    if (isOpen(world, id, other.id)) feed(world, other, { kind: 'unlinked', peer: id, isClosed: true });
  }
}

function same(world: SmallWorld, id: MonitorId): SmallMonitor {
  const found = world.monitors.get(id);
  if (found === undefined) throw new RangeError(`no monitor ${id}`);
  return found;
}

function spend(world: SmallWorld, what: Exclude<keyof FaultBudget, 'untilMs'>): SmallWorld {
  world.left = { ...world.left, [what]: world.left[what] - 1 };
  return world;
}
