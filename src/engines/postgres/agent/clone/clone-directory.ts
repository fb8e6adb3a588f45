// The staging directory of a clone, and the tablespace directories that it may write to.

import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import type { Site } from '../../host/site.js';
import type { Session } from '../../sql/session.js';
import { flush, replaceFile } from '../server/files.js';

/**
 * Maps each link, such as `pg_tblspc/16384`, to its files, such as `/srv/fast/PG_15_202209061`. The link points to the
 * parent directory, which servers of other versions may share.
 */
export type Tablespaces = ReadonlyMap<string, string>;

const TABLESPACES = `select 'pg_tblspc/' || name as link, format('%s/PG_%s_%s', pg_tablespace_location(name::oid),
    current_setting('server_version_num')::int / 10000, catalog_version_no) as directory
  from pg_ls_dir('pg_tblspc', true, false) as name, pg_control_system() where name ~ '^[0-9]+$'`;

export function cloneDir({ workDir }: Site): string {
  return join(workDir, 'clone');
}

/**
 * Tablespaces are outside the clone directory, at the same paths as on the master. A clone claims only those that it
 * finds empty, and records them for its next attempt. Throws if one contains files other than those of another major
 * version, which pg_upgrade leaves.
 */
export async function claimTablespaces(site: Site, master: Session): Promise<Tablespaces> {
  const rows = await master.query(TABLESPACES);
  const tablespaces = new Map(rows.map(({ link, directory }) => [link ?? '', directory ?? '']));
  const claimed = claimedBy(site);
  for (const directory of tablespaces.values()) {
    const location = dirname(directory);
    if (!location.startsWith('/'))
      throw new Error(`the tablespace ${location} is an in-place tablespace, which is not supported`);
    const isOtherVersion = (name: string): boolean => /^PG_\d+_\d+$/.test(name) && join(location, name) !== directory;
    if (!claimed.includes(directory) && !namesIn(location).every(isOtherVersion))
      throw new Error(
        `the tablespace ${location} is not empty. If you do not need its files, remove them, or run ts reinit ${site.server}`,
      );
    await mkdir(location, { recursive: true });
  }
  if (tablespaces.size > 0) await replaceFile(claimsFile(site), [...tablespaces.values()].join('\n'));
  return tablespaces;
}

/** Drops the claims, but leaves the files. */
export async function releaseTablespaces(site: Site): Promise<void> {
  if (!existsSync(claimsFile(site))) return;
  await rm(claimsFile(site));
  await flush(site.workDir);
}

/** Removes an incomplete clone, including its tablespaces. */
export async function discardClone(site: Site): Promise<void> {
  for (const directory of [...claimedBy(site), cloneDir(site)]) await rm(directory, { recursive: true, force: true });
  await releaseTablespaces(site);
}

/** Ignores claims on tablespaces that the data directory uses: an operator may have restored a backup since. */
function claimedBy(site: Site): readonly string[] {
  const links = join(site.dataDir, 'pg_tblspc');
  const inUse = namesIn(links).map((name) => resolved(join(links, name)));
  const claims = readOrEmpty(claimsFile(site)).split('\n');
  return claims.filter((directory) => directory !== '' && !inUse.includes(resolved(dirname(directory))));
}

function claimsFile({ workDir }: Site): string {
  return join(workDir, 'clone-tablespaces');
}

export function namesIn(directory: string): readonly string[] {
  return existsSync(directory) ? readdirSync(directory) : [];
}

function resolved(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}
