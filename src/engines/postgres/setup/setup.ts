// Prepares the local PostgreSQL server for a cluster. The agent does most of it once it runs: this checks that it can,
// describes the installation to it, and makes room for a clone.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { chown, mkdir, rmdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import * as z from 'zod/mini';
import { AppError } from '../../../platform/errors.js';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import {
  COPY_SUFFIX,
  stepsAs,
  unusedPath,
  writeSteps,
  type NewFile,
  type Step,
} from '../../../platform/files/steps.js';
import { asUser, userNamed } from '../../../platform/users.js';
import {
  refusal,
  REPLACE_DATA_HINT,
  type EngineSetup,
  type FoundServer,
  type GroupEntry,
  type MasterRequest,
  type Preparation,
  type ReplicaRequest,
} from '../../contract/setup.js';
import { isAdopted } from '../agent/rejoin/copy-data.js';
import { linksOf, putDataBack, setDataAside } from '../agent/rejoin/data-files.js';
import { contentOf, standbySignal, systemIdOf } from '../host/data-directory.js';
import type { PostgresGroup } from '../host/keys.js';
import type { Owner } from '../host/owner.js';
import { workDirOf } from '../host/site.js';
import { trustRules } from '../host/trust-rules.js';
import { firstValue } from '../sql/session.js';
import { accessSteps } from './agent-access.js';
import { surveyOf } from './deployment.js';
import { cloneStep, isRunning, workDirSteps } from './hand-over.js';
import { invitationSteps, isOnNetwork, planPrimary, planStandby } from './in-place.js';
import { runningInstallations, type Installation } from './installations.js';
import { requireNoOwnTls, signalReload } from './issued-tls.js';
import { control, withSession, type Local } from './local.js';
import { hasLocale, hbaFileOf, namedFiles, namedFileSchema, namedLocales } from './named-files.js';
import { isHeld } from './patroni-hold.js';
import { hasDataDir, memberOf, type Member } from './patroni-member.js';
import { readPatroniFile, type PatroniFile } from './patroni-file.js';
import { byHand, planFollower, planLeader, predecessorOf } from './patroni-takeover.js';

const descriptionSchema = z.object({
  version: z.string(),
  systemId: z.string(),
  dataDir: z.string(),
  configFile: z.string(),
  /** The configuration outside the data directory, which a clone does not include, by relative path. */
  files: z.record(z.string(), z.string()),
  namedFiles: z.readonly(z.array(namedFileSchema)),
  locales: z.readonly(z.array(z.string())),
  tablespaces: z.readonly(z.array(z.string())),
  trustRules: z.readonly(z.array(z.string())),
});

type Description = z.output<typeof descriptionSchema>;

export const postgresSetup: EngineSetup = {
  async find({ configFiles, supervisorFile, known }) {
    const named = supervisorFile === undefined ? null : readPatroniFile(supervisorFile);
    const written = known.flatMap(({ group, port }) => installationIn(group, port) ?? []);
    const running = runningInstallations().filter(
      ({ configFile, dataDir }) =>
        (configFiles.length === 0 || configFiles.includes(configFile)) &&
        (named === null || hasDataDir(named, dataDir)) &&
        !written.some((each) => each.dataDir === dataDir),
    );
    return [
      ...written.map((each) => foundServer(each, true, named)),
      ...running.map((each) => foundServer(each, false, named)),
    ];
  },

  describe(group): Description | null {
    const local = installationIn(group, 0);
    if (local === null || contentOf(local) !== 'database') return null;
    const { dataDir, configFile } = local;
    const directory = dirname(configFile);
    const files = asUser(ownerOf(local), () =>
      (directory === dataDir ? [] : readdirSync(directory, { recursive: true, encoding: 'utf8' }))
        .filter((name) => name.endsWith('.conf') && isReadable(join(directory, name)))
        .map((name) => [name, readFileSync(join(directory, name), 'utf8')] as const),
    );
    return {
      version: versionOf(local),
      systemId: systemIdOf(local),
      dataDir,
      configFile,
      files: Object.fromEntries(files),
      namedFiles: namedFiles(local, ownerOf(local)),
      locales: namedLocales(local, ownerOf(local)),
      tablespaces: [...linksOf(dataDir).tablespaces.values()].filter((path) => path.startsWith('/')),
      trustRules: asUser(ownerOf(local), () => trustRules(hbaFileOf(local, ownerOf(local)))),
    };
  },

  async reloadTls(group, { port }) {
    const local = installationIn(group, port);
    if (local === null || !existsSync(join(local.dataDir, 'postmaster.pid'))) return;
    await signalReload(local, ownerOf(local));
  },

  verifyingClient: ({ host, port }, caFile) =>
    `psql 'host=${host} port=${port} sslmode=verify-full sslrootcert=${caFile}'`,
};

