// A delta restore takes a standby's files, and overwrites them in the scratch directory. Its data directory is empty
// meanwhile, so whatever interrupts the restore, the server cannot start on them. A record keeps a clone from beginning.

import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { parseJson } from '../../../../platform/json.js';
import { contentOf } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { cloneDir, discardClone } from '../clone/clone-directory.js';
import { flush, replaceFile } from '../server/files.js';
import { linksOf, tablespacesOf, vacate } from './data-files.js';

const recordSchema = z.object({
  /** The standby's tablespaces, which stay where they are: their locations by OID, and their directories of files. */
  locations: z.record(z.string(), z.string()),
  directories: z.array(z.string()),
});

/** Null unless a restore has the files. */
export function overwriteOf(site: Site): z.output<typeof recordSchema> | null {
  const { data } = recordSchema.safeParse(parseJson(readOrEmpty(recordFile(site))));
  return data !== undefined && contentOf(site) === 'nothing' ? data : null;
}

/** Moves the files of the stopped server to `scratch`/data. */
export async function beginOverwrite(site: Site, scratch: string): Promise<void> {
  const locations = Object.fromEntries(linksOf(site.dataDir).tablespaces);
  const directories = [...tablespacesOf(site.dataDir).values()];
  await discardClone(site);
  await mkdir(scratch, { recursive: true });
  await replaceFile(recordFile(site), JSON.stringify({ locations, directories }));
  await vacate(site, join(scratch, 'data'));
  await flush(scratch);
}

/** Unless the files have become the data directory again, a clone may begin, and fetches only what they lack. */
export async function endOverwrite(site: Site, scratch: string): Promise<void> {
  const [record, files] = [overwriteOf(site), join(scratch, 'data')];
  for (const directory of record?.directories ?? []) await rm(directory, { recursive: true, force: true });
  if (record !== null && existsSync(files)) await rename(files, cloneDir(site));
  if (!existsSync(recordFile(site))) return;
  await rm(recordFile(site));
  await flush(site.workDir);
}

function recordFile({ workDir }: Site): string {
  return join(workDir, 'overwrite.json');
}
