// What one monitor knows about the members of a Galera cluster.

import type { ServerId } from '../../../sentinel/index.js';
import type { NoReport } from '../http/web-client.js';
import type { Position } from './position.js';
import { componentOf, isPrimary, type NodeStatus, type NodeVariables } from './status.js';

export interface Member {
  readonly server: ServerId;
  readonly isArbitrator: boolean;
  /** Null before the first probe. */
  readonly state: MemberState | null;
}

export type MemberState =
  | Running
  /** Only its group port is open: an arbitrator, or a node that is starting, joining or stopping. */
  | { readonly kind: 'listening' }
  /** Its host refuses all connections. `position` is null if the monitor there has not reported one. */
  | { readonly kind: 'stopped'; readonly position: Position | null }
  | { readonly kind: 'unknown'; readonly failure: NoReport };

/** A node that responds to queries. */
export interface Running {
  readonly kind: 'running';
  readonly status: NodeStatus;
  readonly variables: NodeVariables;
  readonly flowControl: FlowControl;
  /** When it was first and last seen in its present component; monotonic. */
  readonly sinceMs: number;
  readonly seenAtMs: number;
}

/** Over the last `check_interval`. */
export interface FlowControl {
  /** The share of the time in which replication was paused, from 0 to 1. */
  readonly pausedShare: number;
  /** Whether this node has asked for a pause. */
  readonly isCause: boolean;
  /** Whether replication is still paused, and nothing was committed. */
  readonly isStalled: boolean;
}

/** The nodes that report being in a primary component. */
export function primaryNodes(members: readonly Member[]): readonly Running[] {
  return members.flatMap(({ state }) => (state?.kind === 'running' && isPrimary(state.status) ? state : []));
}

/** Nodes learn of a new component, and are probed, at slightly different times. */
const SPLIT_AFTER_MS = 3000;

/** Whether two primary components exist at the same time. */
export function isSplitBrain(members: readonly Member[]): boolean {
  const nodes = primaryNodes(members).filter(({ status }) => status.wsrep_ready === 'ON');
  const overlapMs = (a: Running, b: Running) => Math.min(a.seenAtMs, b.seenAtMs) - Math.max(a.sinceMs, b.sinceMs);
  return nodes.some((a, index) =>
    nodes
      .slice(index + 1)
      .some((b) => componentOf(a.status) !== componentOf(b.status) && overlapMs(a, b) >= SPLIT_AFTER_MS),
  );
}

/** A node that has left the cluster keeps running, and rejoins a primary component only after a restart. */
export function isLeftBehind({ state }: Member, members: readonly Member[]): boolean {
  return (
    state?.kind === 'running' &&
    state.status.wsrep_cluster_status === 'Disconnected' &&
    primaryNodes(members).length > 0
  );
}

/** Galera reports the same state for a donor, a backup lock and `wsrep_desync`. */
export function isDonor({ status, variables }: Running): boolean {
  return status.wsrep_local_state_comment === 'Donor/Desynced' && variables.wsrep_desync !== 'ON';
}
