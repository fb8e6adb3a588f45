import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readOrEmpty } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';

/**
 * Removes the content of unlogged tables and indexes from a standby, as PostgreSQL does at each start. A copy of the master
 * brings it along if such an index was being built, and a promotion crashes on it.
 */
export function removeUnloggedContent({ dataDir }: Site): void {
  const version = `PG_${readOrEmpty(join(dataDir, 'PG_VERSION')).trim()}_`;
  const tablespaces = pathsIn(join(dataDir, 'pg_tblspc')).flatMap((link) => pathsIn(link, version));
  for (const database of [join(dataDir, 'base'), ...tablespaces].flatMap((directory) => pathsIn(directory))) {
    const names = namesIfThere(database);
    // Only an unlogged relation has such a file. It is the empty form, of which the promotion makes the others.
    const unlogged = new Set(names.filter((name) => name.endsWith('_init')).map((name) => Number.parseInt(name, 10)));
    if (unlogged.size === 0) continue;
    for (const name of names.filter((each) => unlogged.has(Number.parseInt(each, 10)) && !each.includes('_init')))
      rmSync(join(database, name), { force: true });
  }
}

function pathsIn(directory: string, prefix = ''): readonly string[] {
  return namesIfThere(directory)
    .filter((name) => name.startsWith(prefix))
    .map((name) => join(directory, name));
}

/** The replay may remove a directory at any moment. */
function namesIfThere(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
