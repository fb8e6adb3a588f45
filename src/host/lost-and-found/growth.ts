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

interface Step {
  /** Time of the first probe in this step. `toMs` is the time of the last one. */
  readonly fromMs: number;
  position: Position;
  toMs: number;
}

/** Steps survive a restart of the server. */
export class Growth {
  readonly #known = new Map<ServerId, Step[]>();
  readonly #nowUnixMs: () => number;

  constructor(nowUnixMs: () => number) {
    this.#nowUnixMs = nowUnixMs;
  }

  note(server: ServerId, position: Position): void {
    const steps = this.#known.get(server) ?? [];
    this.#known.set(server, steps);
    const last = steps.at(-1);
    const isSame = last?.position.lineage === position.lineage;
    if (isSame && last.position.offset >= position.offset) return;
    const now = this.#nowUnixMs();
    // The strings of a position may be slices of a whole reply, and would keep it in memory.
    const isContinued = isSame && last.position.ancestors.length >= position.ancestors.length;
    const kept = isContinued ? { ...last.position, offset: position.offset } : position;
    if (isSame && now - last.fromMs < STEP_MS) {
      last.position = kept;
      last.toMs = now;
      return;
    }
    steps.push({ fromMs: now, toMs: now, position: kept });
    if (steps.length > KEPT.steps || (steps.length > MIN_STEPS && now - (steps[0]?.toMs ?? now) > KEPT.ms))
      steps.shift();
  }

  /** Null if no probe saw the server grow past its fork from `reference`. */
  pastFork(server: ServerId, reference: Position): PastFork | null {
    const behind = (this.#known.get(server) ?? []).flatMap((step) => {
      const fork = forkOf(reference, step.position);
      return fork !== null && fork.bytes > 0 ? [{ step, ...fork }] : [];
    });
    const last = behind.at(-1);
    // The server may have passed other forks before.
    const first = behind.find(({ lineage }) => lineage === last?.lineage);
    if (first === undefined || last === undefined) return null;
    return { bytes: last.bytes, seconds: Math.max(0, Math.round((last.step.toMs - first.step.fromMs) / 1000)) };
  }
}
