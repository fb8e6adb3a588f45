import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import type { DurableRecord } from '../../sentinel/index.js';
import { createKnownMonitors, type KnownMonitors } from '../monitor/known-monitors.js';
import { QUORATED_HELP, parseDaemonArguments } from '../monitor/arguments.js';
import { errorStack, AppError, EXIT } from '../platform/errors.js';
import { readVersion } from '../platform/files/package-file.js';
import type { MonitorConfig } from '../config/config.js';
import { driftIssues, requireKnownPort, type Records } from '../config/drift.js';
import { pathText } from '../config/file/path.js';
import { readConfig } from '../config/read.js';
import type { GroupParts, WatchedParts } from '../monitor/build-group.js';
import { createCredentials, reload, type CredentialConfig, type Credentials } from '../monitor/credentials.js';
import { createDaemon, type Daemon } from '../monitor/daemon.js';
import { createMonitorPorts } from '../monitor/open-ports.js';
import type { DropIn, DropInOptions } from '../monitor/drop-in/drop-in.js';
import { QUORATE_SENTINEL_HELP } from '../monitor/drop-in/help.js';
import { localAddressTowards } from '../platform/endpoint/own-address.js';
import { createLog, type OwnedLog } from '../platform/log.js';
import { resolveHost } from '../platform/endpoint/resolve-host.js';
import { withoutArguments } from '../platform/logged-error.js';
import { startSentinelScripts } from '../monitor/drop-in/scripts/sentinel-scripts.js';
import type { KnownSentinel, Scripts } from '../monitor/drop-in/sentinel-conf/conf.js';
import { ConfLineError, formatFatalConfigError } from '../monitor/drop-in/sentinel-conf/conf-error.js';
import { readSentinelConf } from '../monitor/drop-in/sentinel-conf/read.js';
import { toMonitorConfig } from '../monitor/drop-in/sentinel-conf/to-monitor-config.js';
import { openEventFile } from '../events/history/event-file.js';
import { createChannels } from '../events/notifications/create-channels.js';
import { openProgressFile } from '../events/notifications/progress-file.js';
import { createRunCommand } from '../platform/processes/run-command.js';
import { openStore } from '../store/store.js';
import { systemTimers } from '../platform/timers.js';

/** The program `quorated`. */
export async function runQuorated(argv: readonly string[]): Promise<void> {
  await orExit('quorated', async () => {
    const args = parseDaemonArguments(argv);
    if (args.kind === 'help') return void process.stdout.write(QUORATED_HELP);
    if (args.kind === 'version') return void process.stdout.write(`quorated ${await readVersion()}\n`);
    const { configFile, allowsSimulatedFailures } = args;
    const read = () => readConfig(configFile, { hostName: hostname() });
    await serve(read(), { ...NOTHING, readAgain: read, allowsSimulatedFailures });
  });
}

/** The program `quorate-sentinel`, in the place of `redis-sentinel`. */
export async function runQuorateSentinel(argv: readonly string[]): Promise<void> {
  await orExit('quorate-sentinel', async () => {
    if (argv.includes('--help') || argv.includes('-h')) return void process.stdout.write(QUORATE_SENTINEL_HELP);
    if (argv.includes('--version') || argv.includes('-v')) {
      return void process.stdout.write(`quorate-sentinel ${await readVersion()}\n`);
    }
    const conf = await readSentinelConf({ args: argv, workingDirectory: process.cwd(), resolveHost });
    const master = conf.groups[0]?.master;
    const localAddress = master === undefined ? '127.0.0.1' : await localAddressTowards(master);
    const config = toMonitorConfig(conf, { hostName: hostname(), localAddress });
    await serve(config, { ...config, readAgain: () => config, allowsSimulatedFailures: false });
  });
}

/** The settings of a monitor that are not in its configuration. */
interface Given extends Heritage {
  /** For tests: a client may end the process in the middle of a failover. */
  readonly allowsSimulatedFailures: boolean;
  /** Reads secrets and certificates again. Throws AppError for an invalid file. */
  readonly readAgain: () => CredentialConfig;
}

