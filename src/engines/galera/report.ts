// Turns the state of one member into its row of the table.

import { healthyReport, type Concern, type Details, type ProbeResult } from '../../../sentinel/index.js';
import { faulty } from '../contract/faults.js';
import type { GaleraSettings } from './keys.js';
import { isDonor, isSplitBrain, primaryNodes, type Member, type Running } from './state.js';
import { arbitratorsIn, isPrimary, latencyOf, membersText } from './status.js';

export interface Surroundings {
  readonly members: readonly Member[];
  /** The number of configured members. */
  readonly size: number;
  readonly settings: GaleraSettings;
}

/** Short pauses by flow control are normal under load. */
const MAX_PAUSED_SHARE = 0.1;

export function reportOf({ server, state, isArbitrator }: Member, around: Surroundings): ProbeResult {
  if (state === null) return { kind: 'silent' };
  if (state.kind === 'unknown') return state.failure;
  if (state.kind === 'stopped') return { kind: 'refused' };
  if (state.kind === 'listening') {
    const concerns = isArbitrator ? arbitratorConcerns(server, around.members) : [startConcern(around.members)];
    return { ...healthyReport(server, null), role: 'replica', concerns };
  }
  const name = state.variables.wsrep_cluster_name;
  if (name !== (around.settings.cluster_name ?? name))
    return faulty('other-cluster', `it belongs to the cluster "${name}": check servers and galera.cluster_name`);
  const concerns = [
    membershipConcern(server, state, around),
    stateConcern(server, state),
    settingConcern(server, state),
    connectionsConcern(server, state),
    flowConcern(server, state),
    latencyConcern(server, state, around.settings),
  ].filter((concern) => concern !== null);
  // Load balancers send clients only to masters.
  const role = concerns.some(({ stopsWrites }) => stopsWrites) ? 'replica' : 'master';
  return { ...healthyReport(state.status.wsrep_gcomm_uuid ?? server, null), role, concerns, details: detailsOf(state) };
}

/** garbd has no interface, so only the nodes can confirm that it votes. They count arbitrators without naming them. */
function arbitratorConcerns(server: string, members: readonly Member[]): readonly Concern[] {
  const nodes = primaryNodes(members);
  if (nodes.length === 0) return [stop('unconfirmed', null)];
  const running = members.filter(({ isArbitrator, state }) => isArbitrator && state?.kind === 'listening').length;
  if (nodes.some(({ status }) => arbitratorsIn(status) >= running)) return [];
  return [stop('unconfirmed', `${server} is running, but the primary component lacks an arbitrator. Check its log`)];
}

/** A node opens its SQL port only after a full state transfer. */
function startConcern(members: readonly Member[]): Concern {
  return stop(primaryNodes(members).some(isDonor) ? 'joiner' : 'connecting', null);
}

function membershipConcern(server: string, { status }: Running, { members, size }: Surroundings): Concern | null {
  if (status.wsrep_cluster_status === 'Disconnected')
    return stop('disconnected', `${server} has left the cluster. Check its log, and restart it`);
  if (!isPrimary(status)) {
    const text = `A non-primary component has ${status.wsrep_cluster_size} of ${size} members, and refuses queries: ${membersText(status)}. Repair the network, or start the other members`;
    return stop('non-primary', text);
  }
  if (isSplitBrain(members)) return { word: 'split brain', text: null };
  if (status.wsrep_cluster_size <= size) return null;
  return { word: 'other members', text: `The cluster has members that are not in servers: ${membersText(status)}` };
}

function stateConcern(server: string, node: Running): Concern | null {
  const { status, variables } = node;
  if (!isPrimary(status)) return null;
  if (isDonor(node)) {
    const text = `${server} is sending its data to a joiner, or is locked for a backup. Do not restart it`;
    return /backup|clone/.test(variables.wsrep_sst_method) ? { word: 'donor', text } : stop('donor', text);
  }
  if (variables.wsrep_desync === 'ON') return { word: 'desynced', text: null };
  if (status.wsrep_local_state_comment === 'Joined') return { word: 'catching up', text: null };
  return status.wsrep_local_state_comment === 'Synced' ? null : stop('joiner', null);
}

function settingConcern(server: string, { status, variables }: Running): Concern | null {
  const advice = (setting: string) => `To return ${server} to service, run SET GLOBAL ${setting} on it`;
  if (variables.wsrep_on !== 'ON') return stop('not replicating', advice('wsrep_on = ON'));
  if (variables.wsrep_reject_queries !== 'NONE') return stop('rejects queries', advice('wsrep_reject_queries = NONE'));
  if (variables.read_only !== 'OFF') return stop('read-only', advice('read_only = OFF'));
  return status.wsrep_ready === 'ON' ? null : stop('rejects queries', null);
}

/** The monitor's own login proves nothing, because MariaDB reserves a connection for users with SUPER. */
function connectionsConcern(server: string, { status, variables }: Running): Concern | null {
  if (status.Threads_connected < variables.max_connections) return null;
  return stop('no connections', `${server} accepts no new clients. Raise max_connections, or disconnect idle clients`);
}

function flowConcern(server: string, { flowControl: { pausedShare, isCause, isStalled } }: Running): Concern | null {
  if (pausedShare <= MAX_PAUSED_SHARE) return null;
  const text = isCause
    ? `${server} cannot keep up, so flow control pauses writes on all nodes. Check its disk, its locks and wsrep_slave_threads`
    : null;
  return isStalled ? stop('flow control', text) : { word: 'flow control', text };
}

/** The minimum reflects the network, whereas the mean also reflects the load. */
function latencyConcern(server: string, { status }: Running, { max_latency: maxMs }: GaleraSettings): Concern | null {
  if (maxMs === undefined || (latencyOf(status)?.minMs ?? 0) <= maxMs) return null;
  const text = `Each commit on ${server} waits more than ${maxMs} ms for the other members. Check the network between them`;
  return { word: null, text, isNotice: true };
}

function detailsOf({ status, variables, flowControl }: Running): Details {
  const latency = latencyOf(status);
  return {
    version: variables.version,
    cluster: variables.wsrep_cluster_name,
    component: status.wsrep_cluster_status,
    cluster_size: status.wsrep_cluster_size,
    state: status.wsrep_local_state_comment,
    last_committed: status.wsrep_last_committed,
    receive_queue: status.wsrep_local_recv_queue,
    flow_control_percent: Math.round(100 * flowControl.pausedShare),
    ...(latency === null ? {} : { latency_ms: Math.round(10 * latency.meanMs) / 10 }),
  };
}

function stop(word: string, text: string | null): Concern {
  return { word, text, stopsWrites: true };
}
