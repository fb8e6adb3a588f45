// The configuration in force, for commands that also need this host's credentials or paths.

import { hostname } from 'node:os';
import { monitorId } from '../../../../sentinel/index.js';
import type { ConfigDocument } from '../../../api/config.js';
import { isWatched } from '../../../config/checks/watched-checks.js';
import { sharedPartOf } from '../../../config/file/document.js';
import { readStoredRevision } from '../../../config/cluster/drift.js';
import { effectiveConfig } from '../../../config/cluster/effective.js';
import type { MonitorConfig } from '../../../config/config.js';
import { readHostFile } from '../../../config/read.js';
import { AppError } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import { fetchConfig } from '../../client/cluster-config.js';
import { withMonitor, type CommonOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { localConfigFile, readLocalConfig } from './local-config.js';

/** Combines the cluster configuration with the local file, as a monitor does. The file alone if no monitor responds. */
export async function readRunningConfig(io: Io, options: CommonOptions): Promise<MonitorConfig> {
  const file = readHostFile(localConfigFile(io, options), { hostName: hostname() });
  const running = await fetchRunning(io, options);
  if (running === null) return readLocalConfig(io, options);
  const { config, unusable } = effectiveConfig(file, {
    document: sharedPartOf(running),
    credentials: readStoredRevision(file.config)?.credentials ?? [],
    hosts: running.hosts.map(monitorId),
    formed: running.groups.filter((group) => !isWatched(group, [])).map(({ name }) => name),
  });
  for (const [name, why] of unusable)
    io.stderr.write(`warning: ${printable(`${name} cannot be checked from this host: ${why}`)}\n`);
  return config;
}

/** The cluster configuration, with the present members. Null if no monitor responds. */
export async function fetchRunning(io: Io, options: CommonOptions): Promise<ConfigDocument['configuration'] | null> {
  try {
    return (await withMonitor(io, options, fetchConfig)).configuration;
  } catch (error) {
    if (error instanceof AppError && error.code === 'E_UNREACHABLE') return null;
    throw error;
  }
}