function installationIn(group: GroupEntry, port: number): Installation | null {
  const { postgres } = group.engineKeys as PostgresGroup['engineKeys'];
  if (postgres === undefined) return null;
  const { data_dir: dataDir, bin_dir: binDir, config_file: configFile, start } = postgres;
  const unit = start[0] === 'systemctl' ? (start.at(-1) ?? null) : null;
  return { dataDir, binDir, configFile: configFile ?? join(dataDir, 'postgresql.conf'), unit, port };
}

function isReadable(file: string): boolean {
  return statSync(file, { throwIfNoEntry: false })?.isFile() === true && readOrEmpty(file) !== '';
}

/** An interrupted command may have moved the directory away. Throws AppError E_SETUP if it belongs to root. */
function ownerOf({ dataDir }: Installation): Owner {
  const { uid } = statSync(existsSync(dataDir) ? dataDir : workDirOf({ data_dir: dataDir }));
  if (uid !== 0) return userNamed(String(uid));
  throw new AppError('E_SETUP', `${dataDir} belongs to root`, { hint: 'Give it to the user that runs PostgreSQL.' });
}

/** Empty without a database. */
function versionOf({ dataDir }: Installation): string {
  return readOrEmpty(join(dataDir, 'PG_VERSION')).trim();
}

const NO_CHANGE = { steps: [], later: [] };

/** `named` is the file of `--from`. */
function foundServer(installation: Installation, isListed: boolean, named: PatroniFile | null): FoundServer {
  const { dataDir, binDir, configFile, unit, port } = installation;
  const title = `PostgreSQL on port ${port}`;
  const local = {
    ...installation,
    title,
    isListed,
    owner: ownerOf(installation),
    workDir: workDirOf({ data_dir: dataDir }),
  };
  // A repeated command leaves the server to its agent, which starts even a master as a standby.
  const isManaged = isListed && isAdopted(local);
  const member = memberOf(local);
  const leaving = member !== null && (member.file.path === named?.path || isHeld(member)) ? member : null;
  const planFirst = (request: MasterRequest) => {
    if (leaving?.unit.isActive === true) return planLeader(leaving, request);
    if (named === null) return planPrimary(local, request);
    throw refusal(
      `no systemd unit runs Patroni with ${named.path}`,
      `Name the file of a running unit. ${byHand(named)}`,
    );
  };
  return {
    title,
    port,
    ...(leaving !== null && { predecessor: predecessorOf(leaving) }),
    keys: {
      'postgres.data_dir': dataDir,
      'postgres.bin_dir': binDir,
      'postgres.config_file': dirname(configFile) === dataDir ? undefined : configFile,
      'postgres.start': unit === null || leaving !== null ? undefined : ['systemctl', 'start', unit],
      'postgres.allow_restart': true,
    },
    planMaster: async (request) => ({
      password: request.newPassword,
      ...(isManaged ? NO_CHANGE : await planFirst(request)),
    }),
    planReplica: async (request) =>
      isManaged
        ? NO_CHANGE
        : { ...(await planReplica(local, request, leaving)), keyOwner: request.issued ? local.owner : undefined },
  };
}

