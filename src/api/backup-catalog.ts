// Combines the lists of backups that the hosts can reach, and selects one of them.

import { sharedPartOf, type ClusterDocument } from '../config/file/document.js';
import { AppError } from '../platform/errors.js';
import { parseJson } from '../platform/json.js';
import type { BackupDocument, BackupsDocument } from './backups.js';

export interface FoundBackup extends BackupDocument {
  readonly group: string;
  readonly method: BackupsDocument['method'];
  readonly hosts: readonly string[];
}

/** What a host has listed for each group, or why it could not. */
export interface Listing {
  readonly host: string;
  readonly response: BackupsDocument | string;
}

export interface Catalog {
  /** Oldest first. */
  readonly backups: readonly FoundBackup[];
  /** Each names a host that may have more. */
  readonly warnings: readonly string[];
}

export function catalogOf(listings: readonly Listing[]): Catalog {
  const [found, warnings] = [new Map<string, FoundBackup>(), new Array<string>()];
  for (const { host, response } of listings) {
    if (typeof response === 'string') {
      warnings.push(`${host} may have more backups: ${response}`);
      continue;
    }
    const { group, method, backups } = response;
    for (const backup of backups) {
      const key = `${group} ${backup.id} ${backup.problem}`;
      const { hosts = [], archive_gap: gap = null, archive_unchecked: unchecked } = found.get(key) ?? {};
      // A host whose server is down cannot see a gap at the end of the archive.
      const archive = {
        archive_gap: backup.archive_gap ?? gap,
        archive_unchecked: unchecked === null ? null : backup.archive_unchecked,
      };
      found.set(key, { group, method, ...backup, ...archive, hosts: [...hosts, host] });
    }
  }
  return { backups: [...found.values()].toSorted((a, b) => a.started_at.localeCompare(b.started_at)), warnings };
}

/** Why a restore from this backup might not reach the present; null if it would, and for all but the newest. */
export function archiveProblem({ archive_gap: gap, archive_unchecked: unchecked }: BackupDocument): string | null {
  if (gap !== null) return `the archive has a gap, and no later commit can be restored: ${gap}`;
  return unchecked === null ? null : `the archive could not be checked for gaps: ${unchecked}`;
}

/**
 * `name` is an ID, `latest`, or a time before which the backup must be complete.
 * @throws AppError E_NO_BACKUP if there is no usable one
 */
export function chooseBackup(
  { backups, warnings }: Catalog,
  { group, name, isForRestore }: { readonly group: string; readonly name: string; readonly isForRestore: boolean },
): FoundBackup {
  const isWanted = ({ id, type, finished_at }: FoundBackup): boolean =>
    id === name || (type !== 'saved' && (name === 'latest' || (name.includes(':') && finished_at < name)));
  const last = backups.findLast(isWanted);
  const hint = [...warnings, 'See ts backup list.'].join('\n');
  const which = name === 'latest' ? '' : name.includes(':') ? ` from before ${name}` : ` ${name}`;
  if (last === undefined) throw new AppError('E_NO_BACKUP', `${group} has no backup${which}`, { hint });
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

/** The cluster configuration from the time of a backup, given the result of its `configuration` job. */
export function storedConfiguration(text: string, id: string): ClusterDocument {
  const document = sharedPartOf(parseJson(text));
  if (document.groups.length === 0) throw new AppError('E_NO_BACKUP', `backup ${id} contains no cluster configuration`);
  return document;
}