/** What a monitor may take over from the redis-sentinel that it replaces. */
interface Heritage {
  /** The other monitors in the file of that redis-sentinel. */
  readonly knownSentinels: readonly KnownSentinel[];
  /** The run ID, if there is no state file yet; null for a new one. */
  readonly runId: string | null;
  /** The first record of a group: the redis-sentinel may have voted. */
  readonly firstRecord: DurableRecord | null;
  readonly scripts: Scripts;
}

const NOTHING: Heritage = {
  knownSentinels: [],
  runId: null,
  firstRecord: null,
  scripts: { directory: '', groups: new Map() },
};

async function serve(config: MonitorConfig, given: Given): Promise<void> {
  const destination = config.logFile === null ? 'stdout' : { file: config.logFile };
  const owned = createLog({ level: config.logLevel, destination, name: config.name, onFault: complain });
  const version = await readVersion();
  const store = await openStore({
    file: config.stateFile,
    lockFile: config.lockFile,
    newRunId: () => given.runId ?? randomBytes(20).toString('hex'),
  });
  const eventFile = await openEventFile({ file: config.eventFile, log: owned.log, timers: systemTimers });
  const progressFile = await openProgressFile({
    file: join(dirname(config.eventFile), 'notifications.json'),
    log: owned.log,
    timers: systemTimers,
  });
  const credentials = createCredentials(config);
  const knownMonitors = createKnownMonitors({ timers: systemTimers });
  for (const { monitor, runId } of given.knownSentinels) knownMonitors.meet(monitor, runId);
  const daemon = createDaemon({
    config,
    credentials,
    knownMonitors,
    version,
    store,
    eventFile,
    progressFile,
    channels: createChannels({
      config: credentials.notifications,
      hostName: config.name,
      run: createRunCommand({ timers: systemTimers }),
      timers: systemTimers,
      nowUnixMs: Date.now,
    }),
    runId: store.runId,
    timers: systemTimers,
    log: owned.log,
    random: Math.random,
    nowUnixMs: Date.now,
    firstRecord: given.firstRecord,
    crash: () => process.exit(99),
  });
  const { allowsSimulatedFailures, readAgain, scripts } = given;
  process.on('SIGHUP', () => reload({ credentials, readAgain, links: daemon.links, log: owned.log }));
  const { records } = store;
  await open({ config, daemon, owned, credentials, knownMonitors, records, scripts, allowsSimulatedFailures });
}

async function open({ owned, records, knownMonitors, scripts: given, ...options }: Opening): Promise<void> {
  const { config, daemon } = options;
  const { log, close, lastLines } = owned;
  let dropIn: DropIn | null = null;
  const scripts = startSentinelScripts({
    scripts: given,
    groups: config.groups,
    supervisor: daemon.supervisor,
    timers: systemTimers,
    log,
  });
  const scriptCounts = scripts.counts;
  const ports = createMonitorPorts({ ...options, scriptCounts, log, lastLines, timers: systemTimers });
  const stop = async (): Promise<void> => {
    dropIn?.close();
    scripts.close();
    await ports.close();
    await daemon.close();
  };
  await orStop(stop, async () => {
    requireKnownPort(config, records);
    await ports.listen();
  });
  endInOrder(async (signal) => {
    log.info({ signal }, 'stopping');
    await stop();
    await close();
  });
  endOnDefect(log, close);
  const warnings = [
    ...config.warnings,
    ...driftWarnings(config, records),
    ...(options.allowsSimulatedFailures ? [UNSAFE] : []),
  ];
  for (const warning of warnings) log.warn({ warning }, 'configuration');
  await orStop(stop, async () => daemon.start(await loadGroupParts(config, daemon, log)));
  ports.admitPeers();
  dropIn = await maybeDropIn({ config, daemon, log, knownMonitors });
  log.info({ address: config.monitor, runId: daemon.supervisor.runId }, 'started');
}

const UNSAFE = '--allow-simulated-failures: a client that logs in can make this monitor end; it is for tests only';

interface Opening {
  readonly config: MonitorConfig;
  readonly daemon: Daemon;
  readonly owned: OwnedLog;
  readonly credentials: Credentials;
  readonly knownMonitors: KnownMonitors;
  /** The records that were on disk at the start. */
  readonly records: Records;
  readonly scripts: Scripts;
  readonly allowsSimulatedFailures: boolean;
}

