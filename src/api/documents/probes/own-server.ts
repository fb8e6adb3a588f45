import { hostOf, type Fault, type GroupPicture, type ServerPicture, type View } from '../../../../sentinel/index.js';
import { NOT_READY } from '../../../engines/member/member-state.js';
import { groupState, isDrained } from '../group-state.js';

/** The server on the host of the monitor that is asked. Load balancers ask each monitor about its own server. */
export interface OwnServer {
  readonly picture: GroupPicture;
  readonly server: ServerPicture;
  /** What the monitor itself sees of the server. */
  readonly view: View;
}

/** Null where the host has no server of the group, or several: then nobody knows which one is meant. */
export function findOwnServer(picture: GroupPicture): OwnServer | null {
  const [server, ...more] = picture.servers.filter((each) => hostOf(each.server) === hostOf(picture.self));
  const view = server?.views.find(({ monitor }) => monitor === picture.self)?.view;
  return server === undefined || view === undefined || more.length > 0 ? null : { picture, server, view };
}

/** With these faults a server answers the monitor, but serves no client. */
const OUT_OF_SERVICE: ReadonlySet<Fault> = new Set<Fault>(['unhealthy', 'paused', 'maintenance', 'no-way']);

/** Whether the server answers. A server that is silent for a moment still counts, until the monitor finds it down. */
export function isRunning({ view }: OwnServer): boolean {
  if (view.fault !== null && OUT_OF_SERVICE.has(view.fault)) return false;
  if (view.concerns?.some(({ word }) => word === NOT_READY.word) === true) return false;
  if (view.answeredAgoMs === null || view.evidence === 'loading') return false;
  return !(view.isDown && (view.evidence === 'refused' || view.evidence === 'silent'));
}

/**
 * Whether the server is the master and takes writes. Where there are leases, no two monitors say so at the same time:
 * only the keeper that holds the lease does, and it stops before another one can get it.
 */
export function takesWrites(own: OwnServer): boolean {
  const { lease, self, writeStop } = own.picture;
  const isAllowed = !lease.isOn || (lease.keeper === self && lease.heldMs !== null);
  // Where all members work, a balancer can take a drained host out before it is restarted.
  if (own.picture.workers?.isActiveActive === true) return isMaster(own) && !isDrained(own.picture, self);
  return isMaster(own) && writeStop === null && isAllowed;
}

/** Whether the server is the master of the group. It may refuse writes, but its data are the latest. */
export function isMaster(own: OwnServer): boolean {
  const { picture, server, view } = own;
  const hasMaster = !['no-quorum', 'no-master'].includes(groupState(picture));
  return hasMaster && server.role === 'master' && view.role === 'master' && isRunning(own);
}

/**
 * Whether the server is a replica that gets all writes of the master.
 * It may lack `mostLagBytes` of them; null means no limit.
 */
export function isLinkedReplica(own: OwnServer, mostLagBytes: number | null): boolean {
  const { picture, server, view } = own;
  const isReplica = server.role === 'replica' && view.role === 'replica' && isRunning(own);
  const isLinked = view.isLinked && !view.isSyncing && server.status.kind !== 'followsAnother';
  const isNear = mostLagBytes === null || (server.lagBytes !== null && server.lagBytes <= mostLagBytes);
  return picture.hasQuorum && isReplica && isLinked && isNear;
}
