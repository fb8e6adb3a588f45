// The virtual clock and its event queue. Every time in the simulator is in virtual milliseconds.

interface Entry {
  readonly atMs: number;
  readonly sequence: number;
  readonly run: () => void;
}

/** What a group needs of a scheduler, which it may share with others. */
export type Timeline = Readonly<Pick<Scheduler, 'now' | 'later' | 'runNext'>>;

/** The same timeline, which calls `onRun` before each callback that was scheduled through it. */
export function observedTimeline(shared: Timeline, onRun: () => void): Timeline {
  return {
    get now() {
      return shared.now;
    },
    later: (ms, run) =>
      shared.later(ms, () => {
        onRun();
        run();
      }),
    runNext: (untilMs) => shared.runNext(untilMs),
  };
}

/** Runs callbacks in order of time. Those with the same time run in the order in which they were scheduled. */
export class Scheduler {
  now = 0;
  /** A binary heap: no entry is earlier than its parent. */
  readonly #heap: Entry[] = [];
  #scheduled = 0;

  /** Schedules `run` for `ms` from now. */
  later(ms: number, run: () => void): void {
    this.#scheduled += 1;
    this.#siftUp({ atMs: this.now + Math.max(0, ms), sequence: this.#scheduled, run });
  }

  /** Runs the next entry that is due by `untilMs`. If there is none, sets the clock to `untilMs` and returns false. */
  runNext(untilMs: number): boolean {
    const next = this.#heap[0];
    if (next === undefined || next.atMs > untilMs) {
      this.now = untilMs;
      return false;
    }
    const last = this.#heap.pop();
    if (last !== undefined && last !== next) this.#siftDown(last);
    this.now = next.atMs;
    next.run();
    return true;
  }

  #siftUp(entry: Entry): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(entry);
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = heap[above];
      if (parent === undefined || isBefore(parent, entry)) break;
      heap[at] = parent;
      at = above;
    }
    heap[at] = entry;
  }

  /** Fills the vacant root of the heap with `entry`, and sifts it down. */
  #siftDown(entry: Entry): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      const left = heap[2 * at + 1];
      const right = heap[2 * at + 2];
      const isRight = left !== undefined && right !== undefined && isBefore(right, left);
      const below = isRight ? right : left;
      if (below === undefined || isBefore(entry, below)) break;
      heap[at] = below;
      at = 2 * at + (isRight ? 2 : 1);
    }
    heap[at] = entry;
  }
}

function isBefore(a: Entry, b: Entry): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}