/** After a change of members the file may differ from the table. The monitor uses the table, and warns the operator. */
function driftWarnings(config: MonitorConfig, records: Records): readonly string[] {
  return driftIssues(config, records).map(({ path, problem, hint }) => `${pathText(path)}: ${problem}; ${hint}`);
}

/** A failed start leaves nothing behind: no open port and no lock. */
async function orStop(stop: () => Promise<void>, begin: () => Promise<void>): Promise<void> {
  try {
    await begin();
  } catch (error) {
    await stop();
    throw error;
  }
}

/** This code is loaded after the RESP port is open, because it is the larger part of the program. */
async function loadGroupParts(
  config: MonitorConfig,
  daemon: Daemon,
  log: OwnedLog['log'],
): Promise<ReadonlyMap<string, GroupParts | WatchedParts>> {
  const { buildGroupParts } = await import('../monitor/build-group.js');
  return buildGroupParts({
    config,
    timers: systemTimers,
    log,
    nowUnixMs: Date.now,
    relayOf: (group) => daemon.relays.of(group),
    onFenceAttempt: (group, report) => daemon.reportFenceAttempt(group, report),
    onVirtualAddress: (group, { kind, text }) => {
      log.warn({ group, kind, text }, 'virtual address');
      daemon.reportVirtualAddress(group, { kind, text });
    },
    onVirtualAddressDoubt: (group, text) => {
      log.warn({ group, text }, text === null ? 'virtual addresses are as they should be again' : 'virtual address');
      daemon.reportVirtualAddressDoubt(group, text);
    },
  });
}

async function maybeDropIn(options: Omit<DropInOptions, 'timers'>): Promise<DropIn | null> {
  if (!options.config.groups.some((group) => group.discovers)) return null;
  const { startDropIn } = await import('../monitor/drop-in/drop-in.js');
  return startDropIn({ ...options, timers: systemTimers });
}

/** How long stopping may take, in ms. */
const STOP_TIMEOUT_MS = 5000;

function endInOrder(stop: (signal: string) => Promise<void>): void {
  let isStopping = false;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => {
      if (isStopping) process.exit(EXIT.failed);
      isStopping = true;
      systemTimers.after(STOP_TIMEOUT_MS, () => process.exit(EXIT.failed));
      void stop(signal).then(
        () => process.exit(EXIT.ok),
        () => process.exit(EXIT.failed),
      );
    });
  }
}

/** A defect ends the process. The service manager starts it again, and it continues from its state file. */
function endOnDefect(log: OwnedLog['log'], close: OwnedLog['close']): void {
  const end = (error: unknown): void => {
    log.error({ err: error }, 'defect: please report this');
    process.stderr.write(`quorate: a defect: ${withoutArguments(errorStack(error))}\n`);
    systemTimers.after(STOP_TIMEOUT_MS, () => process.exit(EXIT.bug));
    void close().then(() => process.exit(EXIT.bug));
  };
  process.on('uncaughtException', end);
  process.on('unhandledRejection', end);
}

type Program = 'quorated' | 'quorate-sentinel';

async function orExit(program: Program, run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (error) {
    process.stderr.write(failureText(program, error));
    process.exit(exitCodeOf(program, error));
  }
}

function failureText(program: string, error: unknown): string {
  if (error instanceof ConfLineError) return formatFatalConfigError(error);
  if (!(error instanceof AppError)) throw error;
  const hint = error.hint === '' ? '' : `${program}: ${error.hint}\n`;
  return `${program}: ${error.message} [${error.code}]\n${hint}`;
}

/** Programs that start a redis-sentinel expect the same exit code for every failed start. */
function exitCodeOf(program: Program, error: unknown): number {
  if (program === 'quorate-sentinel' || !(error instanceof AppError)) return EXIT.failed;
  return ['E_CONFIG', 'E_CONFIG_FILE', 'E_USAGE'].includes(error.code) ? EXIT.usage : EXIT.failed;
}

function complain(error: Error): void {
  process.stderr.write(`quorate: the log cannot be written: ${error.message}\n`);
}
