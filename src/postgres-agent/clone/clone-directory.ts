import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { readOrEmpty } from '../../engines/postgres/host/data-directory.js';
import type { Site } from '../../engines/postgres/host/site.js';
import type { Session } from '../../engines/postgres/sql/session.js';
import { flush, replaceFile } from '../server/files.js';

/** The links in a data directory, such as `pg_tblspc/16384`, and the directories to which they lead. */
export type Tablespaces = ReadonlyMap<string, string>;

/** Where a clone is until it is whole. */
export function cloneDir({ workDir }: Site): string {
  return join(workDir, 'clone');
}

/**
 * Tablespaces lie outside of the clone directory, at the same paths as on the master. A clone writes only into those that it
 * has found empty, and remembers them for its next attempt. Throws if one has other files.
 */
export async function claimTablespaces(site: Site, master: Session): Promise<Tablespaces> {
  const rows = await master.query(`select 'pg_tblspc/' || name as link, pg_tablespace_location(name::oid) as location
    from pg_ls_dir('pg_tblspc', true, false) as name where name ~ '^[0-9]+$'`);
  const tablespaces = new Map(rows.map(({ link, location }) => [link ?? '', location ?? '']));
  const claimed = readOrEmpty(claimsFile(site)).split('\n');
  const inUse = namesIn(join(site.dataDir, 'pg_tblspc')).map((name) => resolved(join(site.dataDir, 'pg_tblspc', name)));
  for (const location of tablespaces.values()) {
    if (!location.startsWith('/')) throw new Error(`the tablespace ${location} has no directory of its own`);
    const isOurs = claimed.includes(location) && !inUse.includes(resolved(location));
    if (!isOurs && namesIn(location).length > 0)
      throw new Error(`the tablespace ${location} is not empty. If you do not need its files, remove them`);
    await mkdir(location, { recursive: true });
  }
  if (tablespaces.size > 0) await replaceFile(claimsFile(site), [...tablespaces.values()].join('\n'));
  return tablespaces;
}

/** From now on no clone may write into the tablespaces. Their files stay. */
export async function releaseTablespaces(site: Site): Promise<void> {
  if (!existsSync(claimsFile(site))) return;
  await rm(claimsFile(site));
  await flush(site.workDir);
}

/** Removes a clone that is not whole. */
export async function discardClone(site: Site): Promise<void> {
  await releaseTablespaces(site);
  await rm(cloneDir(site), { recursive: true, force: true });
}

function claimsFile({ workDir }: Site): string {
  return join(workDir, 'clone-tablespaces');
}

function namesIn(directory: string): readonly string[] {
  return existsSync(directory) ? readdirSync(directory) : [];
}

function resolved(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}
