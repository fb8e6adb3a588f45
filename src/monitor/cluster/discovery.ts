// Derives a new Redis group from its master, for SENTINEL MONITOR. Replicas are looked up only this once.

import { serverId, type ProbeResult, type ServerId } from '../../../sentinel/index.js';
import { serversIn, type ClusterDocument, type Named } from '../../config/file/document.js';
import { type Effective } from '../../config/cluster/effective.js';
import { refuse } from '../../config/cluster/proposal.js';
import type { Content } from '../../config/cluster/revision.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import { AppError } from '../../platform/errors.js';

export interface Discoverer {
  /** The shared keys of the group's entry in this host's file. */
  entryOf(group: Named): Named | undefined;
  /** Replaces the IP address of a named host of the cluster with that name. */
  named(server: string): string;
  effectiveWith(content: Content): Effective;
  problemsWith(content: Content): { readonly invalid: readonly string[] };
  probe(config: MonitorConfig, group: GroupConfig): Promise<ReadonlyMap<ServerId, ProbeResult>>;
}

type Report = Extract<ProbeResult, { kind: 'answered' }>;

/**
 * If this host's file has an entry for the group, that entry is the result. Its credentials are sent only to the
 * servers that it lists.
 * @throws AppError E_CONFIG, E_NOT_ELIGIBLE
 */
export async function discoverGroup(
  local: Discoverer,
  current: ClusterDocument,
  { name, master: given }: { readonly name: string; readonly master: string },
): Promise<Named> {
  const master = local.named(given);
  const entry = local.entryOf({ name, engine: 'redis' });
  const groupOf = (servers: readonly string[]): Named => ({ name, engine: 'redis', ...entry, servers });
  const probe = async (servers: readonly string[]): Promise<ReadonlyMap<ServerId, ProbeResult>> => {
    const unlisted = entry === undefined ? [] : servers.filter((server) => !serversIn(entry).includes(server));
    if (unlisted.length > 0) {
      const hint = 'Add it there on each host, and run: systemctl reload quorated';
      throw refusal(`the entry of ${name} in quorate.yaml does not list ${unlisted.join(', ')}`, hint);
    }
    const document = { ...current, groups: [...current.groups, entry ?? groupOf(servers)] };
    const content = { document, credentials: [], permits: [] };
    refuse(local.problemsWith(content).invalid);
    const { config } = local.effectiveWith(content);
    const group = config.groups.find((each) => each.name === name);
    if (group === undefined || group.isWatched)
      throw refusal(`quorate.yaml does not let the monitors lead ${name}`, `Run: ts add group ${name}`);
    return local.probe(config, { ...group, servers: servers.map(serverId) });
  };
  const report = masterReport(master, (await probe([master])).get(serverId(master)));
  const replicas = report.replicas.map((replica) => local.named(replica));
  for (const [replica, result] of await probe(replicas)) {
    if (result.kind === 'answered' && follows(result, master, report)) continue;
    throw refusal(
      `${master} names ${replica} as its replica, but no replica of it responds there`,
      "Check that replica's replica-announce-ip and replica-announce-port, and that the monitors can log in to it.",
    );
  }
  const others = entry === undefined ? replicas.toSorted() : serversIn(entry);
  return groupOf([...new Set([master, ...others])]);
}

function masterReport(master: string, result: ProbeResult | undefined): Report {
  if (result?.kind === 'faulty') {
    throw refusal(
      `${master} cannot be supervised: ${result.detail}`,
      'If it needs a password or TLS, add the group to quorate.yaml on each host, and run: systemctl reload quorated',
    );
  }
  if (result?.kind !== 'answered') throw refusal(`${master} does not respond`, 'Start it, and try again.');
  if (result.upstream !== null)
    throw refusal(`${master} is a replica of ${result.upstream.master}`, 'Name the master.');
  if (result.replicas.length === 0)
    throw refusal(`${master} has no replica`, 'Replicas are not discovered later: connect all of them, and try again.');
  return result;
}

/** An announced address may belong to an unrelated server, whose data the group would replace. */
function follows({ upstream, position }: Report, master: string, ofMaster: Report): boolean {
  if (upstream === null) return false;
  return upstream.master === master || (position !== null && position.lineage === ofMaster.position?.lineage);
}

function refusal(message: string, hint: string): AppError {
  return new AppError('E_NOT_ELIGIBLE', message, { hint });
}
