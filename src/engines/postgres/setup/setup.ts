// Prepares the local PostgreSQL server for a cluster. The agent does most of it once it runs: this only describes the
// installation to it, and makes room for a clone.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { chown, mkdir, rename, rmdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import * as z from 'zod/mini';
import { AppError, errorMessage } from '../../../platform/errors.js';
import {
  COPY_SUFFIX,
  copySteps,
  stepsAs,
  unusedPath,
  writeSteps,
  type NewFile,
  type Step,
} from '../../../platform/files/steps.js';
import { asUser, userNamed } from '../../../platform/users.js';
import {
  REPLACE_DATA_HINT,
  type EngineSetup,
  type FoundServer,
  type GroupEntry,
  type ReplicaRequest,
} from '../../contract/setup.js';
import { contentOf, readOrEmpty, readPidFile, standbySignal, systemIdOf } from '../host/data-directory.js';
import type { PostgresGroup } from '../host/keys.js';
import type { Owner } from '../host/owner.js';
import { query, runningInstallations, runProgram, type Installation } from './installations.js';
import { namedFiles, namedFileSchema } from './named-files.js';

const descriptionSchema = z.object({
  version: z.string(),
  systemId: z.string(),
  dataDir: z.string(),
  configFile: z.string(),
  /** The configuration outside the data directory, which a clone does not include, by relative path. */
  files: z.record(z.string(), z.string()),
  namedFiles: z.readonly(z.array(namedFileSchema)),
});

type Description = z.output<typeof descriptionSchema>;

export const postgresSetup: EngineSetup = {
  async find({ configFiles, known }) {
    const written = known.flatMap(({ group, port }) => installationIn(group, port) ?? []);
    const running = runningInstallations().filter(
      ({ configFile, dataDir }) =>
        (configFiles.length === 0 || configFiles.includes(configFile)) &&
        !written.some((each) => each.dataDir === dataDir),
    );
    return [...written.map((each) => foundServer(each, true)), ...running.map((each) => foundServer(each, false))];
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
    };
  },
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
  const { uid } = statSync(existsSync(dataDir) ? dataDir : `${dataDir}${COPY_SUFFIX}`);
  if (uid !== 0) return userNamed(String(uid));
  throw new AppError('E_SETUP', `${dataDir} belongs to root`, { hint: 'Give it to the user that runs PostgreSQL.' });
}

/** Empty without a database. */
function versionOf({ dataDir }: Installation): string {
  return readOrEmpty(join(dataDir, 'PG_VERSION')).trim();
}

interface Local extends Installation {
  readonly title: string;
  readonly owner: Owner;
  /** Whether quorate.yaml lists it already. */
  readonly isListed: boolean;
}

function foundServer(installation: Installation, isListed: boolean): FoundServer {
  const { dataDir, binDir, configFile, unit, port } = installation;
  const title = `PostgreSQL on port ${port}`;
  const local = { ...installation, title, isListed, owner: ownerOf(installation) };
  return {
    title,
    port,
    keys: {
      'postgres.data_dir': dataDir,
      'postgres.bin_dir': binDir,
      'postgres.config_file': dirname(configFile) === dataDir ? undefined : configFile,
      'postgres.start': unit === null ? undefined : ['systemctl', 'start', unit],
      'postgres.allow_restart': true,
    },
    planMaster: async ({ newPassword }) => ({ password: newPassword, ...(await planMaster(local)) }),
    planReplica: (request) => planReplica(local, request),
  };
}

function ask(local: Local, sql: string): Promise<string> {
  return query(local, local.owner, sql).catch((cause: unknown) => {
    throw new AppError('E_SETUP', `cannot use ${local.title}: ${errorMessage(cause)}`, {
      cause,
      hint: `Nothing was changed. The server must be running, and needs this first line in pg_hba.conf: local all ${local.owner.name} peer`,
    });
  });
}

async function planMaster(local: Local): ReturnType<FoundServer['planReplica']> {
  const [isStandby, hbaFile = ''] = (await ask(local, "select pg_is_in_recovery(), current_setting('hba_file')")).split(
    '|',
  );
  // Once the agent manages a server, it starts it as a standby.
  if (isStandby === 't' && !local.isListed) {
    throw new AppError('E_SETUP', `${local.title} is a standby`, {
      hint: 'Nothing was changed. Run this command on the host of the primary, and then join this host.',
    });
  }
  return {
    steps: stepsAs(local.owner, () =>
      [hbaFile, join(local.dataDir, 'postgresql.auto.conf')].flatMap((file) => copySteps(file)),
    ),
    later: [
      `create the role quorate in ${local.title}, admit it in ${hbaFile}, and enable replication (docs/reference/postgres.md#settings)`,
      `restart ${local.title} once, if those settings need it`,
    ],
  };
}

