// Finds what the catalog of each database needs from the host, and checks that the host has it.

import { constants, existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as z from 'zod/mini';
import { errorCode, errorMessage } from '../../../../platform/errors.js';
import { within } from '../../../../platform/timers.js';
import { openLocal, using } from '../../host/connect.js';
import { isAccessible } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import type { Session } from '../../sql/session.js';
import type { LibraryTrials } from './library-trials.js';

const needsSchema = z.object({
  extensions: z.array(z.object({ name: z.string(), version: z.string() })),
  libraries: z.array(z.object({ name: z.string(), symbols: z.array(z.string()) })),
  dictionaries: z.array(z.object({ template: z.string(), options: z.string() })),
  /** The names are quoted. */
  collations: z.array(z.object({ name: z.string(), oid: z.string() })),
  default_collation: z.nullable(z.string()),
});

export interface DatabaseNeeds extends Pick<z.output<typeof needsSchema>, 'extensions' | 'libraries' | 'dictionaries'> {
  /** What has failed on this host. */
  readonly missing: readonly string[];
  readonly collations: Readonly<Record<string, string>>;
}

/** Objects with lower OIDs were made by initdb. */
const FIRST_USER_OID = 16_384;
const TIMEOUT_MS = 3000;

function needsQuery(version: number): string {
  const ofDatabase =
    version >= 150_000
      ? 'pg_database_collation_actual_version(oid)'
      : `(select pg_collation_actual_version(min(c.oid)) from pg_collation c
          where collprovider = 'c' and collcollate !~ '^(C|POSIX)($|[.])' and datcollate !~ '^(C|POSIX)($|[.])')`;
  return `set statement_timeout = ${TIMEOUT_MS}; select json_build_object(
    'extensions', array(select json_build_object('name', extname, 'version', extversion) from pg_extension),
    'libraries', array(select json_build_object('name', probin, 'symbols', array_agg(distinct prosrc))
      from pg_proc where oid >= ${FIRST_USER_OID} and probin is not null group by probin),
    'dictionaries', array(select json_build_object('template', tmplname, 'options', dictinitoption)
      from pg_ts_dict join pg_ts_template t on t.oid = dicttemplate where dictinitoption is not null),
    'collations', array(select json_build_object('name', oid::regcollation, 'oid', oid) from pg_collation
      where collname not in ('default', 'C', 'POSIX')
        and oid in (select refobjid from pg_depend where refclassid = 'pg_collation'::regclass and objid >= ${FIRST_USER_OID})),
    'default_collation', (select ${ofDatabase} from pg_database where datname = current_database()))`;
}

/** A locale or a library that cannot be loaded. Any other error says nothing about the host. */
const HOST_ERRORS = /^(?:22023|58P01|XX000|0A000)$/;

/** Rejects if the database cannot be examined now. */
export function needsOf(site: Site, database: string, version: number): Promise<DatabaseNeeds> {
  const onTimeout = () => Promise.reject(new Error('it does not respond'));
  return using(openLocal(site, { database }), (session) =>
    within({ timers: site.timers, timeoutMs: 2 * TIMEOUT_MS, work: examine(session, database, version), onTimeout }),
  );
}

async function examine(session: Session, database: string, version: number): Promise<DatabaseNeeds> {
  const refusal = await session.ready.then(() => null, hostError);
  if (refusal !== null) {
    const missing = [`what a login to the database ${database} needs (${refusal})`];
    return { extensions: [], libraries: [], dictionaries: [], collations: {}, missing };
  }
  const {
    collations: used,
    default_collation: ofDatabase,
    ...needs
  } = await session.json(needsQuery(version), needsSchema);
  const [missing, collations] = [new Array<string>(), new Map<string, string>()];
  if (ofDatabase !== null) collations.set(`the collation of the database ${database}`, ofDatabase);
  for (const { name, oid } of used) {
    // Only a comparison loads the locale.
    const query = `select pg_collation_actual_version(${oid}) as version, 'a' < 'b' collate ${name}`;
    const rows = await session.query(query).catch(hostError);
    if (typeof rows === 'string') missing.push(`the locale of the collation ${name}`);
    else collations.set(`the collation ${name}`, rows[0]?.['version'] ?? '');
  }
  return { ...needs, missing, collations: Object.fromEntries(collations) };
}

function hostError(error: unknown): string {
  if (!HOST_ERRORS.test(errorCode(error))) throw error;
  return errorMessage(error);
}

const hostSchema = z.object({
  libdir: z.string(),
  sharedir: z.string(),
  library_path: z.string(),
  extensions: z.record(z.string(), z.nullable(z.string())),
  preloads: z.array(z.string()),
  tablespaces: z.array(z.object({ name: z.string(), oid: z.string() })),
});
type Host = z.output<typeof hostSchema>;

const HOST = `select json_build_object(
  'libdir', (select setting from pg_config where name = 'PKGLIBDIR'),
  'sharedir', (select setting from pg_config where name = 'SHAREDIR'),
  'library_path', current_setting('dynamic_library_path'),
  'extensions', (select coalesce(json_object_agg(name, default_version), '{}') from pg_available_extensions()),
  'preloads', array(select line from pg_db_role_setting, unnest(setconfig) line where line ~ '^(session|local)_preload_libraries='),
  'tablespaces', array(select json_build_object('name', spcname, 'oid', oid) from pg_tablespace where oid >= ${FIRST_USER_OID}))`;

/** As noun phrases that are the same on every host. */
export async function missingFor(
  site: Site,
  session: Session,
  all: readonly DatabaseNeeds[],
  trials: LibraryTrials,
): Promise<readonly string[]> {
  const host = await session.json(HOST, hostSchema);
  const preloads = host.preloads.flatMap(preloadsIn).map((name) => ({ name, symbols: [] }));
  const unusable: (readonly string[])[] = [];
  for (const library of [...all.flatMap((needs) => needs.libraries), ...preloads])
    unusable.push(await missingLibrary(library, libraryFile(site, host, library.name), trials));
  const files = new Set(all.flatMap(({ dictionaries }) => dictionaries.flatMap(filesOf)));
  const missing = [
    ...all.flatMap((needs) => needs.missing),
    ...all.flatMap(({ extensions }) => extensions.flatMap((extension) => missingExtension(host, extension))),
    ...unusable.flat(),
    ...[...files].flatMap((name) =>
      isAccessible(join(host.sharedir, 'tsearch_data', name), constants.R_OK) ? [] : `the text search file ${name}`,
    ),
    ...host.tablespaces.flatMap(({ name, oid }) =>
      isAccessible(join(site.dataDir, 'pg_tblspc', oid), constants.W_OK)
        ? []
        : `a writable directory for the tablespace ${name}`,
    ),
  ];
  return [...new Set(missing)].toSorted();
}

/** Any role may set `local_preload_libraries` for itself. Like the server, the agent must load only plugins for it. */
function preloadsIn(line: string): readonly string[] {
  const names = librariesIn(line.slice(line.indexOf('=') + 1));
  if (!line.startsWith('local')) return names;
  const plugins = names.map((name) => name.replace(/^\$libdir\/plugins\//, ''));
  return plugins.flatMap((name) => (name.includes('/') ? [] : `$libdir/plugins/${name}`));
}

/** The names in a setting such as `shared_preload_libraries`. */
export function librariesIn(value: string): readonly string[] {
  return value.split(',').flatMap((name) => name.trim().replaceAll('"', '') || []);
}

/** A newer package serves an older catalog, so that a standby can be upgraded first. */
function missingExtension(
  { extensions }: Host,
  { name, version }: DatabaseNeeds['extensions'][number],
): readonly string[] {
  const available = extensions[name];
  if (available === undefined) return [`the extension ${name}`];
  const isOlder = available !== null && available.localeCompare(version, 'en', { numeric: true }) < 0;
  return isOlder ? [`version ${version} of the extension ${name}`] : [];
}

async function missingLibrary(
  { name, symbols }: DatabaseNeeds['libraries'][number],
  file: string | undefined,
  trials: LibraryTrials,
): Promise<readonly string[]> {
  if (file === undefined) return [`the library ${name}`];
  const trial = await trials.of(file);
  if (trial === null) return [];
  if (trial.failure !== null) return [`a library ${name} that can be loaded (${trial.failure})`];
  return symbols.flatMap((symbol) =>
    trial.symbols.has(symbol) ? [] : `the function ${symbol} in the library ${name}`,
  );
}

/** Searches as PostgreSQL does. */
function libraryFile({ dataDir }: Site, { libdir, library_path: path }: Host, name: string): string | undefined {
  const along = (file: string): readonly string[] => path.split(':').map((directory) => `${directory}/${file}`);
  // Version 18 also searches the path for a name that begins with $libdir.
  const candidates = name.includes('/') ? [name, ...along(name.replace(/^\$libdir\//, ''))] : along(name);
  return candidates
    .map((file) => resolve(dataDir, file.replace(/^\$libdir/, libdir)))
    .map((file) => (existsSync(`${file}.so`) ? `${file}.so` : file))
    .find((file) => isAccessible(file, constants.R_OK));
}

const SUFFIXES: Readonly<Record<string, string>> = {
  dictfile: 'dict',
  afffile: 'affix',
  stopwords: 'stop',
  synonyms: 'syn',
  rules: 'rules',
};

function filesOf({ template, options }: DatabaseNeeds['dictionaries'][number]): readonly string[] {
  return [...options.matchAll(/(\w+) = '(\w+)'/g)].flatMap(([, option = '', name]) => {
    const suffix = template === 'thesaurus' && option === 'dictfile' ? 'ths' : SUFFIXES[option.toLowerCase()];
    return suffix === undefined ? [] : `${name}.${suffix}`;
  });
}
