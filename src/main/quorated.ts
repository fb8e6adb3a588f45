// The entry point of `quorated`: builds a monitor from its configuration, starts it, and stops it on a signal.

import { hostname } from 'node:os';
import { QUORATED_HELP, parseDaemonArguments } from '../monitor/arguments.js';
import { errorStack, AppError, EXIT } from '../platform/errors.js';
import { readVersion } from '../platform/files/package-file.js';
import { stampOf } from '../platform/files/stamp.js';
import { readHostFile } from '../config/read.js';
import { RESTART_PREPARATION } from '../monitor/groups/groups.js';
import { TrackedFile } from '../monitor/cluster/host-file.js';
import { openMonitor, type Monitor } from '../monitor/monitor.js';
import { systemEnvironment } from '../monitor/system-environment.js';
import { warmUp } from '../monitor/core/warm-up.js';
import { createLog, type Log, type OwnedLog } from '../platform/log.js';
import { withoutArguments } from '../platform/logged-error.js';
import { systemTimers } from '../platform/timers.js';
import { activationSocketOf } from '../platform/processes/launcher.js';

/** The service manager does not restart the monitor after these. */
const NEEDS_OPERATOR = ['E_CONFIG', 'E_CONFIG_FILE', 'E_USAGE', 'E_STATE_LEVEL'];

/** `onGroups` is called, perhaps repeatedly, with the number of groups that the monitor is about to run. */
export async function runQuorated(argv: readonly string[], onGroups: (count: number) => void): Promise<void> {
  try {
    const args = parseDaemonArguments(argv);
    if (args.kind === 'help') process.stdout.write(QUORATED_HELP);
    else if (args.kind === 'version') process.stdout.write(`quorated ${await readVersion()}\n`);
    else await serve(args.configFile, args.allowsSimulatedFailures, onGroups);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const hint = error.hint === '' ? '' : `quorated: ${error.hint}\n`;
    process.stderr.write(`quorated: ${error.message} [${error.code}]\n${hint}`);
    process.exit(NEEDS_OPERATOR.includes(error.code) ? EXIT.usage : EXIT.failed);
  }
}

async function serve(
  configFile: string,
  allowsSimulatedFailures: boolean,
  onGroups: (count: number) => void,
): Promise<void> {
  const read = () => readHostFile(configFile, { hostName: hostname() });
  const stamp = await stampOf(configFile);
  const file = new TrackedFile({ initial: read(), stamp, read, timers: systemTimers });
  const { config } = file.started;
  const { log, setLevel, close, lastLines } = createLog({
    level: config.logLevel,
    name: config.name,
    onFault: reportLogFailure,
  });
  onGroups(config.groups.length);
  const guardSocket = process.env['QUORATE_FENCE_SOCKET'] || (activationSocketOf('quorate-fence') ?? undefined);
  const environment = systemEnvironment({ log, lastLines, guardSocket, crash: () => process.exit(99) });
  const opening = openMonitor({ ...environment, file, allowsSimulatedFailures });
  const reload = ({ daemon }: Monitor) => daemon.reload() && setLevel(file.loaded.config.logLevel);
  // The file has been read, so a reload that arrives while the data directory is being opened must not be lost.
  process.on('SIGHUP', () => void opening.then(reload, () => undefined));
  const monitor = await opening;
  const { supervisor, addresses } = monitor.daemon;
  const noteGroups = (): void => onGroups(supervisor.groupNames().length);
  noteGroups();
  supervisor.listenToSettings(noteGroups);
  await monitor.start(() => {
    stopOnSignal(async (signal) => {
      log.info({ signal }, 'stopping');
      await monitor.stop({ isRestart: signal === RESTART_SIGNAL });
      await close();
    });
    exitOnBug(log, close);
    process.on('exit', addresses.exitWithoutWaiting);
  });
  warmUp(systemTimers);
}

const STOP_TIMEOUT_MS = 5000;
/** `RestartKillSignal` in conf/systemd/quorated.service. */
const RESTART_SIGNAL = 'SIGUSR2';

function stopOnSignal(stop: (signal: string) => Promise<void>): void {
  let isStopping = false;
  for (const signal of ['SIGTERM', 'SIGINT', RESTART_SIGNAL] as const) {
    process.on(signal, () => {
      if (isStopping) process.exit(EXIT.failed);
      isStopping = true;
      const preparationMs = signal === RESTART_SIGNAL ? RESTART_PREPARATION.timeoutMs : 0;
      systemTimers.after(preparationMs + STOP_TIMEOUT_MS, () => process.exit(EXIT.failed));
      void stop(signal).then(
        () => process.exit(EXIT.ok),
        () => process.exit(EXIT.failed),
      );
    });
  }
}

/** The service manager restarts the process, which resumes from its state file. */
function exitOnBug(log: Log, close: OwnedLog['close']): void {
  const end = (error: unknown): void => {
    log.error({ err: error }, 'internal error: please report this bug');
    process.stderr.write(`quorate: internal error: ${withoutArguments(errorStack(error))}\n`);
    systemTimers.after(STOP_TIMEOUT_MS, () => process.exit(EXIT.bug));
    void close().then(() => process.exit(EXIT.bug));
  };
  process.on('uncaughtException', end);
  process.on('unhandledRejection', end);
}

function reportLogFailure(error: Error): void {
  process.stderr.write(`quorate: cannot write the log: ${error.message}\n`);
}
