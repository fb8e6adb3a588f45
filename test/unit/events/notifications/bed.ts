import type { MonitorId } from '../../../../sentinel/index.js';
import type { EventDocument } from '../../../../src/api/event.js';
import { EventHistory } from '../../../../src/events/history/event-history.js';
import type { Entry } from '../../../../src/events/history/event-list.js';
import type { Channel } from '../../../../src/events/notifications/channels/channel.js';
import { createNotifier, type Notifier } from '../../../../src/events/notifications/notifier.js';
import type { AllDone } from '../../../../src/events/notifications/progress-file.js';
import { entry } from '../history/entries.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { M } from '../../../kit/worlds/lab.js';

/** A delivered notification: the sending host and the event. */
export interface Arrival {
  readonly by: number;
  readonly id: string;
}

interface Monitor {
  readonly history: EventHistory;
  readonly notifier: Notifier;
}

/** Three monitors that send to one receiver, on a clock that the test controls. */
export function createSenderBed(changes: Partial<Channel> = {}) {
  const timers = createManualTimers();
  const monitors = new Map<number, Monitor>();
  /** What is on each host's disk. */
  const disks = new Map<number, { entries: readonly Entry[]; done: AllDone }>();
  /** Hosts that cannot reach the receiver. */
  const cutOff = new Set<number>();
  /** Hosts that never get the receiver's response. */
  const unanswered = new Set<number>();
  const arrived: Arrival[] = [];
  const logged: object[] = [];
  const log = { warn: (fields: object, text: string) => void logged.push({ ...fields, text }) };

  /** Messages take a millisecond. Those to a monitor that has exited are lost. */
  const send =
    (topic: 'history' | 'notifier', from: number) => (to: MonitorId | 'all', group: string, body: object) => {
      for (const n of monitors.keys()) {
        if (n === from || (to !== 'all' && to !== M(n))) continue;
        const received: unknown = JSON.parse(JSON.stringify(body));
        timers.after(1, () => monitors.get(n)?.[topic].receive(M(from), group, received));
      }
    };
  const channelOf = (n: number): Channel => ({
    name: 'test',
    isLocal: false,
    collectMs: 0,
    maxBatchSize: 1,
    wants: () => true,
    send: async (events) => {
      if (cutOff.has(n)) throw new Error('no route');
      for (const { id } of events) arrived.push({ by: n, id });
      if (unanswered.has(n)) await new Promise(() => undefined);
    },
    ...changes,
  });
  const greet = (n: number, peer: number): void => {
    of(n).history.greet(M(peer));
    of(n).notifier.greet(M(peer));
  };
  const start = (n: number, { hasChannel = true } = {}): void => {
    const disk = disks.get(n) ?? { entries: [], done: {} };
    const write = (changed: Partial<typeof disk>): void => {
      if (monitors.has(n)) disks.set(n, { ...disk, ...disks.get(n), ...changed });
    };
    const common = { self: M(n), monitor: M(n), groups: ['g'], timers, nowUnixMs: () => timers.nowMs(), log };
    const history = new EventHistory({
      ...common,
      file: {
        entries: disk.entries,
        append: (_added, all) => write({ entries: [...all()] }),
        close: async () => undefined,
      },
      send: send('history', n),
    });
    const notifier = createNotifier({
      ...common,
      channels: hasChannel ? [channelOf(n)] : [],
      history,
      file: { done: disk.done, save: (done) => write({ done: done() }), close: async () => undefined },
      isLive: (_group, monitor) => [...monitors.keys()].some((other) => M(other) === monitor),
      send: send('notifier', n),
    });
    monitors.set(n, { history, notifier });
    for (const other of monitors.keys()) {
      if (other === n) continue;
      greet(n, other);
      greet(other, n);
    }
  };
  const of = (n: number): Monitor => {
    const monitor = monitors.get(n);
    if (monitor === undefined) throw new TypeError(`there is no monitor on host ${n}`);
    return monitor;
  };
  /** Advances the clock and runs everything that becomes due. */
  const pass = async (ms: number): Promise<void> => {
    const endMs = timers.nowMs() + ms;
    while (timers.nowMs() < endMs) {
      timers.advance(Math.min(...timers.waiting(), endMs - timers.nowMs()));
      await new Promise(setImmediate);
    }
  };
  const stop = (n: number): void => {
    const { history, notifier } = of(n);
    void notifier.close();
    void history.close();
    monitors.delete(n);
  };
  let count = 0;
  return {
    arrived,
    logged,
    cutOff,
    unanswered,
    start,
    pass,
    stop,
    /** Simulates a power failure: nothing more is written. */
    kill: (n: number) => {
      const { notifier } = of(n);
      monitors.delete(n);
      void notifier.close();
    },
    stateOn: (n: number) => of(n).notifier.states('g')[0],
    notesOn: (n: number) => of(n).notifier.notes('g'),
    /** Reports an event on host `n` and returns its ID. */
    happen: (n: number, fields: Partial<EventDocument> = {}): string => {
      count += 1;
      const { event } = entry(n, count, fields);
      of(n).history.add(event);
      return event.id;
    },
  };
}
