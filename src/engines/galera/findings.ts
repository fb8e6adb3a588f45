// Problems of the cluster as a whole: its components, and which node must bootstrap when none is primary.

import type { Position } from './position.js';
import { isSplitBrain, primaryNodes, type Member } from './state.js';
import { membersText } from './status.js';

export function findingsOf(members: readonly Member[]): readonly string[] {
  if (members.some(({ state }) => state === null)) return [];
  const primaries = primaryNodes(members);
  if (primaries.length === 0) {
    const nodes = members.filter(({ isArbitrator }) => !isArbitrator);
    return nodes.every(({ state }) => state?.kind === 'unknown') ? [] : [bootstrapText(nodes, members)];
  }
  const partial = primaries.flatMap(({ status }) =>
    status.wsrep_cluster_size < members.length
      ? `A primary component has ${status.wsrep_cluster_size} of ${members.length} members: ${membersText(status)}`
      : [],
  );
  return [...new Set(partial), ...(isSplitBrain(members) ? [SPLIT_BRAIN] : [])];
}

const SPLIT_BRAIN =
  'There are several primary components, and their data diverges. Choose one to keep; on each other node, save what you need, stop MariaDB, remove grastate.dat and start it';

type Candidate = Exclude<Position, string> & { readonly node: Member };

/** Names a node only if the position of every node is known, and the positions belong to one history. */
function bootstrapText(nodes: readonly Member[], members: readonly Member[]): string {
  const found = nodes.map(candidateOf);
  const known = found.filter((each) => typeof each !== 'string');
  const gaps = found.filter((each) => typeof each === 'string');
  const positions = known.map(({ node, seqno }) => `${node.server} is at transaction ${seqno}`);
  const refusal = (...reasons: readonly string[]): string =>
    `No primary component is visible. Do not bootstrap yet: ${[...reasons, ...positions].join('; ')}. See docs/guides/galera.md`;
  const [best, ...rest] = known.toSorted((a, b) => b.seqno - a.seqno || Number(b.wasLast) - Number(a.wasLast));
  if (best === undefined || gaps.length > 0) return refusal(...gaps);
  if (rest.some(({ uuid }) => uuid !== best.uuid)) return refusal('the nodes have different cluster UUIDs');
  const rival = rest.find(({ wasLast }) => wasLast);
  if (rival !== undefined) return refusal(`${rival.node.server} has run alone, so the data may have diverged`);
  return `There is no primary component. Bootstrap from ${best.node.server}, which has the latest transaction (${best.seqno}): ${stepsFor(best, members)}`;
}

/** The node's position, or why it is unknown. */
function candidateOf(node: Member): Candidate | string {
  const { server, state } = node;
  if (state?.kind === 'listening') return `${server} is waiting for other members, or has the wrong bind_address`;
  if (state?.kind === 'running') {
    const { wsrep_local_state_uuid: uuid, wsrep_last_committed: seqno, ...status } = state.status;
    if (status.wsrep_local_recv_queue > 0) return `${server} is still applying transactions`;
    const isUsable = seqno >= 0 && status.wsrep_cluster_status === 'non-Primary';
    return isUsable ? { node, uuid, seqno, wasLast: false } : `${server} has left the cluster (stop MariaDB there)`;
  }
  if (state?.kind !== 'stopped') return `${server} cannot be queried, and may be accepting writes`;
  if (state.position === null) return `no monitor reports the position of ${server}`;
  if (state.position === 'unrecorded') return `${server} has not recorded its position`;
  return state.position === 'invalid' ? `${server} has no valid position` : { node, ...state.position };
}

function stepsFor({ node, wasLast }: Candidate, members: readonly Member[]): string {
  if (node.state?.kind === 'running') return "run SET GLOBAL wsrep_provider_options = 'pc.bootstrap=YES' on it";
  // An arbitrator that outlives the nodes remains a primary component, which would conflict with the new one.
  const running = members.filter(({ state }) => state?.kind !== 'stopped').map(({ server }) => server);
  return [
    ...(running.length > 0 ? [`first stop ${running.join(' and ')}`] : []),
    `on that node, ${wasLast ? '' : 'set safe_to_bootstrap: 1 in grastate.dat and '}run galera_new_cluster`,
    'then start the other members',
  ].join('; ');
}
