// Collects the saved diverged writes from every monitor.

import { AppError } from '../../platform/errors.js';
import type { Manifest } from '../../host/lost-and-found/manifest.js';
import { inEachGroup, withAllMonitors } from './all-monitors.js';
import type { Io } from '../terminal/io.js';
import type { GroupOptions } from './session.js';
import { groupPath } from './requests.js';
import { lostDocumentSchema } from '../../api/lost.js';

export interface Divergences {
  /** Newest first. */
  readonly found: readonly { readonly monitor: string; readonly entry: Manifest }[];
  /** Monitors that did not respond, and may store more. */
  readonly unreachable: readonly { readonly monitor: string; readonly reason: string }[];
}

/** Queries every monitor, because each stores only the diverged writes of its own host. */
export async function findDivergences(io: Io, options: GroupOptions): Promise<Divergences> {
  const responses = await withAllMonitors(io, options, (client, groups) =>
    inEachGroup(groups, (group) => client.get(`${groupPath(group)}/lost`, lostDocumentSchema)),
  );
  const found = responses.flatMap(({ monitor, response }) =>
    response instanceof AppError ? [] : response.flatMap(({ lost }) => lost.map((entry) => ({ monitor, entry }))),
  );
  const unreachable = responses.flatMap(({ monitor, response }) =>
    response instanceof AppError ? [{ monitor, reason: response.message }] : [],
  );
  return { found: found.toSorted((a, b) => (a.entry.taken_at < b.entry.taken_at ? 1 : -1)), unreachable };
}

/** Throws E_NO_DIVERGED_WRITES, naming any monitors that did not respond. */
export async function findDivergence(io: Io, options: GroupOptions, id: string): Promise<Divergences['found'][number]> {
  const { found, unreachable } = await findDivergences(io, options);
  const one = found.find(({ entry }) => entry.id === id);
  if (one !== undefined) return one;
  throw new AppError('E_NO_DIVERGED_WRITES', `no reachable monitor has diverged writes with ID "${id}"`, {
    hint:
      unreachable.length === 0
        ? 'See ts lost list.'
        : `No response from ${unreachable.map(({ monitor }) => monitor).join(', ')}.`,
  });
}