/** Objects that `initdb` has not created have an OID of at least 16384. */
const OWN_OBJECTS = `select (select count(*) from pg_database where oid >= 16384)
  + (select count(*) from pg_roles where oid >= 16384) + (select count(*) from pg_class where oid >= 16384)`;

async function planReplica(local: Local, request: ReplicaRequest, leaving: Member | null): Promise<Preparation> {
  const master = descriptionSchema.safeParse(request.description).data;
  const later = [cloneText(local)];
  if (!existsSync(local.dataDir)) return { steps: stepsAs(local.owner, () => [emptyDirectoryStep(local)]), later };
  if (contentOf(local) !== 'database') return { steps: [], later };
  if (master !== undefined && master.version !== versionOf(local)) {
    throw new AppError(
      'E_SETUP',
      `${local.title} has version ${versionOf(local)}, but the group has ${master.version}`,
      {
        hint: `Nothing was changed. Install and start PostgreSQL ${master.version} on this host.`,
      },
    );
  }
  // Hosts made from one image share a system identifier, but not their data.
  if (!existsSync(standbySignal(local))) return planClone(local, request, master);
  if (master === undefined) {
    throw refusal(
      `${local.title} is a standby, but the inviting host has no database to compare it with`,
      "Run ts invite on the master's host, and use that token.",
    );
  }
  if (master.systemId !== systemIdOf(local)) return planClone(local, request, master);
  if (leaving !== null && isHeld(leaving) && isRunning(local)) return planFollower(leaving, request);
  // A stopped server is found only by a repeated command, which has passed the checks before.
  return isRunning(local)
    ? planStandby(local, request)
    : { steps: [...workDirSteps(local), ...invitationSteps(local)], later: [] };
}

function cloneText({ dataDir }: Local): string {
  return `clone the master's database into ${dataDir}`;
}

async function planClone(local: Local, request: ReplicaRequest, master: Description | undefined): Promise<Preparation> {
  const isUp = isRunning(local);
  if (isUp) await requireReplaceable(local, request);
  if (statSync(local.dataDir).dev !== statSync(dirname(local.dataDir)).dev) {
    throw new AppError('E_SETUP', `${local.dataDir} is a mount point, which a clone cannot replace`, {
      hint: 'Nothing was changed. Move the data directory to a subdirectory of the mount point.',
    });
  }
  if (master !== undefined) requireNamedFiles(local, master, request);
  requireLocales(master?.locales ?? []);
  const [hbaFile, isSandboxed] = [hbaFileOf(local, local.owner), request.isService];
  const ofFiles = () => [...configCopies(local, master).flatMap(writeSteps), moveStep(local)];
  const steps = [
    ...(await accessSteps(local, { hbaFile, isSandboxed, tablespaces: master?.tablespaces ?? [] })),
    ...workDirSteps(local),
    ...(isUp ? [stopStep(local)] : []),
    ...stepsAs(local.owner, ofFiles),
    cloneStep(local, isSandboxed),
  ];
  return { steps, later: [cloneText(local)], exposed: isOnNetwork(request) ? trustRulesOfClone(local, master) : [] };
}

function requireReplaceable(local: Local, { replacesData, issued }: ReplicaRequest): Promise<void> {
  return withSession(local, async (session) => {
    await surveyOf(local, session);
    if (issued !== undefined) await requireNoOwnTls(local, session, issued);
    if (replacesData || firstValue(await session.query(OWN_OBJECTS)) === '0') return;
    const message = `${local.title} has databases, tables or roles, which the master's data would replace`;
    throw new AppError('E_SETUP', message, { hint: REPLACE_DATA_HINT });
  });
}

