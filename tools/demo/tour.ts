import { AppError, errorMessage } from '../../src/platform/errors.js';
import { pause, type Timers } from '../../src/platform/timers.js';
import type { Cluster } from '../local-hosts/cluster.js';
import {
  ACT_TIMEOUT_MS,
  ACTS,
  QUIET_MS,
  START_TIMEOUT_MS,
  masterHost,
  type Figures,
  type Tour,
  type TourAct,
  waitForWrites,
} from './tour-acts.js';
import type { TsCommand } from '../local-hosts/ts-command.js';
import type { DemoEngine } from './engines.js';

export interface TourParts {
  readonly cluster: Cluster;
  readonly engine: DemoEngine;
  readonly group: string;
  readonly ts: TsCommand;
  readonly timers: Timers;
  /** Told after each step. */
  readonly onStep: (step: TourStep) => void;
}

/** What one step of the tour showed. */
export interface TourStep {
  readonly name: string;
  readonly title: string;
  readonly tookMs: number;
  /** The table as `ts show server` prints it, and as it gives it with `--json`. */
  readonly table: string;
  readonly document: unknown;
  readonly figures: Figures;
}

/** Runs every step in order; fails with the step's name and reason when one fails or takes too long. */
export async function runTour(parts: TourParts): Promise<void> {
  const { cluster, engine, group, timers } = parts;
  const writer = engine.write({ addresses: cluster.hosts.map(({ address }) => address), group, timers });
  try {
    await cluster.settle(START_TIMEOUT_MS);
    const first = await masterHost({ ...parts, writer, hosts: cluster.hosts });
    const tour = { ...parts, writer, hosts: [first, ...cluster.hosts.filter((host) => host !== first)] };
    await waitForWrites(tour, 'any server', () => true);
    await pause(timers, QUIET_MS);
    for (const act of ACTS) parts.onStep(await limited(act, tour));
  } finally {
    writer.close();
  }
}

async function limited(act: TourAct, tour: Tour): Promise<TourStep> {
  const tooLong = new AppError('E_TIMEOUT', `it took longer than ${ACT_TIMEOUT_MS / 1000} s`);
  let cancel = () => {};
  const limit = new Promise<never>((_resolve, reject) => {
    cancel = tour.timers.after(ACT_TIMEOUT_MS, () => reject(tooLong));
  });
  try {
    return await Promise.race([perform(act, tour), limit]);
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new AppError('E_TIMEOUT', `step "${act.name}" failed: ${reason}`, { cause });
  } finally {
    cancel();
  }
}

async function perform({ name, title, run }: TourAct, tour: Tour): Promise<TourStep> {
  const startMs = tour.timers.nowMs();
  const figures = await run(tour);
  const tookMs = Math.round(tour.timers.nowMs() - startMs);
  // 1 is the exit code for a group that works, but not with all its servers.
  const table = await tour.ts.run(['show', 'server'], [0, 1]);
  const document: unknown = JSON.parse(await tour.ts.run(['show', 'server', '--json'], [0, 1]));
  return { name, title, tookMs, table, document, figures };
}
