// Drains a node with `wsrep_desync`. Quorate never bootstraps a component, and never changes a weight.

import type { ServerId } from '../../../sentinel/index.js';
import type { Steering } from '../contract/engine.js';
import type { Cluster } from './member.js';
import { isDonor, primaryNodes, type Member, type Running } from './state.js';
import { componentOf, isPrimary } from './status.js';

const PROBE_TIMEOUT_MS = 3000;
const COMMAND_TIMEOUT_MS = 15_000;

export function steerGalera({ members, settings }: Cluster): Steering {
  const all = () => [...members.values()];
  const refreshAll = () => Promise.all(all().map((member) => member.refresh(PROBE_TIMEOUT_MS)));
  const nodeOf = (server: ServerId): Running | null => {
    const state = members.get(server)?.state;
    return state?.kind === 'running' ? state : null;
  };
  const leads = (server: ServerId): boolean => nodeOf(server)?.variables.wsrep_desync === 'OFF';
  const whyNeeded = (server: ServerId) =>
    whyUnsteerable(all(), settings.cluster_name) ?? whyIndispensable(all(), server);
  const setDesync = async (server: ServerId, value: 'ON' | 'OFF'): Promise<void> => {
    await members.get(server)?.execute(`SET GLOBAL wsrep_desync = ${value}`, COMMAND_TIMEOUT_MS);
    await members.get(server)?.refresh(PROBE_TIMEOUT_MS);
  };
  return {
    whyNeeded,
    leads,
    drain: async (server) => {
      await refreshAll();
      refuse(whyNeeded(server));
      if (nodeOf(server) === null) return `${server} serves no clients.`;
      if (leads(server)) await setDesync(server, 'ON');
      return `${server} is desynced: the other nodes no longer wait for it.`;
    },
    undrain: async (server) => {
      await refreshAll();
      if (members.get(server)?.state?.kind === 'unknown') refuse(`${server} cannot be queried`);
      // A restart resets the variable.
      if (nodeOf(server) === null || leads(server)) return `${server} is not desynced.`;
      refuse(whyUnsteerable(all(), settings.cluster_name));
      await setDesync(server, 'OFF');
      return `${server} is no longer desynced.`;
    },
  };
}

/** Null if the nodes that respond form one primary component, which matches the configuration. */
function whyUnsteerable(members: readonly Member[], name: string | undefined): string | null {
  const nodes = members.flatMap(({ state }) => (state?.kind === 'running' ? state : []));
  if (new Set(nodes.map(({ status }) => componentOf(status))).size > 1) return 'the cluster has several components';
  const [node] = nodes;
  if (node === undefined || !isPrimary(node.status)) return 'no primary component is visible';
  const isOther = name !== undefined && node.variables.wsrep_cluster_name !== name;
  return isOther || node.status.wsrep_cluster_size > members.length
    ? 'the cluster does not match the configuration'
    : null;
}

function whyIndispensable(members: readonly Member[], server: ServerId): string | null {
  const unknown = members.find(({ state }) => state === null || state.kind === 'unknown');
  if (unknown !== undefined) return `${unknown.server} cannot be queried, and may be in another component`;
  if (primaryNodes(members).some(isDonor)) return 'a state transfer or a backup is in progress';
  const others = primaryNodes(members.filter((member) => member.server !== server));
  return others.some(({ status }) => status.wsrep_local_state_comment === 'Synced') ? null : 'no other node is synced';
}

function refuse(reason: string | null): void {
  if (reason !== null) throw new Error(reason);
}
