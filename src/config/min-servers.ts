// How many servers a group needs in order to accept writes.

import { hostOf, type GroupSnapshot } from '../../sentinel/index.js';
import { engineOf } from '../engines/registry.js';
import type { GroupConfig } from './config.js';

/** The master, and the replicas without which it refuses writes, if the server of this host is out of service. */
export function minServers(config: GroupConfig, { servers, self }: GroupSnapshot): number {
  const { engine, engineKeys, minHealthyReplicas } = config;
  const kind = engineOf(engine);
  if (kind.elects === 'servers' || !kind.hasData) return 1;
  const acknowledgements = kind.continuesAlone?.(engineKeys) === true ? 0 : (config.acknowledgements ?? 0);
  const barred = acknowledgements === 0 ? [] : (kind.neverSynchronous?.(engineKeys) ?? []);
  // These are among the servers that remain, but acknowledge nothing.
  const idle = servers.filter(
    ({ server, role, isLinked }) =>
      barred.includes(server) && role === 'replica' && isLinked && hostOf(server) !== hostOf(self),
  );
  return (
    1 +
    Math.max(
      acknowledgements + idle.length,
      minHealthyReplicas ?? (servers.length > 2 ? Math.floor(servers.length / 2) : 0),
    )
  );
}
