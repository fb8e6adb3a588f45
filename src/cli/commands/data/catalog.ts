// Finds backups, by asking every host for those that it can reach.

import { backupsDocumentSchema, type BackupDocument, type BackupsDocument } from '../../../api/backups.js';
import { sharedPartOf, type ClusterDocument } from '../../../config/file/document.js';
import { AppError, errorCode, errorMessage } from '../../../platform/errors.js';
import { parseJson } from '../../../platform/json.js';
import { printable } from '../../../platform/values/printable.js';
import { inEachGroup, withAllMonitors } from '../../client/all-monitors.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { groupPath } from '../../client/requests.js';
import type { GroupOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import type { Operation } from './operation.js';

export interface FoundBackup extends BackupDocument {
  readonly group: string;
  readonly method: BackupsDocument['method'];
  readonly hosts: readonly string[];
}

/** Longer than the monitor's own timeout. */
const LIST_TIMEOUT_MS = 45_000;

export function fetchBackups(client: MonitorClient, group: string): Promise<BackupsDocument> {
  return client.get(`${groupPath(group)}/backups`, backupsDocumentSchema, { timeoutMs: LIST_TIMEOUT_MS });
}

/** Oldest first. Each warning names a host that may have more. */
export async function findBackups(io: Io, options: GroupOptions) {
  const warnings: string[] = [];
  const warn = (host: string, error: unknown) => void warnings.push(`${host} may have more: ${errorMessage(error)}`);
  const responses = await withAllMonitors(io, options, (client, groups) =>
    inEachGroup(groups, (group) =>
      fetchBackups(client, group).catch((error: unknown) => {
        if (errorCode(error) !== 'E_ENGINE_OPERATION') throw error;
        return warn(client.monitor.host, error);
      }),
    ),
  );
  const found = new Map<string, FoundBackup>();
  for (const { monitor, response } of responses) {
    if (response instanceof AppError) warn(monitor, response);
    const documents = response instanceof AppError ? [] : response.flatMap((document) => document ?? []);
    for (const backup of documents.flatMap(({ group, method, backups }) =>
      backups.map((each) => ({ group, method, ...each })),
    )) {
      const key = `${backup.group} ${backup.id} ${backup.problem}`;
      found.set(key, { ...backup, hosts: [...(found.get(key)?.hosts ?? []), monitor] });
    }
  }
  return { backups: [...found.values()].toSorted((a, b) => a.started_at.localeCompare(b.started_at)), warnings };
}

/** `name` is an ID, `latest`, or a time before which the backup must be complete. Throws if there is no usable one. */
export async function findBackup(
  { io, options }: Operation,
  name: string,
  { isForRestore = false } = {},
): Promise<FoundBackup> {
  const { backups, warnings } = await findBackups(io, options);
  for (const warning of warnings) io.stderr.write(`warning: ${printable(warning)}\n`);
  const isWanted = ({ id, type, finished_at }: FoundBackup): boolean =>
    id === name || (type !== 'saved' && (name === 'latest' || (name.includes(':') && finished_at < name)));
  const last = backups.findLast(isWanted);
  const hint = 'See ts backup list.';
  const which = name === 'latest' ? '' : name.includes(':') ? ` from before ${name}` : ` ${name}`;
  if (last === undefined) throw new AppError('E_NO_BACKUP', `${options.group} has no backup${which}`, { hint });
  const intact = backups.find(({ id, problem }) => id === last.id && problem === null);
  if (intact === undefined)
    throw new AppError('E_NO_BACKUP', `backup ${last.id} cannot be used: ${last.problem}`, { hint });
  // New hosts, or a wrong FLUSHALL, are soon followed by a backup of nothing.
  const larger = backups.findLast((each) => isWanted(each) && each.bytes > 2 * last.bytes);
  if (isForRestore && name === 'latest' && last.method === 'files' && larger !== undefined)
    throw new AppError('E_NO_BACKUP', `the newest backup, ${last.id}, is much smaller than ${larger.id}`, {
      hint: `Give the ID of the one that you want. ${hint}`,
    });
  return intact;
}

/** The cluster configuration from the time of the backup. */
export async function storedConfiguration(
  operation: Operation,
  { id, hosts: [host = ''] }: FoundBackup,
): Promise<ClusterDocument> {
  const { text } = await operation.run(
    host,
    { kind: 'configuration', backup: id },
    `Reading the configuration in ${id}`,
  );
  const document = sharedPartOf(parseJson(text));
  if (document.groups.length === 0) throw new AppError('E_NO_BACKUP', `backup ${id} contains no cluster configuration`);
  return document;
}
