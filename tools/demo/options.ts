// The demo's command line.

import { parseArgs } from 'node:util';
import { join } from 'node:path';
import { isIP } from 'node:net';
import { AppError, errorMessage } from '../../src/platform/errors.js';

export interface DemoOptions {
  readonly wantsHelp: boolean;
  readonly isTour: boolean;
  readonly isJson: boolean;
  readonly engine: 'redis' | 'postgres';
  readonly dir: string;
  readonly addresses: readonly string[];
  readonly downAfterMs: number;
}

export const DEMO_USAGE = `usage: npm run demo [-- OPTIONS]

Runs a cluster of three servers and three monitors on this machine, so that you can watch Quorate handle failures.
Ctrl-C stops all processes and removes their files.

  --engine NAME  redis (default) or postgres
  --tour         run a failover, a rejoin and a switchover, then exit
  --json         with --tour: print the results as one JSON document
  --hosts A,B,C  loopback addresses to use (default: 127.0.0.5,127.0.0.6,127.0.0.7);
                 each needs ports 26379, 8379, and 6379 (Redis) or 5432 (PostgreSQL)
  --dir DIR      working directory (default: quorate-demo in the system's temporary directory)
  --help         show this help
`;

const DEFAULT_ADDRESSES = '127.0.0.5,127.0.0.6,127.0.0.7';

/** Throws `E_USAGE` on invalid arguments. */
export function readDemoOptions({ args, tempDir }: { args: readonly string[]; tempDir: string }): DemoOptions {
  const { tour = false, json = false, help = false, engine = 'redis', dir, hosts = DEFAULT_ADDRESSES } = parsed(args);
  if (json && !tour) throw usageError('--json requires --tour');
  if (engine !== 'redis' && engine !== 'postgres')
    throw usageError(`--engine must be redis or postgres, not "${engine}"`);
  return {
    engine,
    wantsHelp: help,
    isTour: tour,
    isJson: json,
    dir: dir ?? join(tempDir, 'quorate-demo'),
    addresses: readAddresses(hosts),
    downAfterMs: 1000,
  };
}

function parsed(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      options: {
        tour: { type: 'boolean' },
        json: { type: 'boolean' },
        help: { type: 'boolean', short: 'h' },
        engine: { type: 'string' },
        dir: { type: 'string' },
        hosts: { type: 'string' },
      },
    }).values;
  } catch (cause) {
    throw usageError(errorMessage(cause));
  }
}

function readAddresses(text: string): readonly string[] {
  const addresses = text.split(',');
  const hasDuplicates = new Set(addresses).size !== addresses.length;
  const areLocal = addresses.every((address) => isIP(address) === 4 && address.startsWith('127.'));
  if (addresses.length === 3 && areLocal && !hasDuplicates) return addresses;
  throw usageError(`--hosts must be three different addresses in 127.0.0.0/8, not "${text}"`);
}

function usageError(message: string): AppError {
  return new AppError('E_USAGE', message, { hint: 'For the options, run: npm run demo -- --help' });
}
