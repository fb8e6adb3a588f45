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
/** Per server; covers several minutes of writes. */
const MAX_STEPS = 600;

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
    if (isSame && now - last.fromMs < STEP_MS) {
      last.position = position;
      last.toMs = now;
      return;
    }
    steps.push({ fromMs: now, toMs: now, position });
    if (steps.length > MAX_STEPS) steps.shift();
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
