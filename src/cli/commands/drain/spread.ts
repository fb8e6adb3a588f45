// Evens out the masters of the led groups over the hosts, by switchovers.

import { doneDocumentSchema } from '../../../api/change.js';
import { placementDocumentSchema, type GroupPlacement } from '../../../api/placement.js';
import { compareAddresses } from '../../../platform/endpoint/address-order.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT, type ErrorCode } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { groupPath } from '../../client/requests.js';
import { withMonitor, type ChangeOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { abridged, mapInParallel, readParallel, type ParallelOptions } from './parallel.js';
import { mastersByHost, planRebalance, type Plan } from './spread-plan.js';

type SpreadOptions = ChangeOptions & ParallelOptions;

interface Move {
  readonly group: string;
  readonly to: string;
  readonly done: boolean;
  readonly text: string;
  readonly error: ErrorCode | null;
}

interface SpreadResult {
  readonly done: boolean;
  readonly text: string;
  readonly moves: readonly Move[];
}

/** `ts rebalance --masters`. */
export async function rebalanceMasters(io: Io, options: SpreadOptions): Promise<number> {
  readParallel(options);
  if (options.group !== undefined) {
    throw new AppError('E_USAGE', '--masters cannot be used with --group', {
      hint: 'It covers all groups. To move one master, use ts switchover.',
    });
  }
  const result = await withMonitor(io, { ...options, isBulk: true }, (client) => spreadMasters(io, client, options));
  return printSpread(io, options, result);
}

/** Returns the exit code. */
export function printSpread(io: Io, { json }: SpreadOptions, result: SpreadResult): number {
  io.stdout.write(json === true ? renderJson(result) : `${printable(result.text)}\n`);
  return result.moves.every(({ error }) => error === null) ? EXIT.ok : EXIT.failed;
}

/** Prints each switchover. A refused one leaves its master in place, and does not stop the others. */
export async function spreadMasters(io: Io, client: MonitorClient, options: SpreadOptions): Promise<SpreadResult> {
  const log = (line: string): void =>
    void (options.json === true ? io.stderr : io.stdout).write(`${printable(line)}\n`);
  const groups = await fetchPlacement(client);
  const plan = planRebalance(groups);
  if (options.dryRun === true) {
    const moves = [...plan].map(([group, to]) => ({
      group,
      to,
      done: false,
      text: `${group} would move to ${to}.`,
      error: null,
    }));
    for (const line of abridged(moves.map(({ text }) => text))) log(line);
    return { done: false, text: countsText(groups, plan, 'would be'), moves };
  }
  let finished = 0;
  const moves = await mapInParallel([...plan], readParallel(options), async ([group, to]) => {
    const move = await moveMaster(client, group, to);
    finished += 1;
    log(`[${finished}/${plan.size}] ${group}: ${move.text}${move.error === null ? '' : ` [${move.error}]`}`);
    return move;
  });
  const moved = new Map(moves.filter(({ done }) => done).map(({ group, to }) => [group, to]));
  const done = moved.size === plan.size;
  const advice = ` ${plan.size - moved.size} of ${plan.size} switchovers failed. To try again: ts rebalance --masters`;
  return { done, text: countsText(groups, moved, 'are') + (done ? '' : advice), moves };
}

export async function fetchPlacement(client: MonitorClient): Promise<readonly GroupPlacement[]> {
  return (await client.get('/api/v1/placement', placementDocumentSchema)).masters;
}

export function countsText(groups: readonly GroupPlacement[], moves: Plan, verb: 'are' | 'would be'): string {
  const counts = [...mastersByHost(groups, moves)]
    .toSorted(([a], [b]) => compareAddresses(joinAddress(a, 1), joinAddress(b, 1)))
    .map(([host, count]) => `${host} (${count})`);
  return counts.length === 0 ? 'No led group has a master.' : `The masters ${verb} on ${counts.join(', ')}.`;
}

async function moveMaster(client: MonitorClient, group: string, to: string): Promise<Move> {
  try {
    const change = { body: { to }, read: doneDocumentSchema };
    const { text } = await client.change('POST', `${groupPath(group)}/rebalance`, change);
    return { group, to, done: true, text, error: null };
  } catch (error) {
    // These would apply to every other group, too.
    if (!(error instanceof AppError) || ['E_UNAUTHORIZED', 'E_UNREACHABLE'].includes(error.code)) throw error;
    return { group, to, done: false, text: error.message, error: error.code };
  }
}
