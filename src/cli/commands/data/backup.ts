// The `ts backup` commands.

import { stringify } from 'yaml';
import { AppError, EXIT, type ErrorCode } from '../../../platform/errors.js';
import { sizeText } from '../../../platform/values/measure-text.js';
import { printable } from '../../../platform/values/printable.js';
import { localTime } from '../../../platform/values/times.js';
import { resolveGroupNames } from '../../client/requests.js';
import { withMonitor, type ChangeOptions, type ShowOptions } from '../../client/session.js';
import { renderTextTable, type Cell } from '../../tables/text-table.js';
import { exitCodeOfError } from '../../terminal/exit-code.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { fetchBackups, findBackup, findBackups, storedConfiguration, type FoundBackup } from './catalog.js';
import { Operation } from './operation.js';

/** A failure in one group does not stop the others. Of several groups, those without a method are skipped. */
export async function createBackups(
  io: Io,
  options: ChangeOptions & { readonly verify: boolean | undefined },
): Promise<number> {
  const names = await withMonitor(io, options, (client) => resolveGroupNames(client, options.group));
  const groups = [];
  for (const group of names) {
    const operation = new Operation(io, options, group);
    let error: ErrorCode | null = null;
    try {
      await backUp(operation, { maySkip: names.length > 1, verifies: options.verify === true });
    } catch (cause) {
      if (names.length === 1 || !(cause instanceof AppError)) throw cause;
      error = cause.code;
      operation.say(`${group}: ${cause.message} [${cause.code}]`);
    }
    groups.push({ group, text: operation.lines.join('\n'), error });
  }
  const exitCode = Math.max(EXIT.ok, ...groups.flatMap(({ error }) => (error === null ? [] : exitCodeOfError(error))));
  const [done, text] = [exitCode === EXIT.ok && options.dryRun !== true, groups.map((each) => each.text).join('\n')];
  if (options.json === true) io.stdout.write(renderJson({ done, text, groups }));
  return exitCode;
}

async function backUp(
  operation: Operation,
  { maySkip, verifies }: Record<'maySkip' | 'verifies', boolean>,
): Promise<void> {
  const { io, options } = operation;
  const { group } = options;
  const { method, next_host: host } = await withMonitor(io, options, (client) => fetchBackups(client, group));
  if (method === null && maySkip) return operation.say(`${group}: Skipped, because it has no backup method.`);
  if (host === null)
    throw new AppError('E_NO_MASTER', `${group} has no healthy server to back up`, { hint: 'See ts show server.' });
  if (options.dryRun === true) {
    await operation.check(host, { kind: 'backup' });
    return operation.say(`${group} would be backed up on ${host}.`);
  }
  operation.say((await operation.run(host, { kind: 'backup' }, `Backing up ${group} on ${host}`)).text);
  if (verifies) await verify(operation, 'latest');
}

export async function verifyBackup(io: Io, options: ShowOptions, id = 'latest'): Promise<number> {
  const operation = await Operation.open(io, options);
  await verify(operation, id);
  return operation.finish(true);
}

async function verify(operation: Operation, name: string): Promise<void> {
  const { id, hosts } = await findBackup(operation, name);
  const master = (await operation.read()).servers.find(({ role }) => role === 'master')?.host;
  const host = hosts.findLast((each) => each !== master) ?? master ?? '';
  operation.say((await operation.run(host, { kind: 'verify', backup: id }, `Verifying ${id} on ${host}`)).text);
}

export async function printConfiguration(io: Io, options: ShowOptions, id = 'latest'): Promise<number> {
  const operation = await Operation.open(io, options);
  const document = await storedConfiguration(operation, await findBackup(operation, id));
  io.stdout.write(options.json === true ? renderJson(document) : stringify(document));
  return EXIT.ok;
}

const HEADERS = ['Group', 'Id', 'Type', 'Taken At', 'Size', 'On Host', 'Status'];

export async function listBackups(io: Io, options: ShowOptions): Promise<number> {
  const { backups, warnings } = await findBackups(io, options);
  const problems = backups.flatMap((backup) =>
    problemOf(backup) === null ? [] : `${backup.id}: ${problemOf(backup)}`,
  );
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
  const status = problemOf(backup) !== null ? bad : verified_at === null ? 'not verified' : 'verified';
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
