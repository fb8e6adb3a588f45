// Moves or removes a stopped database as a whole, with the tablespaces and the WAL directory that it links to.

import { execFile } from 'node:child_process';
import { existsSync, lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { cp, mkdir, rename, rm, rmdir, symlink } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { errorCode } from '../../../../platform/errors.js';
import { filesIn, requireSpace } from '../../../../platform/disk/space.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { isoTime } from '../../../../platform/values/times.js';
import { contentOf } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { namesIn, type Tablespaces } from '../clone/clone-directory.js';
import { flush, replaceFile } from '../server/files.js';

export type Directories = Pick<Site, 'dataDir' | 'workDir'>;

/** Leaves the data directory empty. Returns where the database is now, complete in one directory; null if there was none. */
export async function setDataAside(site: Directories, aside = timedPath(site)): Promise<string | null> {
  const moving = movingPath(site);
  if (contentOf(site) !== 'nothing') await requireMovable(site);
  if (!(await vacate(site, moving))) return null;
  await moveTablespaces(moving, (oid) => join('..', 'tablespaces', oid));
  const wal = walLinkOf(moving);
  if (wal !== null) {
    await copyDurably(wal, join(moving, 'pg_wal.copy'));
    await relink(join(moving, 'pg_wal'), 'pg_wal.copy');
  }
  await rename(moving, aside);
  await flush(dirname(aside));
  return aside;
}

function timedPath({ workDir }: Directories): string {
  return join(workDir, `replaced-${isoTime(Date.now()).replace(/[-:.]/g, '')}`);
}

function movingPath({ workDir }: Directories): string {
  return join(workDir, 'replacing');
}

/** The directories outside a data directory that belong to its database. */
export interface Links {
  readonly wal: string | null;
  /** Their locations, by OID. */
  readonly tablespaces: ReadonlyMap<string, string>;
}

export function linksOf(dataDir: string): Links {
  const links = namesIn(join(dataDir, 'pg_tblspc')).map((oid) => join(dataDir, 'pg_tblspc', oid));
  return {
    wal: walLinkOf(dataDir),
    tablespaces: new Map(links.filter(isLink).map((link) => [basename(link), readlinkSync(link)])),
  };
}

/** The locations of the tablespaces inside the data directory. `pg_basebackup` would write to the directory that it replaces. */
export function nestedTablespaces(dataDir: string): readonly string[] {
  const parents = [dataDir, realpathSync(dataDir)];
  return [...linksOf(dataDir).tablespaces.values()].filter((path) =>
    parents.some((each) => path.startsWith(`${each}/`)),
  );
}

export const NESTED_TABLESPACE_ADVICE =
  'On the primary, create a tablespace outside the data directory, move the tables there with ALTER TABLE ALL IN TABLESPACE, and likewise the indexes, and drop the former tablespace.';

/** Undoes `setDataAside`, also one that has failed. A database that has taken the place since is set aside in turn. */
export async function putDataBack(site: Directories, aside: string, { wal, tablespaces }: Links): Promise<void> {
  if (existsSync(aside)) await setDataAside(site);
  const source = [aside, movingPath(site)].find((path) => existsSync(path));
  if (source === undefined) return;
  await moveTablespaces(source, (oid) => tablespaces.get(oid));
  for (const directory of [...tablespaces.keys(), '.'].map((oid) => join(source, 'tablespaces', oid)))
    await rmdir(directory).catch(() => undefined);
  if (wal !== null && walLinkOf(source) === null) {
    await rm(join(source, 'pg_wal'));
    await rename(join(source, 'pg_wal.copy'), join(source, 'pg_wal'));
    await replaceFile(walRecord(site), wal);
    await useWalDirectory(site, source);
  }
  await rm(join(source, 'pg_wal.copy'), { recursive: true, force: true });
  await rename(source, site.dataDir);
  await forgetWalDirectory(site);
}

export async function requireMovable(site: Directories): Promise<void> {
  requireDirectory(site);
  await requireSpace(site.workDir, await bytesElsewhere(site));
}

/** Renaming a link would put the next database on another disk. */
function requireDirectory({ dataDir }: Directories): void {
  if (isLink(dataDir)) throw new Error(`${dataDir} is a symbolic link: set postgres.data_dir to its target`);
}

/** Call it before an empty data directory is filled. The former database may still use its WAL directory and tablespaces. */
export async function finishInterruptedMove(site: Directories): Promise<void> {
  if (contentOf(site) === 'nothing') await setDataAside(site);
  if (contentOf(site) === 'nothing') await removeData(site);
}

/** Leaves the data directory empty. */
export async function removeData(site: Directories): Promise<void> {
  const doomed = join(site.workDir, 'removing');
  if (contentOf(site) !== 'nothing') await rm(doomed, { recursive: true, force: true });
  if (!(await vacate(site, doomed))) return;
  for (const files of tablespacesOf(doomed).values()) await rm(files, { recursive: true, force: true });
  await rm(doomed, { recursive: true });
}

/** One rename takes the database out of use. Returns whether `to` has one now, which an interrupted call may have left. */
export async function vacate(site: Directories, to: string): Promise<boolean> {
  if (contentOf(site) === 'nothing') return existsSync(to);
  requireDirectory(site);
  await noteWalDirectory(site);
  await rename(site.dataDir, to);
  await mkdir(site.dataDir, { mode: 0o700 });
  await flush(dirname(site.dataDir));
  await flush(site.workDir);
  return true;
}

/** What a rename cannot move into the work directory. */
async function bytesElsewhere({ dataDir, workDir }: Directories): Promise<number> {
  const remote = [...tablespacesOf(dataDir).values()].filter((files) => statSync(files).dev !== statSync(workDir).dev);
  const listings = await Promise.all([...remote, walLinkOf(dataDir) ?? []].flat().map(filesIn));
  return listings.flatMap((sizes) => [...sizes.values()]).reduce((sum, bytes) => sum + bytes, 0);
}

/** Maps each link to this version's files, such as `/srv/fast/PG_15_202209061`. Other versions may share the location. */
export function tablespacesOf(dataDir: string): Tablespaces {
  const prefix = `PG_${readOrEmpty(join(dataDir, 'PG_VERSION')).trim()}_`;
  const links = namesIn(join(dataDir, 'pg_tblspc')).map((name) => join(dataDir, 'pg_tblspc', name));
  return new Map(
    links
      .filter(isLink)
      .flatMap((link) =>
        namesIn(link).flatMap((name) =>
          name.startsWith(prefix) ? [[link, realpathSync(join(link, name))] as const] : [],
        ),
      ),
  );
}

/** A location may be relative to the link. Can be repeated after an interruption. */
export async function moveTablespaces(dataDir: string, locationOf: (oid: string) => string | undefined): Promise<void> {
  const [links, all] = [join(dataDir, 'pg_tblspc'), tablespacesOf(dataDir)];
  for (const oid of namesIn(links).filter((name) => /^\d+$/.test(name))) {
    const [link, location] = [join(links, oid), locationOf(oid)];
    if (location === undefined || !isLink(link) || readlinkSync(link) === location) continue;
    const files = all.get(link);
    await (files === undefined ? relink(link, location) : moveTablespace({ link, files, location }));
  }
}

/** Throws if the location has such files already. */
async function moveTablespace({
  link,
  files,
  location,
}: Readonly<Record<'link' | 'files' | 'location', string>>): Promise<void> {
  const to = resolve(dirname(link), location, basename(files));
  await mkdir(dirname(to), { recursive: true });
  await rename(files, to).catch(async (error: unknown) => {
    if (errorCode(error) !== 'EXDEV') throw error;
    await copyDurably(files, `${to}.partial`);
    await rename(`${to}.partial`, to);
  });
  await flush(dirname(to));
  await relink(link, location);
  await rm(files, { recursive: true, force: true });
}

/** Remembers a separate WAL directory for the database that replaces this one. */
export async function noteWalDirectory(site: Directories): Promise<void> {
  const wal = walLinkOf(site.dataDir);
  await (wal === null ? forgetWalDirectory(site) : replaceFile(walRecord(site), wal));
}

export function forgetWalDirectory(site: Directories): Promise<void> {
  return rm(walRecord(site), { force: true });
}

export function hasWalDirectory(site: Directories): boolean {
  return existsSync(walRecord(site));
}

/** Moves the WAL of a new database to the remembered directory, which destroys the WAL of the former one. */
export async function useWalDirectory(site: Directories, dataDir: string): Promise<void> {
  const [wal, own] = [readOrEmpty(walRecord(site)), join(dataDir, 'pg_wal')];
  if (wal === '' || isLink(own)) return;
  for (const name of namesIn(wal).filter(isOwnFile)) await rm(join(wal, name), { recursive: true });
  await copyDurably(own, wal);
  await rm(own, { recursive: true });
  await relink(own, wal);
}

function walRecord({ workDir }: Directories): string {
  return join(workDir, 'wal-directory');
}

/** Null unless the WAL is outside the data directory. */
function walLinkOf(dataDir: string): string | null {
  const link = join(dataDir, 'pg_wal');
  const target = isLink(link) ? resolve(dataDir, readlinkSync(link)) : null;
  return target === null || dirname(target) === dataDir ? null : target;
}

function isLink(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
}

/** The directory may be a mount point. */
function isOwnFile(path: string): boolean {
  return basename(path) !== 'lost+found';
}

async function copyDurably(from: string, to: string): Promise<void> {
  await cp(realpathSync(from), existsSync(to) ? realpathSync(to) : to, { recursive: true, filter: isOwnFile });
  await promisify(execFile)('/bin/sync', ['--file-system', to], { cwd: '/' });
}

async function relink(link: string, target: string): Promise<void> {
  await rm(`${link}.new`, { force: true });
  await symlink(target, `${link}.new`);
  await rename(`${link}.new`, link);
  await flush(dirname(link));
}
