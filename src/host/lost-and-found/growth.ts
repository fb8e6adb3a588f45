// Records how server positions advance over time, to estimate the extent of diverged writes. A server knows neither
// when it wrote nor what its position was before a restart.

import { forkOf, type Position, type ServerId } from '../../../sentinel/index.js';

/** How far a server advanced past a fork, as observed by probes. */
export interface PastFork {
  readonly bytes: number;
  /** Time from the first byte after the fork to the last, accurate to about a second. */
  readonly seconds: number;
}

/** Probes within this interval are merged into one step. */
const STEP_MS = 500;
/** Per server. The age bounds the memory of a monitor with many groups, whose probes are far apart. */
const KEPT = { steps: 600, ms: 600_000 };

/** These stay however old they are: a server may return long after it diverged. */
const MIN_STEPS = 60;

/** One array for each field of a step, oldest first. An object for each step would take four times the memory. */
interface Steps {
  /** Time of the first probe in each step. `toMs` is the time of the last one. */
  readonly fromMs: number[];
  readonly toMs: number[];
  readonly offsets: number[];
  /** Consecutive steps share one object. */
  readonly histories: Omit<Position, 'offset'>[];
}

/** Steps survive a restart of the server. */
export class Growth {
  readonly #known = new Map<ServerId, Steps>();
  readonly #nowUnixMs: () => number;

  constructor(nowUnixMs: () => number) {
    this.#nowUnixMs = nowUnixMs;
  }

  note(server: ServerId, position: Position): void {
    const { fromMs, toMs, offsets, histories } = this.#stepsOf(server);
    const last = histories.at(-1);
    const isSame = last?.lineage === position.lineage;
    if (isSame && (offsets.at(-1) ?? 0) >= position.offset) return;
    const now = this.#nowUnixMs();
    if (!isSame || now - (fromMs.at(-1) ?? now) >= STEP_MS) fromMs.push(now);
    const index = fromMs.length - 1;
    toMs[index] = now;
    offsets[index] = position.offset;
    histories[index] = isSame && last.ancestors.length >= position.ancestors.length ? last : position;
    if (index >= KEPT.steps || (index >= MIN_STEPS && now - (toMs[0] ?? now) > KEPT.ms))
      for (const field of [fromMs, toMs, offsets, histories]) field.shift();
  }

  /** Null if no probe saw the server grow past its fork from `reference`. */
  pastFork(server: ServerId, reference: Position): PastFork | null {
    const { fromMs, toMs, offsets, histories } = this.#stepsOf(server);
    const behind = histories.flatMap((history, index) => {
      const fork = forkOf(reference, { ...history, offset: offsets[index] ?? 0 });
      return fork !== null && fork.bytes > 0 ? [{ index, ...fork }] : [];
    });
    const last = behind.at(-1);
    // The server may have passed other forks before.
    const first = behind.find(({ lineage }) => lineage === last?.lineage);
    if (first === undefined || last === undefined) return null;
    const ms = (toMs[last.index] ?? 0) - (fromMs[first.index] ?? 0);
    return { bytes: last.bytes, seconds: Math.max(0, Math.round(ms / 1000)) };
  }

  #stepsOf(server: ServerId): Steps {
    const steps = this.#known.get(server) ?? { fromMs: [], toMs: [], offsets: [], histories: [] };
    this.#known.set(server, steps);
    return steps;
  }
}
