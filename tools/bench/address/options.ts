// The command line of the address benchmark.

import { parseArgs } from 'node:util';

export const ADDRESS_USAGE = `usage: npm run bench:address -- [--runs N] [--only FAULT]...     (requires root)

Measures how IPv4 and IPv6 virtual addresses move and are announced, and what an idle client sees of a switchover,
beside keepalived. Times are in ms: median (maximum). Exits with 1 if two hosts ever hold or claim the same address.

  --runs N      runs per fault (default: 10)
  --only FAULT  run only this fault, and skip standalone keepalived:
                server, monitor, both, hang, cut, one-way, crash, switchover;
                or haproxy, which kills one of a pair of HAProxy under Quorate and under keepalived
`;

export interface AddressOptions {
  readonly wantsHelp: boolean;
  readonly runs: number;
  readonly only: readonly string[];
}

export function readAddressOptions(argv: readonly string[]): AddressOptions {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      help: { type: 'boolean', short: 'h' },
      runs: { type: 'string', default: '10' },
      only: { type: 'string', multiple: true, default: [] },
    },
  });
  const runs = Number(values.runs);
  if (!Number.isInteger(runs) || runs < 1) throw new Error(`--runs must be a positive integer, not ${values.runs}`);
  return { wantsHelp: values.help === true, runs, only: values.only };
}
