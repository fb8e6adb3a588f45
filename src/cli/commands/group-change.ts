// Runs changes that the monitors cannot preview. A dry run checks what the group document allows, and describes the
// request that would be sent.

import { isWatched, type GroupDocument } from '../../api/group.js';
import { AppError, EXIT, type ErrorCode } from '../../platform/errors.js';
import { printable, printableLines } from '../../platform/values/printable.js';
import { withGroup } from '../../texts/advice.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { fetchGroup, fetchGroups, resolveGroup } from '../client/requests.js';
import { withMonitor, type ChangeOptions } from '../client/session.js';
import { exitCodeOfError } from '../terminal/exit-code.js';
import type { Io } from '../terminal/io.js';
import { renderDone, renderJson } from '../terminal/json-output.js';

export interface GroupChange {
  /** Completes "Would request to ...". Throws an AppError if the request would be refused. */
  readonly describe: (group: GroupDocument) => string;
  /** For a dry run: lets the monitor refuse what the group document does not show. */
  readonly rehearse?: (client: MonitorClient, group: string) => Promise<unknown>;
  /** Returns the monitor's description of the result. */
  readonly send: (client: MonitorClient, group: string) => Promise<string>;
}

export async function changeGroup(io: Io, options: ChangeOptions, change: GroupChange): Promise<number> {
  io.stdout.write(renderDone(await applyChange(io, options, change), options));
  return EXIT.ok;
}

/** A change for every group, or for the selected one. */
export interface ClusterChange {
  /** The change for this group, or the reason for skipping it. `isOnly`: no other group is changed. */
  readonly changeOf: (group: GroupDocument, isOnly: boolean) => GroupChange | string;
  /** Throws an AppError to refuse the change before any of several groups is touched. */
  readonly check?: (groups: readonly GroupDocument[]) => void | Promise<void>;
  /** The last step, if no group was selected and none has refused. Returns a description of the result. */
  readonly finish?: (client: MonitorClient) => Promise<string>;
}

export function changeLedGroups(io: Io, options: ChangeOptions, change: GroupChange): Promise<number> {
  if (options.group !== undefined) return changeGroup(io, options, change);
  const changeOf: ClusterChange['changeOf'] = (group, isOnly) =>
    isWatched(group) && !isOnly ? 'Skipped, because Quorate only watches it.' : change;
  return changeCluster(io, options, { changeOf });
}

/** A refusal in one group does not stop the others, and the worst determines the exit code. */
export async function changeCluster(io: Io, options: ChangeOptions, change: ClusterChange): Promise<number> {
  const all = await withMonitor(io, options, (client) => fetchGroups(client, options.group));
  const { finish } = options.group === undefined && options.dryRun !== true ? change : {};
  const [only, second] = all;
  if (only !== undefined && second === undefined) {
    const own = change.changeOf(only, true);
    const text = typeof own === 'string' ? own : await applyChange(io, { ...options, group: only.group }, own);
    const last = finish === undefined ? null : await withMonitor(io, options, finish);
    // The members of a single led group are those of the cluster.
    const isImplied = !isWatched(only) && typeof own !== 'string';
    io.stdout.write(renderDone(last !== null && !isImplied ? `${text}\n${last}` : text, options));
    return EXIT.ok;
  }
  await change.check?.(all);
  const groups: GroupResult[] = [];
  for (const document of all) {
    const result = await tryChange(io, options, change.changeOf(document, false), document.group);
    groups.push(result);
    if (result.error !== null) io.stderr.write(`${lineOf(result)}\n`);
    else if (options.json !== true) io.stdout.write(`${lineOf(result)}\n`);
  }
  const exitCodes = groups.flatMap(({ error }) => (error === null ? [] : exitCodeOfError(error)));
  const fallback = groups.length === 0 ? ['There are no groups.'] : [];
  const last = finish === undefined || exitCodes.length > 0 ? fallback : [await withMonitor(io, options, finish)];
  const done = options.dryRun !== true && exitCodes.length === 0;
  if (options.json === true)
    io.stdout.write(renderJson({ done, text: [...groups.map(lineOf), ...last].join('\n'), groups }));
  else for (const line of last) io.stdout.write(`${printable(line)}\n`);
  return Math.max(EXIT.ok, ...exitCodes);
}

interface GroupResult {
  readonly group: string;
  readonly done: boolean;
  readonly text: string;
  readonly error: ErrorCode | null;
}

async function tryChange(
  io: Io,
  options: ChangeOptions,
  change: GroupChange | string,
  group: string,
): Promise<GroupResult> {
  if (typeof change === 'string') return { group, done: false, text: change, error: null };
  try {
    const text = await applyChange(io, { ...options, group }, change);
    return { group, done: options.dryRun !== true, text, error: null };
  } catch (error) {
    // A missing permission or an invalid option applies to all groups.
    if (!(error instanceof AppError) || ['E_UNAUTHORIZED', 'E_USAGE'].includes(error.code)) throw error;
    const text = [error.message, error.hint].filter((part) => part !== '').join('. ');
    return { group, done: false, text: withGroup(text, group), error: error.code };
  }
}

function lineOf({ group, text, error }: GroupResult): string {
  return printableLines(`${group}: ${text}${error === null ? '' : ` [${error}]`}`);
}

function applyChange(io: Io, options: ChangeOptions, { describe, rehearse, send }: GroupChange): Promise<string> {
  return withMonitor(io, options, async (client) => {
    const name = await resolveGroup(client, options.group);
    if (options.dryRun !== true) return send(client, name);
    const group = await fetchGroup(client, name);
    const nonMember = group.notes.find(({ kind }) => kind === 'not-member');
    if (nonMember !== undefined) throw new AppError('E_NOT_MEMBER', nonMember.text);
    const request = describe(group);
    await rehearse?.(client, name);
    return printable(`Would request to ${request}. The monitors may still refuse.`);
  });
}
