// Assembles a whole monitor from its file and its environment: the data directory, the daemon and the ports.

import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { byGroupName, requireKnownPort } from '../config/cluster/drift.js';
import { openEventFile } from '../events/history/event-file.js';
import { openProgressFile } from '../events/notifications/progress-file.js';
import { readVersion } from '../platform/files/package-file.js';
import { openStore } from '../store/store.js';
import { createCredentials } from './host/credentials.js';
import { Daemon } from './daemon.js';
import type { Environment } from './host/environment.js';
import type { Stop } from './groups/group.js';
import type { TrackedFile } from './cluster/host-file.js';
import { createMonitorPorts } from './open-ports.js';

export interface MonitorOptions extends Environment {
  readonly file: TrackedFile;
  /** For tests: lets an authenticated client crash the process. */
  readonly allowsSimulatedFailures: boolean;
}

export interface Monitor {
  readonly daemon: Daemon;
  /**
   * Opens the ports, calls `onListening`, and then starts the groups. A start that fails leaves no open port and no lock.
   * @throws AppError if a port cannot be opened, or a group of the file cannot start
   */
  start(onListening?: () => void): Promise<void>;
  stop(stop?: Stop): Promise<void>;
}

const UNSAFE = '--allow-simulated-failures: an authenticated client can crash this monitor; use it only in tests';

/**
 * Locks and reads the data directory.
 * @throws AppError if another process holds the lock, or the state or the keyring cannot be used
 */
export async function openMonitor(options: MonitorOptions): Promise<Monitor> {
  const { file, fs, log, allowsSimulatedFailures } = options;
  const { config } = file.started;
  const credentials = createCredentials(config, fs);
  const version = await readVersion();
  const newRunId = () => randomBytes(20).toString('hex');
  const store = await openStore({ fs, file: config.stateFile, lockFile: config.lockFile, newRunId });
  const daemon = new Daemon({
    ...options,
    credentials,
    version,
    store,
    runId: store.runId,
    eventFile: await openEventFile({ ...options, file: config.eventFile }),
    progressFile: await openProgressFile({ ...options, file: join(dirname(config.eventFile), 'notifications.json') }),
    channels: (receivers) => options.openChannels(receivers, config),
  });
  const ports = createMonitorPorts({ ...options, config, daemon, credentials });
  const stop = async (how: Stop = { isRestart: false }): Promise<void> => {
    if (how.isRestart) await daemon.prepareRestart();
    await ports.close();
    await daemon.close(how);
  };
  const start = async (onListening?: () => void): Promise<void> => {
    try {
      requireKnownPort(config, byGroupName(store.records));
      await ports.listen();
      onListening?.();
      const warnings = [...config.warnings, ...(allowsSimulatedFailures ? [UNSAFE] : [])];
      for (const warning of warnings) log.warn({ warning }, 'configuration');
      await daemon.start();
    } catch (error) {
      await stop();
      throw error;
    }
    ports.admitPeers();
    log.info({ address: config.monitor, runId: store.runId }, 'started');
  };
  return { daemon, start, stop };
}