/** Objects that `initdb` has not created have an OID of at least 16384. */
const OWN_OBJECTS = `select (select count(*) from pg_database where oid >= 16384)
  + (select count(*) from pg_roles where oid >= 16384) + (select count(*) from pg_class where oid >= 16384)`;

async function planReplica(local: Local, request: ReplicaRequest): ReturnType<FoundServer['planReplica']> {
  const master = descriptionSchema.safeParse(request.description).data;
  const later = [`clone the master's database into ${local.dataDir}`];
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
  const isCopy = existsSync(standbySignal(local)) && (master === undefined || master.systemId === systemIdOf(local));
  if (isCopy) return { steps: [], later: [] };
  // A stopped server is found only by a repeated command, which has passed this check before.
  const isRunning = readPidFile(local) !== null;
  if (isRunning && !request.replacesData && (await ask(local, OWN_OBJECTS)) !== '0') {
    const message = `${local.title} has databases, tables or roles, which the master's data would replace`;
    throw new AppError('E_SETUP', message, { hint: REPLACE_DATA_HINT });
  }
  if (statSync(local.dataDir).dev !== statSync(dirname(local.dataDir)).dev) {
    throw new AppError('E_SETUP', `${local.dataDir} is a mount point, which a clone cannot replace`, {
      hint: 'Nothing was changed. Move the data directory to a subdirectory of the mount point.',
    });
  }
  if (master !== undefined) requireNamedFiles(local, master);
  const ofFiles = () => [
    ...configCopies(local, master).flatMap(writeSteps),
    moveStep(local),
    emptyDirectoryStep(local),
  ];
  return { steps: [...(isRunning ? [stopStep(local)] : []), ...stepsAs(local.owner, ofFiles)], later };
}

/** Throws AppError E_SETUP if the clone would not start here. Certificates and keys are never sent to another host. */
function requireNamedFiles(local: Local, master: Description): void {
  const isConfigCloned = [local, master].every(({ dataDir, configFile }) => dirname(configFile) === dataDir);
  const copied = configCopies(local, master).map(({ path }) => path);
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

function hasSameLayout({ dataDir, configFile }: Local, master: Description): boolean {
  return master.dataDir === dataDir && master.configFile === configFile;
}

/** The files name the paths of their own host, so they fit only a host with the same layout. */
function configCopies(local: Local, master: Description | undefined): readonly NewFile[] {
  if (master === undefined || !hasSameLayout(local, master)) return [];
  const { configFile, owner } = local;
  return Object.entries(master.files)
    .map(([name, text]) => ({ path: join(dirname(configFile), name), text, mode: 0o640, owner }))
    .filter(({ path }) => existsSync(dirname(path)));
}

function stopStep({ title, unit, dataDir, binDir, configFile, owner }: Local): Step {
  const pgCtl = [join(binDir, 'pg_ctl'), '--wait', '--pgdata', dataDir];
  const start = ['--log', join(dataDir, 'server.log'), '--options', `--config-file=${configFile}`, 'start'];
  const control = (verb: string, args: readonly string[]) =>
    unit === null ? runProgram([...pgCtl, ...args], owner) : runProgram(['systemctl', verb, unit]);
  return {
    text: `stop ${title}`,
    apply: () => control('stop', ['stop']),
    undo: async () => (readPidFile({ dataDir }) === null ? control('start', start) : undefined),
  };
}

function moveStep({ dataDir }: Local): Step {
  const copy = unusedPath(`${dataDir}${COPY_SUFFIX}`);
  return {
    text: `move ${dataDir} to ${copy}`,
    apply: () => rename(dataDir, copy),
    undo: async () => (existsSync(copy) ? rename(copy, dataDir) : undefined),
  };
}

function emptyDirectoryStep({ dataDir, owner }: Local): Step {
  return {
    text: `create an empty ${dataDir}`,
    apply: () => mkdir(dataDir, { mode: 0o700 }).then(() => chown(dataDir, owner.uid, owner.gid)),
    undo: async () => (existsSync(dataDir) ? rmdir(dataDir) : undefined),
  };
}
