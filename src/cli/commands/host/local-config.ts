// Loads and fully validates the local quorate.yaml, for commands that need group settings.

import { hostname } from 'node:os';
import type { GroupConfig, MonitorConfig } from '../../../config/config.js';
import { readDrift } from '../../../config/cluster/drift.js';
import { readConfig } from '../../../config/read.js';
import { AppError } from '../../../platform/errors.js';
import { DEFAULT_CONFIG_FILE } from '../../client/host-config.js';
import type { CommonOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { printable } from '../../../platform/values/printable.js';

/** Warns if the members in the file differ from those in the monitor's state. Throws E_CONFIG. */
export function readLocalConfig(io: Io, options: CommonOptions): MonitorConfig {
  const file = localConfigFile(io, options);
  const config = readConfig(file, { hostName: hostname() });
  for (const line of readDrift(config, file)) io.stderr.write(`warning: ${printable(line)}\n`);
  return config;
}

/** The group selected by `--group`, or all groups. Throws E_UNKNOWN_GROUP. */
export function groupsNamed(groups: readonly GroupConfig[], wanted: string | undefined): readonly GroupConfig[] {
  const named = groups.filter(({ name }) => wanted === undefined || name === wanted);
  if (named.length > 0) return named;
  throw new AppError('E_UNKNOWN_GROUP', `there is no group "${wanted}"`, {
    hint: `The groups are ${groups.map(({ name }) => name).join(', ')}.`,
  });
}

export function localConfigFile(io: Io, options: CommonOptions): string {
  return options.config ?? io.configFile ?? DEFAULT_CONFIG_FILE;
}