/** The clone has the master's pg_hba.conf if that is copied with the data or with the configuration. */
function trustRulesOfClone(local: Local, master: Description | undefined): readonly string[] {
  const hbaFile = hbaFileOf(local, local.owner);
  const isCopied =
    dirname(hbaFile) === local.dataDir || configCopies(local, master).some(({ path }) => path === hbaFile);
  if (!isCopied) return asUser(local.owner, () => trustRules(hbaFile));
  return master?.trustRules.map((rule) => `${rule} (copied from the master)`) ?? [];
}

/** Throws AppError E_SETUP if the clone would not start here. Certificates and keys are never sent to another host. */
function requireNamedFiles(local: Local, master: Description, { issued }: ReplicaRequest): void {
  const isConfigCloned = [local, master].every(({ dataDir, configFile }) => dirname(configFile) === dataDir);
  const copied = [...configCopies(local, master).map(({ path }) => path), issued?.certFile, issued?.keyFile];
  const missing = master.namedFiles
    .filter(({ isAltered }) => isAltered || isConfigCloned || hasSameLayout(local, master))
    .map(({ setting, path }) => ({ setting, path: resolve(local.binDir, path) }))
    .filter(({ path }) => !existsSync(path) && !copied.includes(path))
    .map(({ setting, path }) => `${path} (${setting})`);
  if (missing.length === 0) return;
  throw new AppError('E_SETUP', `this host lacks files that the master's configuration names: ${missing.join(', ')}`, {
    hint: "Nothing was changed. Put them at those paths, with the same owner and mode as on the master's host. For a library, install its package. Then repeat the command.",
  });
}

/** Even with a configuration of its own, a clone needs them for the master's databases. */
function requireLocales(locales: readonly string[]): void {
  const missing = locales.find((name) => !hasLocale(name));
  if (missing === undefined) return;
  throw refusal(
    `this host lacks the locale ${missing}, which the master uses`,
    'Install it, and repeat the command. On Debian, enable it in /etc/locale.gen, and run locale-gen.',
  );
}

function hasSameLayout({ dataDir, configFile }: Local, master: Description): boolean {
  return master.dataDir === dataDir && master.configFile === configFile;
}

/** The files name the paths of their own host, so they fit only a host with the same layout. */
function configCopies(local: Local, master: Description | undefined): readonly NewFile[] {
  if (master === undefined || !hasSameLayout(local, master)) return [];
  const { configFile, owner } = local;
  const escaping = Object.keys(master.files).find((name) => !name.endsWith('.conf') || name.split('/').includes('..'));
  if (escaping !== undefined) {
    throw refusal(
      `the invitation names ${JSON.stringify(escaping)}, which is no configuration file below ${dirname(configFile)}`,
      'It was not made by ts invite. See docs/guides/secret.md#after-a-leak',
    );
  }
  return Object.entries(master.files)
    .map(([name, text]) => ({ path: join(dirname(configFile), name), text, mode: 0o640, owner }))
    .filter(({ path }) => existsSync(dirname(path)));
}

function stopStep(local: Local): Step {
  return {
    text: `stop ${local.title}`,
    apply: () => control(local, 'stop'),
    undo: async () => (isRunning(local) ? undefined : control(local, 'start')),
  };
}

/** As in `ts reinit`, the WAL and the tablespaces go along, and the clone gets a separate WAL directory back. */
function moveStep(local: Local): Step {
  const [copy, links] = [unusedPath(`${local.dataDir}${COPY_SUFFIX}`), linksOf(local.dataDir)];
  return {
    text: `move ${local.dataDir} to ${copy}${links.wal === null ? '' : `, and keep ${links.wal} for the WAL`}`,
    apply: () => setDataAside(local, copy),
    undo: () => putDataBack(local, copy, links),
  };
}

function emptyDirectoryStep({ dataDir, owner }: Local): Step {
  return {
    text: `create an empty ${dataDir}`,
    apply: () => mkdir(dataDir, { mode: 0o700 }).then(() => chown(dataDir, owner.uid, owner.gid)),
    undo: async () => (existsSync(dataDir) ? rmdir(dataDir) : undefined),
  };
}
