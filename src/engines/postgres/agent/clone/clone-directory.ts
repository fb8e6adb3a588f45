import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readOrEmpty } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import type { Session } from '../../sql/session.js';
import { flush, replaceFile } from '../server/files.js';

/**
 * The links in a data directory, such as `pg_tblspc/16384`, and where the files of each are, such as
 * `/srv/fast/PG_15_202209061`. The link leads to the directory above that, which servers of other versions may share.
 */
export type Tablespaces = ReadonlyMap<string, string>;

const TABLESPACES = `select 'pg_tblspc/' || name as link, format('%s/PG_%s_%s', pg_tablespace_location(name::oid),
    current_setting('server_version_num')::int / 10000, catalog_version_no) as directory
  from pg_ls_dir('pg_tblspc', true, false) as name, pg_control_system() where name ~ '^[0-9]+$'`;

/** Where a clone is until it is whole. */
export function cloneDir({ workDir }: Site): string {
  return join(workDir, 'clone');
}

/**
 * Tablespaces lie outside of the clone directory, at the same paths as on the master. A clone writes only into those that it
 * has found empty, and remembers them for its next attempt. Throws if one has other files.
 */
export async function claimTablespaces(site: Site, master: Session): Promise<Tablespaces> {
  const rows = await master.query(TABLESPACES);
  const tablespaces = new Map(rows.map(({ link, directory }) => [link ?? '', directory ?? '']));
  const claimed = claimedBy(site);
  for (const directory of tablespaces.values()) {
    const location = dirname(directory);
    if (!location.startsWith('/')) throw new Error(`the tablespace ${location} has no directory of its own`);
    if (!claimed.includes(directory) && namesIn(location).length > 0)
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

/** Removes a clone that is not whole, with its tablespaces. */
export async function discardClone(site: Site): Promise<void> {
  for (const directory of [...claimedBy(site), cloneDir(site)]) await rm(directory, { recursive: true, force: true });
  await releaseTablespaces(site);
}

/** A claim does not count for a tablespace that the data directory uses: an operator may have restored a backup since. */
function claimedBy(site: Site): readonly string[] {
  const links = join(site.dataDir, 'pg_tblspc');
  const inUse = namesIn(links).map((name) => resolved(join(links, name)));
  const claims = readOrEmpty(claimsFile(site)).split('\n');
  return claims.filter((directory) => directory !== '' && !inUse.includes(resolved(dirname(directory))));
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
