// `ts restore --settings`: gives a group the shared settings that are stored with a backup.

import * as z from 'zod/mini';
import { storedConfiguration, type FoundBackup } from '../../../api/backup-catalog.js';
import type { ConfigChangeDocument } from '../../../api/config.js';
import { differenceText, withValue } from '../../../config/cluster/changes.js';
import { groupsIn } from '../../../config/file/document.js';
import { valueAt } from '../../../config/file/path.js';
import { AppError } from '../../../platform/errors.js';
import { monitorOf, type Services } from './parts.js';

export const settingsSchema = z.object({ backup: z.string(), entry: z.looseObject({ name: z.string() }) });
type Settings = z.output<typeof settingsSchema>;

/** They name the hosts or the network of the time of the backup. */
const PLACED_KEYS = [
  'servers',
  'never_promote',
  'never_read',
  'virtual_addresses',
  'reader_addresses',
  'address_mode',
  'backup.host',
  'postgres.never_synchronous',
].map((key) => key.split('.'));

/** Returns the settings, and what they would change. Rejects now if they could not be applied later. */
export async function storedSettings(services: Services, { group, id, hosts: [host = ''] }: FoundBackup) {
  const job = { group, kind: 'configuration', backup: id } as const;
  const text = await services.remote.readConfiguration(monitorOf(services, { host }), job);
  const entry = storedConfiguration(text, id).groups.find(({ name }) => name === group);
  if (entry === undefined) throw new AppError('E_NO_BACKUP', `backup ${id} belongs to another group`);
  const settings = { backup: id, entry };
  const { changes, warnings } = await applySettings(services, settings, true);
  return { settings, lines: [...changes.map(differenceText), ...warnings] };
}

/** While the replicas are being rebuilt, every change looks risky. The operator has confirmed them with the plan. */
export function applySettings(
  { supervisor: { cluster } }: Services,
  { backup, entry }: Settings,
  isDryRun: boolean,
): Promise<ConfigChangeDocument> {
  const { revision: baseRevision, configuration: current } = cluster.describe();
  const [path, present] = [['groups', entry.name], groupsIn(current).find(({ name }) => name === entry.name)];
  const configuration = PLACED_KEYS.reduce(
    (document, keys) => withValue(document, [...path, ...keys], valueAt(present, keys)),
    withValue(current, path, entry),
  );
  const author = { by: 'quorated', reason: `restored from ${backup}` };
  return cluster.apply({ ...author, baseRevision, configuration, isForced: true, confirmation: true, isDryRun });
}
