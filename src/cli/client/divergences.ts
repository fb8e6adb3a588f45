// Collects the saved diverged writes from every monitor of a group.

import { AppError } from '../../platform/errors.js';
import type { Manifest } from '../../host/lost-and-found/manifest.js';
import { askEveryMonitor } from './every-monitor.js';
import type { Io } from '../terminal/io.js';
import type { GroupOptions } from './session.js';
import { groupPath } from './questions.js';
import { lostDocumentSchema } from '../../api/lost.js';

/** The lost histories that the monitors of a group have kept. */
export interface Divergences {
  /** Newest first. */
  readonly found: readonly { readonly monitor: string; readonly entry: Manifest }[];
  /** Monitors that did not answer, and why: they may have more. */
  readonly silent: readonly { readonly monitor: string; readonly reason: string }[];
}

/** Asks every monitor: a history is only on the host that kept it. */
export async function findDivergences(io: Io, options: GroupOptions): Promise<Divergences> {
  const said = await askEveryMonitor(io, options, (client, group) =>
    client.get(`${groupPath(group)}/lost`, lostDocumentSchema),
  );
  const found = said.flatMap(({ monitor, answer }) =>
    answer instanceof AppError ? [] : answer.lost.map((entry) => ({ monitor, entry })),
  );
  const silent = said.flatMap(({ monitor, answer }) =>
    answer instanceof AppError ? [{ monitor, reason: answer.message }] : [],
  );
  return { found: found.toSorted((a, b) => (a.entry.taken_at < b.entry.taken_at ? 1 : -1)), silent };
}

/** The history with that id. Throws AppError E_NO_DIVERGED_WRITES, which names the monitors that did not answer. */
export async function findDivergence(io: Io, options: GroupOptions, id: string): Promise<Divergences['found'][number]> {
  const { found, silent } = await findDivergences(io, options);
  const one = found.find(({ entry }) => entry.id === id);
  if (one !== undefined) return one;
  throw new AppError('E_NO_DIVERGED_WRITES', `no monitor that answers has a history "${id}"`, {
    hint:
      silent.length === 0
        ? 'See ts lost list.'
        : `No answer came from ${silent.map(({ monitor }) => monitor).join(', ')}.`,
  });
}
