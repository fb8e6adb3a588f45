// The `ts backup` commands.

import { stringify } from 'yaml';
import { archiveProblem, storedConfiguration, type FoundBackup } from '../../../api/backup-catalog.js';
import { AppError, EXIT, type ErrorCode } from '../../../platform/errors.js';
import { sizeText } from '../../../platform/values/measure-text.js';
import { printable } from '../../../platform/values/printable.js';
import { localTime } from '../../../platform/values/times.js';
import { fetchGroup, resolveGroup, resolveGroupNames } from '../../client/requests.js';
import { withMonitor, type ChangeOptions, type ShowOptions } from '../../client/session.js';
import { renderTextTable, type Cell } from '../../tables/text-table.js';
import { exitCodeOfError } from '../../terminal/exit-code.js';
import type { Io } from '../../terminal/io.js';
import { renderDone, renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { fetchBackups, findBackup, findBackups } from './catalog.js';
import { runJob } from './jobs.js';

type Options = ChangeOptions & { readonly group: string };

/** A failure in one group does not stop the others. Of several groups, those without a method are skipped. */
export async function createBackups(
  io: Io,
  options: ChangeOptions & { readonly verify: boolean | undefined },
): Promise<number> {
  const names = await withMonitor(io, options, (client) => resolveGroupNames(client, options.group));
  const groups = [];
  for (const group of names) {
    const lines: string[] = [];
    const say = (line: string): void => {
      lines.push(line);
      (options.json === true ? io.stderr : io.stdout).write(`${printable(line)}\n`);
    };
    let error: ErrorCode | null = null;
    try {
      const isTaken = await backUp(io, { ...options, group }, { say, maySkip: names.length > 1 });
      if (isTaken && options.verify === true) say(await verify(io, { ...options, group }, 'latest'));
    } catch (cause) {
      if (names.length === 1 || !(cause instanceof AppError)) throw cause;
      error = cause.code;
      say(`${group}: ${cause.message} [${cause.code}]`);
    }
    groups.push({ group, text: lines.join('\n'), error });
  }
  const exitCode = Math.max(EXIT.ok, ...groups.flatMap(({ error }) => (error === null ? [] : exitCodeOfError(error))));
  const [done, text] = [exitCode === EXIT.ok && options.dryRun !== true, groups.map((each) => each.text).join('\n')];
  if (options.json === true) io.stdout.write(renderJson({ done, text, groups }));
  return exitCode;
}

/** Returns whether a backup was taken. */
async function backUp(io: Io, options: Options, { say, maySkip }: { say: (line: string) => void; maySkip: boolean }) {
  const { group, dryRun = false } = options;
  const { method, next_host: host } = await withMonitor(io, options, (client) => fetchBackups(client, group));
  if (method === null && maySkip) {
    say(`${group}: Skipped, because it has no backup method.`);
    return false;
  }
  if (host === null)
    throw new AppError('E_NO_MASTER', `${group} has no healthy server to back up`, { hint: 'See ts show server.' });
  const { text } = await runJob(io, options, {
    host,
    kind: 'backup',
    dry_run: dryRun,
    activity: `Backing up ${group} on ${host}`,
  });
  say(dryRun ? `${group} would be backed up on ${host}.` : text);
  return !dryRun;
}

export async function verifyBackup(io: Io, options: ShowOptions, id = 'latest'): Promise<number> {
  io.stdout.write(renderDone(printable(await verify(io, await withGroupSelected(io, options), id)), options));
  return EXIT.ok;
}

async function verify(io: Io, options: Options, name: string): Promise<string> {
  const { id, hosts } = await findBackup(io, options, name);
  const { servers } = await withMonitor(io, options, (client) => fetchGroup(client, options.group));
  const master = servers.find(({ role }) => role === 'master')?.host;
  const host = hosts.findLast((each) => each !== master) ?? master ?? '';
  return (await runJob(io, options, { host, kind: 'verify', backup: id, activity: `Verifying ${id} on ${host}` })).text;
}

async function withGroupSelected(io: Io, options: ShowOptions): Promise<Options> {
  return { ...options, group: await withMonitor(io, options, (client) => resolveGroup(client, options.group)) };
}

export async function printConfiguration(io: Io, given: ShowOptions, name = 'latest'): Promise<number> {
  const options = await withGroupSelected(io, given);
  const {
    id,
    hosts: [host = ''],
  } = await findBackup(io, options, name);
  const activity = `Reading the configuration in ${id}`;
  const document = storedConfiguration(
    (await runJob(io, options, { host, kind: 'configuration', backup: id, activity })).text,
    id,
  );
  io.stdout.write(options.json === true ? renderJson(document) : stringify(document));
  return EXIT.ok;
}

const HEADERS = ['Group', 'Id', 'Type', 'Taken At', 'Size', 'On Host', 'Status'];

export async function listBackups(io: Io, options: ShowOptions): Promise<number> {
  const { backups, warnings } = await findBackups(io, options);
  const problems = backups.flatMap((backup) => {
    const problem = problemOf(backup) ?? archiveProblem(backup);
    return problem === null ? [] : `${backup.id}: ${problem}`;
  });
  if (options.json === true) io.stdout.write(renderJson({ backups, warnings }));
  else {
    io.stdout.write(
      backups.length === 0
        ? 'There are no backups. To take one: ts backup\n'
        : renderTextTable(HEADERS, backups.map(rowOf), styleOf(io, options)),
    );
    for (const line of [...problems, ...warnings]) io.stderr.write(`${printable(line)}\n`);
  }
  return warnings.length === 0 ? EXIT.ok : EXIT.degraded;
}

function problemOf({ problem, verification_problem }: FoundBackup): string | null {
  return problem ?? verification_problem;
}

function rowOf(backup: FoundBackup): readonly Cell[] {
  const { group, id, type, started_at, bytes, method, hosts, problem, verified_at } = backup;
  const bad = { text: problem === null ? 'verification failed' : 'unusable', color: 'red' } as const;
  const isVerified = verified_at !== null && archiveProblem(backup) === null;
  const status = problemOf(backup) !== null ? bad : isVerified ? 'verified' : 'not verified';
  return [
    group,
    id,
    type,
    localTime(new Date(started_at)),
    sizeText(bytes),
    method === 'repository' ? 'repository' : hosts.join(', '),
    status,
  ];
}
