// Enumerates what can happen next in a small world: deliveries, disk writes, actions, crashes and the passing of time.

import { newPipeline, type CoreConfig, type MonitorId } from '../../../sentinel/index.js';
import { withRecord } from './facts.js';
import { cutOffFirstHost, endAction, endWriting, feed, isOpen, passTime, start } from './run-monitors.js';
import { copyWorld, type Envelope, type SmallMonitor, type SmallWorld } from './small-world.js';

/** The most time that passes in one transition. */
const QUIET_MS = 50;

export interface Transition {
  readonly label: string;
  /** Returns the resulting world without modifying the original. May throw a Violation. */
  readonly make: () => SmallWorld;
}

/** Everything that can happen next. If nothing is in flight, time passes until something is. */
export function transitionsOf(world: SmallWorld, configs: ReadonlyMap<MonitorId, CoreConfig>): readonly Transition[] {
  const transitions: Transition[] = [];
  const add = (label: string, change: (copy: SmallWorld) => void): void => {
    transitions.push({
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
  if (world.now <= world.left.faultsUntilMs) {
    for (const monitor of world.monitors.values()) addLifecycle({ world, monitor, configs }, add);
    if (world.left.cuts > 0) add('the first host is cut off', (copy) => cutOffFirstHost(spend(copy, 'cuts')));
  }
  if (world.now >= world.left.untilMs) return transitions;
  if (isQuiet(world)) add('time passes', passQuietTime);
  else if (world.left.delays > 0) add('time passes with work in flight', (copy) => passTime(spend(copy, 'delays')));
  return transitions;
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

interface Lifecycle {
  readonly world: SmallWorld;
  readonly monitor: SmallMonitor;
  readonly configs: ReadonlyMap<MonitorId, CoreConfig>;
}

function addDeliveries(world: SmallWorld, add: Add): void {
  for (const [link, [envelope]] of world.links) {
    if (envelope === undefined) continue;
    add(`${link} ${envelope.message.kind}`, (copy) => deliver(copy, takeFirst(copy, link)));
    if (world.left.losses > 0)
      add(`${link} loses ${envelope.message.kind}`, (copy) => takeFirst(spend(copy, 'losses'), link));
  }
}

function addProgress({ id, pipeline, action }: SmallMonitor, add: Add): void {
  if (pipeline.writing !== null) add(`${id} completes its disk write`, (copy) => endWriting(copy, monitorOf(copy, id)));
  if (action !== null)
    add(`${id} completes ${action.kind} ${action.server}`, (copy) => endAction(copy, monitorOf(copy, id)));
}

function addLifecycle({ world, monitor: { id, state, pipeline }, configs }: Lifecycle, add: Add): void {
  if (state === null) {
    const config = configs.get(id);
    if (config !== undefined) add(`${id} starts`, (copy) => start(copy, monitorOf(copy, id), config));
    return;
  }
  if (world.left.crashes === 0) return;
  add(`${id} dies`, (copy) => crash(spend(copy, 'crashes'), id, false));
  if (pipeline.writing !== null)
    add(`${id} dies after its write reaches the disk`, (copy) => crash(spend(copy, 'crashes'), id, true));
}

function deliver(world: SmallWorld, envelope: Envelope | undefined): void {
  const receiver = envelope === undefined ? undefined : world.monitors.get(envelope.to);
  if (envelope === undefined || receiver === undefined) return;
  feed(world, receiver, { kind: 'received', from: envelope.from, message: envelope.message });
}

function takeFirst(world: SmallWorld, link: string): Envelope | undefined {
  return world.links.get(link)?.shift();
}

/** Messages from the monitor stay in flight. Messages to it are lost, and its peers see their links close. */
function crash(world: SmallWorld, id: MonitorId, isWritten: boolean): void {
  const monitor = monitorOf(world, id);
  const { writing } = monitor.pipeline;
  if (isWritten && writing !== null) {
    monitor.disk = writing;
    world.facts = withRecord(world.facts, id, writing);
  }
  Object.assign(monitor, { state: null, pipeline: newPipeline(), probes: [], action: null });
  for (const other of world.monitors.values()) {
    if (other.id === id) continue;
    world.links.delete(`${other.id}>${id}`);
    if (isOpen(world, id, other.id)) feed(world, other, { kind: 'unlinked', peer: id, isClosed: true });
  }
}

function monitorOf(world: SmallWorld, id: MonitorId): SmallMonitor {
  const found = world.monitors.get(id);
  if (found === undefined) throw new RangeError(`no monitor ${id}`);
  return found;
}

function spend(world: SmallWorld, what: 'crashes' | 'losses' | 'cuts' | 'delays'): SmallWorld {
  world.left = { ...world.left, [what]: world.left[what] - 1 };
  return world;
}
