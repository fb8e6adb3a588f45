// Probes a Redis server in one round trip.

import type { Position, ProbeResult, ServerId, ServerReport, Shortage } from '../../../../sentinel/index.js';
import { failureOfReply, type Failure } from '../connection/failure.js';
import { parseInfo, parseWhole, type InfoFields } from '../connection/info.js';
import { ignoreLoss } from '../connection/link.js';
import { textOf, type RedisReply } from '../connection/reply.js';
import { isAsLoaded, isUnchangedSince, talliesUpTo } from './tallies.js';
import { readDelay, waitingClientsOf } from './full-sync.js';
import { countedReplicasOf, reportOf } from './report.js';
import type { RedisPeer } from './session.js';
import type { Vitals } from './vitals.js';
import { isFence, type WriteLimits } from '../limits/write-limits.js';

/**
 * A loading server still replies to INFO, so PING is needed to detect it. A replica that is loading its master's data
 * is reported as syncing.
 */
export async function probe(peer: RedisPeer): Promise<ProbeResult> {
  const [ping, report] = await Promise.all([peer.link.call('PING'), readReport(peer)]);
  const result = resultOf(ping, report);
  peer.latestProbe.hasReported = result.kind === 'answered';
  if (result.kind === 'answered') void peer.fullSync?.reconcile(peer.link, result).catch(ignoreLoss);
  // The next probe logs in again, because the fault may be fixed by then.
  if (result.kind === 'faulty') peer.link.drop();
  return result;
}

/** Sends only PING if the last probe on this connection succeeded: PONG proves that it is still the same process. */
export function ping(peer: RedisPeer, otherwise: (peer: RedisPeer) => Promise<ProbeResult>): Promise<ProbeResult> {
  if (!peer.latestProbe.hasReported) return otherwise(peer);
  return peer.link.ping().then((reply) => (reply.kind === 'value' ? ALIVE : otherwise(peer)));
}

const ALIVE: ProbeResult = { kind: 'alive' };

/** Reads the current role, position and fence state. */
export async function readReport(peer: RedisPeer): Promise<ServerReport | Failure> {
  const [info, priority, vitals, prefetched] = await Promise.all([
    peer.link.call('INFO', 'replication'),
    peer.latestProbe.replicaPriority ?? peer.readPriority(),
    peer.readVitals(),
    peer.limitsReader.prefetch(),
  ]);
  if (info.kind === 'error') return failureOfReply('INFO', info);
  const fields = parseInfo(textOf(info));
  const report = reportOf(fields, { instance: peer.identity.runId, priority });
  if (report.kind === 'failure') return report;
  const memberAt = (id: ServerId) => peer.route?.memberAt(id) ?? id;
  const waiting = waitingClientsOf(fields).map((client) => client && memberAt(client));
  peer.fullSync?.note(report.position?.lineage, waiting);
  const { role, instance } = report;
  peer.latestProbe.replicaPriority = role === 'replica' ? report.priority : null;
  const limits = await peer.limitsReader.settle(role, prefetched);
  const shortage = shortageOf(fields, limits);
  const isFenced = limits === null ? null : isFence(limits);
  const isNeverLinked = report.upstream?.isLinked === false && report.upstream.downMs === null;
  peer.latestProbe.mayBeUntouched &&= (isFenced === true || isNeverLinked) && report.position?.ancestors.length === 1;
  const position =
    (peer.latestProbe.mayBeUntouched ? await untouchedPosition(peer, report.position) : null) ?? report.position;
  peer.route?.note(report);
  const whole: ServerReport = {
    kind: 'answered',
    role,
    instance,
    position,
    priority: report.priority,
    ...(report.isUnannounced && { isUnannounced: true }),
    upstream: report.upstream && { ...report.upstream, master: memberAt(report.upstream.master) },
    replicas: report.replicas.map(memberAt),
    isFenced,
    refusal: ownRefusal(report, vitals) ?? (shortage === null ? null : 'few-replicas'),
    shortage,
    hasData: vitals.hasData,
    ...(vitals.hasLog && { hasLog: true }),
    ...(vitals.memory && { memory: vitals.memory }),
  };
  const counted = limits === null ? [] : countedReplicasOf(fields, limits.min_replicas_max_lag);
  return peer.lineages(counted.length === 0 ? whole : { ...whole, countedReplicas: counted.map(memberAt) });
}

/**
 * A master that has restarted fenced still expires keys, which advances its offset. It would look newer than replicas
 * that have more writes, so it stays at the position of its snapshot until it is first unfenced, or has
 * synchronized as a replica.
 */
async function untouchedPosition(
  { link, latestProbe }: RedisPeer,
  position: Position | null,
): Promise<Position | null> {
  const offset = position?.ancestors[0]?.forkOffset ?? -1;
  const [info, delay] = await Promise.all([link.call('INFO', 'all'), readDelay(link)]);
  const fields = parseInfo(textOf(info));
  const isUnchanged =
    fields.get('role') === 'master' ? isUnchangedSince(offset, talliesUpTo(fields, [])) : isAsLoaded(fields);
  // A delay of 0 shows that the server was unfenced between two probes.
  latestProbe.mayBeUntouched = delay !== 0 && isUnchanged;
  return latestProbe.mayBeUntouched && position !== null ? { ...position, offset } : null;
}

/** PING shows whether a master can save its data at present. In Redis 6.2 it does not show this for a replica. */
function ownRefusal({ role }: Pick<ServerReport, 'role'>, { isUnableToSave, memory }: Vitals): ServerReport['refusal'] {
  if (role === 'replica' && isUnableToSave) return 'cannot-save';
  return memory !== undefined && memory.usedBytes > memory.limitBytes ? 'memory-full' : null;
}

/** Detects writes refused because of a regular replica requirement, as opposed to a fence. */
function shortageOf(fields: InfoFields, limits: WriteLimits | null): Shortage | null {
  if (limits === null || isFence(limits)) return null;
  const linked = parseWhole(fields.get('min_slaves_good_slaves'));
  const needed = limits.min_replicas_to_write;
  return linked === null || linked >= needed ? null : { linked, needed };
}

/** A server that cannot save its data refuses writes, and PING with them. */
function resultOf(ping: RedisReply, report: ServerReport | Failure): ProbeResult {
  if (report.kind === 'failure') return report.result;
  if (ping.kind === 'value') return report;
  if (ping.code === 'MISCONF') return { ...report, refusal: 'cannot-save' };
  if (ping.code === 'NOPERM') return failureOfReply('PING', ping).result;
  if (ping.code === 'LOADING' && report.upstream?.isSyncing !== true) return { kind: 'loading' };
  return report;
}
