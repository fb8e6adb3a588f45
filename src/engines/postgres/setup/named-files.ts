// Finds the files and locales that a server's configuration names, and without which a clone of it would not start.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import * as z from 'zod/mini';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import { asUser, type User } from '../../../platform/users.js';
import { configFilesIn } from '../host/data-directory.js';
import type { Installation } from './installations.js';

export const namedFileSchema = z.object({
  setting: z.string(),
  /** Absolute, or for a library possibly relative to the directory of the programs. */
  path: z.string(),
  /** Whether `ALTER SYSTEM` has set it. It then applies to a clone whatever its configuration file is. */
  isAltered: z.boolean(),
});

export type NamedFile = z.output<typeof namedFileSchema>;

type Paths = Pick<Installation, 'dataDir' | 'binDir' | 'configFile'>;

const TLS_FILE = /^ssl_(?:(?:cert|key|ca|crl|dh_params)_file|crl_dir)$/;
const TRUE = /^(?:on|t|y|1)/i;
/** Where the distributions keep `$libdir`, seen from the directory of the programs. */
const LIBRARY_DIRS = ['../lib', '../lib/postgresql', '../lib64/pgsql'];

/** Without those in the data directory, which a clone includes. Reads the configuration as `owner`. */
export function namedFiles(paths: Paths, owner: User): readonly NamedFile[] {
  const { dataDir, binDir } = paths;
  const autoFile = join(dataDir, AUTO_NAME);
  const entries = entriesOf(paths, owner);
  const inForce = new Map(entries.map((entry) => [entry.setting, entry]));
  const pathsOf = ({ setting, value }: Entry): readonly string[] => {
    if (setting === 'include' || setting === 'include_dir' || setting === 'hba_file') return [resolve(dataDir, value)];
    if (TLS_FILE.test(setting)) return TRUE.test(inForce.get('ssl')?.value ?? '') ? [resolve(dataDir, value)] : [];
    if (setting === 'unix_socket_directories') return itemsOf(value).filter((item) => isAbsolute(item));
    if (!/^(?:shared|session)_preload_libraries$/.test(setting)) return [];
    return itemsOf(value).flatMap((name) => libraryPath(name, binDir) ?? []);
  };
  return entries
    .filter((entry) => entry.setting.startsWith('include') || inForce.get(entry.setting) === entry)
    .flatMap((entry) =>
      pathsOf(entry).map((path) => ({ setting: entry.setting, path, isAltered: entry.file === autoFile })),
    )
    .filter(({ path }) => !`${path}/`.startsWith(join(dataDir, '/')));
}

/** The values of the `lc_` settings. Reads the configuration as `owner`. */
export function namedLocales(paths: Paths, owner: User): readonly string[] {
  const inForce = new Map(
    entriesOf(paths, owner).flatMap(({ setting, value }) => (setting.startsWith('lc_') ? [[setting, value]] : [])),
  );
  return [...new Set(inForce.values())].filter((value) => value !== '');
}

/** The C library warns of a locale that it cannot load. */
export function hasLocale(name: string): boolean {
  return !spawnSync('locale', { env: { PATH: '/usr/bin:/bin', LC_ALL: name }, encoding: 'utf8' }).stderr;
}

/** Reads the configuration as `owner`, so the server need not run. */
export function hbaFileOf(paths: Paths, owner: User): string {
  const { dataDir, configFile } = paths;
  const named = entriesOf(paths, owner).findLast(({ setting }) => setting === 'hba_file');
  return named === undefined ? join(dirname(configFile), 'pg_hba.conf') : resolve(dataDir, named.value);
}

interface Entry {
  readonly file: string;
  readonly setting: string;
  /** The path of an include directive is absolute. */
  readonly value: string;
}

const AUTO_NAME = 'postgresql.auto.conf';

function entriesOf({ dataDir, configFile }: Paths, owner: User): readonly Entry[] {
  return asUser(owner, () => [configFile, join(dataDir, AUTO_NAME)].flatMap((file) => entriesIn(file, [])));
}

const LINE = /^[ \t]*([\w.]+)[ \t]*=?[ \t]*(?:'((?:[^'\\\n]|''|\\.)*)'|([^\s#']+))/gm;

/** In the order in which PostgreSQL reads them. `parents` are the files that include this one. */
function entriesIn(file: string, parents: readonly string[]): readonly Entry[] {
  if (parents.includes(file)) return [];
  return [...readOrEmpty(file).matchAll(LINE)].flatMap(([, name = '', quoted, bare = '']) => {
    const setting = name.toLowerCase();
    const value = quoted?.replaceAll(/['\\](.)/g, '$1') ?? bare;
    if (!/^include(?:_dir|_if_exists)?$/.test(setting)) return [{ file, setting, value }];
    const path = resolve(dirname(file), value);
    const included = setting === 'include_dir' ? configFilesIn(path) : [path];
    return [{ file, setting, value: path }, ...included.flatMap((each) => entriesIn(each, [...parents, file]))];
  });
}

function itemsOf(list: string): readonly string[] {
  return list.split(',').flatMap((item) => item.trim().replaceAll('"', '') || []);
}

/** Undefined if it is not in a usual place, so that no host is refused on a guess. */
function libraryPath(library: string, binDir: string): string | undefined {
  const name = library.replace(/^\$libdir\//, '');
  return (isAbsolute(name) ? [name] : LIBRARY_DIRS.map((directory) => join(directory, name)))
    .flatMap((path) => [`${path}.so`, path])
    .find((path) => existsSync(resolve(binDir, path)));
}
