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
  /** Returns the monitor's description of the result. */
  readonly send: (client: MonitorClient, group: string) => Promise<string>;
}

/** Changes the selected group, or all led groups. A refusal in one does not stop the others, and the worst decides the exit code. */
export async function changeLedGroups(io: Io, options: ChangeOptions, change: GroupChange): Promise<number> {
  const all = await withMonitor(io, options, (client) => fetchGroups(client, options.group));
  if (all.length === 1) {
    io.stdout.write(renderDone(await applyChange(io, options, change), options));
    return EXIT.ok;
  }
  const groups: GroupResult[] = [];
  for (const document of all) {
    const result = await tryChange(
      io,
      options,
      isWatched(document) ? 'Skipped, because Quorate only watches it.' : change,
      document.group,
    );
    groups.push(result);
    if (result.error !== null) io.stderr.write(`${lineOf(result)}\n`);
    else if (options.json !== true) io.stdout.write(`${lineOf(result)}\n`);
  }
  const exitCodes = groups.flatMap(({ error }) => (error === null ? [] : exitCodeOfError(error)));
  const [done, text] = [options.dryRun !== true && exitCodes.length === 0, groups.map(lineOf).join('\n')];
  if (options.json === true) io.stdout.write(renderJson({ done, text: text || NO_GROUPS, groups }));
  else if (groups.length === 0) io.stdout.write(`${NO_GROUPS}\n`);
  return Math.max(EXIT.ok, ...exitCodes);
}

const NO_GROUPS = 'There are no groups.';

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

function applyChange(io: Io, options: ChangeOptions, { describe, send }: GroupChange): Promise<string> {
  return withMonitor(io, options, async (client) => {
    const name = await resolveGroup(client, options.group);
    if (options.dryRun !== true) return send(client, name);
    const group = await fetchGroup(client, name);
    const nonMember = group.notes.find(({ kind }) => kind === 'not-member');
    if (nonMember !== undefined) throw new AppError('E_NOT_MEMBER', nonMember.text);
    return printable(`Would request to ${describe(group)}. The monitors may still refuse.`);
  });
}
