// The command line of the soak test.

import { parseArgs } from 'node:util';

export interface SoakOptions {
  readonly engine: 'redis' | 'postgres';
  /** PostgreSQL only: use synchronous replication throughout. */
  readonly isSync: boolean;
  /** PostgreSQL only: take backups, and restore to random times at the end. */
  readonly hasRestores: boolean;
  readonly minutes: number;
  /** Determines the faults. Their effects also depend on the machine's timing. */
  readonly seed: number;
  readonly wantsHelp: boolean;
}

export const SOAK_USAGE = `usage: npm run soak [-- OPTIONS]     (requires root, for network namespaces)

Injects random faults into real servers while clients write on every host, and accounts for every write. Exits with 1
if two masters accepted writes, or if a write was lost that a master with a majority had acknowledged.

  --engine E    redis (default) or postgres; PostgreSQL replicates asynchronously for the first half, then synchronously
  --sync        with postgres: replicate synchronously throughout
  --restores    with postgres: archive and back up meanwhile, then restore to ten random times and compare the rows
  --minutes N   duration (default: 10, or 30 with postgres; maximum: 600)
  --seed N      reproduce the faults of an earlier run
`;

export function readSoakOptions(args: readonly string[], anySeed: number): SoakOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      engine: { type: 'string', default: 'redis' },
      sync: { type: 'boolean', default: false },
      restores: { type: 'boolean', default: false },
      minutes: { type: 'string' },
      seed: { type: 'string', default: String(anySeed) },
      help: { type: 'boolean', default: false },
    },
  });
  const minutes = Number(values.minutes ?? (values.engine === 'postgres' ? 30 : 10));
  if (!(minutes > 0 && minutes <= 600))
    throw new Error(`--minutes must be above 0 and at most 600, not ${values.minutes}`);
  const seed = Number(values.seed);
  if (!Number.isSafeInteger(seed) || seed < 0)
    throw new Error(`--seed must be a non-negative integer, not ${values.seed}`);
  const { engine } = values;
  if (engine !== 'redis' && engine !== 'postgres') throw new Error(`--engine must be redis or postgres, not ${engine}`);
  if (values.sync && engine !== 'postgres') throw new Error('--sync requires --engine postgres');
  if (values.restores && engine !== 'postgres') throw new Error('--restores requires --engine postgres');
  return { engine, isSync: values.sync, hasRestores: values.restores, minutes, seed, wantsHelp: values.help };
}
