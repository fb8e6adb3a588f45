// Changes many groups, a bounded number at a time, and keeps the output about them readable.

import { AppError } from '../../../platform/errors.js';
import { BULK_CONNECTIONS } from '../../client/monitor-client.js';

export interface ParallelOptions {
  readonly parallel?: string | undefined;
}

const DEFAULT_PARALLEL = 16;

/** Throws E_USAGE. */
export function readParallel({ parallel = String(DEFAULT_PARALLEL) }: ParallelOptions): number {
  if (/^[1-9]\d*$/.test(parallel) && Number(parallel) <= BULK_CONNECTIONS) return Number(parallel);
  throw new AppError('E_USAGE', `--parallel must be a whole number from 1 to ${BULK_CONNECTIONS}, not "${parallel}"`, {
    hint: `The default is ${DEFAULT_PARALLEL}.`,
  });
}

/**
 * Starts the items in order, and returns their results in that order. After a failure it starts no more, waits for those
 * in progress, and rejects with the first error: a rollback never overlaps with a change.
 */
export async function mapInParallel<Item, Result>(
  items: readonly Item[],
  limit: number,
  work: (item: Item, index: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const errors: unknown[] = [];
  const remaining = items.entries();
  const workers = Array.from({ length: limit }, async () => {
    for (const [index, item] of remaining) {
      if (errors.length > 0) return;
      try {
        results[index] = await work(item, index);
      } catch (error) {
        errors.push(error);
      }
    }
  });
  await Promise.all(workers);
  if (errors.length > 0) throw errors[0];
  return results;
}

/** Beyond this many groups, lists are abridged. */
export const MAX_LISTED = 20;

/** Takes one line for each group. */
export function abridged(lines: readonly string[]): readonly string[] {
  if (lines.length <= MAX_LISTED) return lines;
  const shown = lines.slice(0, MAX_LISTED - 1);
  return [...shown, `... and ${lines.length - shown.length} more groups.`];
}
