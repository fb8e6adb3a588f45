// Adapts quorate-process@.service to a server with another user or directory than the packaged Redis, such as Valkey.
// Without that, a hung server cannot be killed, and a release cannot edit its configuration.

import { dirname } from 'node:path';
import type { Preparation, ServerProcess } from '../../../engines/contract/setup.js';
import { directorySteps, writeSteps } from '../../../platform/files/steps.js';
import { findUser } from '../../../platform/users.js';

/** The operator's override.conf sorts later, and so takes precedence. A purge of the package removes this file. */
export const DROP_IN = '/etc/systemd/system/quorate-process@.service.d/50-setup.conf';

/** What the packaged unit has. */
const PACKAGED = { user: 'redis', directories: ['/etc/redis', '/etc/valkey'] };

/** A path that needs no escaping in a unit. */
const PLAIN_PATH = /^[\w@./-]+$/;

/** No step reloads the units, because enabling the monitor does. */
export function planProcessUnit(servers: readonly ServerProcess[], path = DROP_IN): Preparation {
  const user = servers[0] === undefined ? null : findUser(String(servers[0].uid));
  const directories = servers
    .filter(({ uid }) => uid === user?.uid)
    .map(({ configFile }) => dirname(configFile))
    .filter((directory) => PLAIN_PATH.test(directory) && !PACKAGED.directories.includes(directory));
  const lines = [
    ...(user === null || user.name === PACKAGED.user ? [] : [`User=${user.name}`, `Group=${user.gid}`]),
    ...[...new Set(directories)].map((directory) => `ReadWritePaths=-${directory}`),
  ];
  const text = ['# Written by ts setup or ts join, for the servers of this host.', '[Service]', ...lines, ''].join(
    '\n',
  );
  const later = servers
    .filter(({ uid }) => uid !== user?.uid)
    .map(
      ({ title }) =>
        `be unable to kill ${title} if it hangs, because of its user; see docs/start/install.md#privileges`,
    );
  const steps = [...directorySteps(dirname(path), 0o755), ...writeSteps({ path, text, mode: 0o644 })];
  return { steps: lines.length === 0 ? [] : steps, later };
}
