// Replaces the data directory by a rewind or a clone. Marker files make both safe to interrupt.

import { existsSync } from 'node:fs';
import { cp, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ServerId } from '../../../../../sentinel/index.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { contentOf, systemIdOf } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { cloneDir, discardClone, releaseTablespaces } from '../clone/clone-directory.js';
import { fetchClone, sourceOf, type Transfer } from '../clone/fetch-clone.js';
import { flush, linkTo, replaceFile, setOffline, startsAsStandby } from '../server/files.js';
import { killAll } from '../server/processes.js';
import { runProgram } from '../server/run-program.js';
import {
  finishInterruptedMove,
  forgetWalDirectory,
  hasWalDirectory,
  noteWalDirectory,
  useWalDirectory,
} from './data-files.js';

/** While this file exists, the data is partly rewound or abandoned, and the server must not run. */
export function unusableMarker({ workDir }: Site): string {
  return join(workDir, 'unusable');
}

/** Contains the system identifier of the adopted database. */
export function adoptionFile({ workDir }: Pick<Site, 'workDir'>): string {
  return join(workDir, 'system-id');
}

/** Whether the data directory holds the group's database. The agent never modifies any other. */
export function isAdopted(site: Pick<Site, 'dataDir' | 'workDir'>): boolean {
  try {
    return contentOf(site) === 'database' && readOrEmpty(adoptionFile(site)) === systemIdOf(site);
  } catch {
    // Another process is filling or emptying the directory.
    return false;
  }
}

/** The marker does not apply to a different database that was put there later. */
export function isUnusable(site: Site): boolean {
  return existsSync(unusableMarker(site)) && isAdopted(site);
}

/** Throws if foreign files have appeared in the data directory. `hadData`: it was adopted when the job started. */
export function requireReplaceable(site: Site, hadData: boolean): void {
  if (contentOf(site) !== 'nothing' && !(hadData && isAdopted(site)))
    throw new Error(`unexpected files have appeared in ${site.dataDir}`);
}

/** Saves the local configuration files, and marks the data as unusable. */
export async function markUnusable(site: Site): Promise<void> {
  if (existsSync(unusableMarker(site))) return;
  await saveLocalConfig(site);
  await replaceFile(
    unusableMarker(site),
    'The data directory is being replaced. quorate-postgres removes this file.\n',
  );
}

/** After a failure, only a clone can restore the data. */
export async function rewind(transfer: Transfer): Promise<void> {
  const { site } = transfer;
  await killLeftoverPrograms(site);
  const source = `${sourceOf(transfer)} options='-c statement_timeout=0'`;
  await runProgram(
    site,
    ['pg_rewind', '--progress', '--no-ensure-shutdown', '-D', site.dataDir, '--source-server', source],
    transfer,
  );
  const first = /^START WAL LOCATION: .*\(file (\w+)\)/m.exec(readOrEmpty(join(site.dataDir, 'backup_label')))?.[1];
  if (first === undefined) throw new Error('pg_rewind did not detect the divergence');
  // A master that archives renames the segment in which it forked. Its new timeline begins with a copy.
  const isFirst = (name: string): boolean => name >= first && name.slice(8) === first.slice(8);
  if (!(await readdir(join(site.dataDir, 'pg_wal'))).some(isFirst))
    throw new Error('the master no longer has the WAL since the fork');
  await makeStandby(transfer, site);
  await rm(unusableMarker(site));
}

/** Copies into a staging directory, which replaces the data directory only when complete. */
export async function clone(transfer: Transfer, hadData: boolean): Promise<void> {
  const { site } = transfer;
  const copy = { ...site, dataDir: cloneDir(site) };
  const old = oldDir(site);
  const wasEmpty = contentOf(site) === 'nothing';
  await killLeftoverPrograms(site);
  await finishInterruptedMove(site);
  if (!wasEmpty && !existsSync(unusableMarker(site))) await saveLocalConfig(site);
  await fetchClone(transfer);
  await makeStandby(transfer, copy);
  if (!wasEmpty) await rm(old, { recursive: true, force: true });
  requireReplaceable(site, hadData);
  if (!wasEmpty) await noteWalDirectory(site);
  if (!wasEmpty && hasWalDirectory(site)) await markUnusable(site);
  await useWalDirectory(site, copy.dataDir);
  await replaceFile(adoptionFile(site), systemIdOf(copy));
  await releaseTablespaces(site);
  if (!wasEmpty) await rename(site.dataDir, old);
  // Fails if files have appeared in the meantime.
  else if (existsSync(site.dataDir)) await rmdir(site.dataDir);
  await rename(copy.dataDir, site.dataDir);
  await flush(dirname(site.dataDir));
  await forgetWalDirectory(site);
  await rm(unusableMarker(site), { force: true });
  await rm(old, { recursive: true, force: true });
}

/** Cleans up after an interrupted clone. Call it only when the server is healthy on its current data. */
export async function removeLeftovers(site: Site): Promise<void> {
  // Release first: the operator may have reused the tablespace directories.
  await releaseTablespaces(site);
  await discardClone(site);
  await rm(oldDir(site), { recursive: true, force: true });
}

function oldDir({ workDir }: Site): string {
  return join(workDir, 'old');
}

/** A copy includes the master's configuration files, and its socket lock if that is in the data directory. */
export async function makeStandby(
  { site, master }: { site: Site; master: ServerId | null },
  target: Site,
): Promise<void> {
  const saved = savedFiles(site);
  for (const name of await readdir(saved).catch(() => [])) {
    await rm(join(target.dataDir, name), { force: true });
    await cp(join(saved, name), join(target.dataDir, name), { verbatimSymlinks: true });
    await flush(join(target.dataDir, name));
  }
  const locks = (await readdir(target.dataDir)).filter((name) => name.startsWith('.s.PGSQL.'));
  for (const name of locks) await rm(join(target.dataDir, name));
  await setOffline(target, linkTo(site, master));
  await startsAsStandby(target);
}

/** For a database that is about to be replaced by another. */
export async function keepLocalConfig(site: Site): Promise<void> {
  await saveLocalConfig(site);
  // A restore by hand leaves it there. With it, the new standby would find that restore's timeline, and fail to start.
  await setOffline({ ...site, dataDir: savedFiles(site) }, { restore_command: null });
}

async function saveLocalConfig(site: Site): Promise<void> {
  await rm(savedFiles(site), { recursive: true, force: true });
  for (const name of (await readdir(site.dataDir)).filter((each) => /\.(?:conf|crt|key|pem)$/.test(each))) {
    await cp(join(site.dataDir, name), join(savedFiles(site), name), { verbatimSymlinks: true });
    await flush(join(savedFiles(site), name));
  }
}

function savedFiles({ workDir }: Site): string {
  return join(workDir, 'own-settings');
}

/** An agent that was killed may have left one running. */
function killLeftoverPrograms({ workDir, timers }: Site): Promise<void> {
  return killAll(workDir, ['pg_rewind', 'pg_basebackup'], timers);
}
