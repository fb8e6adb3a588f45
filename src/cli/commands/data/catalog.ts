// Finds backups, by asking every host for those that it can reach.

import { catalogOf, chooseBackup, type Catalog, type FoundBackup } from '../../../api/backup-catalog.js';
import { backupsDocumentSchema, type BackupsDocument } from '../../../api/backups.js';
import { AppError, errorCode, errorMessage } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import { inEachGroup, withAllMonitors } from '../../client/all-monitors.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { groupPath } from '../../client/requests.js';
import type { GroupOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';

/** Longer than the monitor's own timeout. */
const LIST_TIMEOUT_MS = 45_000;

export function fetchBackups(client: MonitorClient, group: string): Promise<BackupsDocument> {
  return client.get(`${groupPath(group)}/backups`, backupsDocumentSchema, { timeoutMs: LIST_TIMEOUT_MS });
}

export async function findBackups(io: Io, options: GroupOptions): Promise<Catalog> {
  const responses = await withAllMonitors(io, options, (client, groups) =>
    inEachGroup(groups, (group) =>
      fetchBackups(client, group).catch((error: unknown) => {
        if (errorCode(error) !== 'E_ENGINE_OPERATION') throw error;
        return errorMessage(error);
      }),
    ),
  );
  return catalogOf(
    responses.flatMap(({ monitor: host, response: all }) =>
      (all instanceof AppError ? [all.message] : all).map((response) => ({ host, response })),
    ),
  );
}

/** `name` is an ID or `latest`. Throws if there is no usable one. */
export async function findBackup(
  io: Io,
  options: GroupOptions & { readonly group: string },
  name: string,
): Promise<FoundBackup> {
  const catalog = await findBackups(io, options);
  const backup = chooseBackup(catalog, { group: options.group, name, isForRestore: false });
  for (const warning of catalog.warnings) io.stderr.write(`warning: ${printable(warning)}\n`);
  return backup;
}
