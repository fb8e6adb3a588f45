// Follows the members in quorate.yaml for a program that has given up root, and can no longer load the whole file.

import { monitorId, serverId } from '../../../sentinel/index.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import { endpoint } from '../../platform/values/address.js';
import { valueOf } from '../../platform/values/reading.js';
import { serversIn, sharedPartOf } from '../file/document.js';
import type { MonitorConfig } from '../config.js';
import { valueAt } from '../file/path.js';
import { parseSource } from '../file/source.js';

/** `config` with the peers and servers that the text lists. A malformed text, or a missing group, changes nothing. */
export function withListedMembers(config: MonitorConfig, text: string): MonitorConfig {
  const { data, problems } = parseSource(text);
  const listed = valueAt(data, ['monitor', 'peers']);
  if (problems.length > 0 || !Array.isArray(listed)) return config;
  const peers = idsOf(listed, config.respPort)
    .map(monitorId)
    .filter((peer) => peer !== config.monitor);
  const written = sharedPartOf(data).groups;
  const groups = config.groups.map((group) => {
    const servers = idsOf(serversIn(written.find(({ name }) => name === group.name)), 0).map(serverId);
    return servers.length === 0 ? group : { ...group, servers, voters: [config.monitor, ...peers] };
  });
  return { ...config, peers, groups };
}

function idsOf(values: readonly unknown[], defaultPort: number): readonly string[] {
  const addresses = values.flatMap((value) => valueOf(endpoint, value) ?? []);
  return addresses.map(({ host, port }) => joinAddress(host, port ?? defaultPort));
}
