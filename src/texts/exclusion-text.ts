// Explains why a replica cannot be promoted, and suggests the commands with which an operator can pick a master.

import type { Exclusion, ReplicaEligibility, ServerId, ServerOutlook } from '../../sentinel/index.js';
import { durationText, sizeText } from '../platform/values/measure-text.js';
import { shownAddresses } from '../platform/endpoint/host-port.js';

/** Why a server cannot be promoted; "it" is the server. */
export function exclusionText(exclusion: Exclusion): string {
  switch (exclusion.unfit) {
    case 'link-down-too-long':
      return `its replication link has been down for ${durationText(exclusion.downMs)}; the maximum is ${durationText(exclusion.allowedMs)}`;
    case 'too-far-behind':
      return `it is missing ${sizeText(exclusion.missingBytes)} of writes, and ${lagLimitText(exclusion.allowedBytes)}`;
    default:
      return unfitText(exclusion.unfit);
  }
}

function lagLimitText(allowedBytes: number): string {
  if (allowedBytes === 0) return 'no loss is allowed while another server may return with them, or if max_lag is 0B';
  return `max_lag allows ${sizeText(allowedBytes)}`;
}

/** Like `exclusionText`, but without the figures. */
export function unfitText(unfit: Exclusion['unfit']): string {
  return UNFIT[unfit];
}

const UNFIT: Readonly<Record<Exclusion['unfit'], string>> = {
  unreachable: 'it is unreachable',
  'no-monitor': 'its local monitor is down or unable to promote it',
  failed: 'it failed as master and is waiting for ts rejoin',
  'never-promote': 'it is listed in never_promote',
  'priority-0': 'its priority is 0',
  unpromotable: 'its promotion would fail; see ts show server',
  'never-synced': "it has no copy of the master's data",
  leaving: 'it is being removed from the group',
  'unknown-age': 'it has data of unknown age',
  'link-down-too-long': 'its replication link has been down for too long',
  'too-far-behind': 'its lag exceeds max_lag',
  unconfirmed: 'acknowledged writes may exist only on unreachable servers',
};

/** Why each replica cannot be promoted. `prospects` supplies the figures, and may be empty. */
export function replicasText(replicas: readonly ReplicaEligibility[], prospects: readonly ServerOutlook[]): string {
  const reasonOf = ({ server, unfit }: ReplicaEligibility): string => {
    if (unfit === null) return 'it can be promoted';
    const exact = prospects.filter(isExcluded).find((each) => each.server === server && each.unfit === unfit);
    return exact === undefined ? unfitText(unfit) : exclusionText(exact);
  };
  return replicas.map((replica) => `${replica.server} (${reasonOf(replica)})`).join(', ');
}

/** The command that accepts the smallest loss; null if accepting a loss would not help. */
export function acceptLossText(prospects: readonly ServerOutlook[]): string | null {
  const excluded = prospects.filter(isExcluded);
  if (excluded.some(({ unfit }) => unfit === 'link-down-too-long'))
    return 'accept the loss of all writes since its link went down with: ts failover --accept-loss 1';
  const losses = excluded.flatMap((each) => (each.unfit === 'too-far-behind' ? each.missingBytes : []));
  const isUnconfirmed = excluded.some(({ unfit }) => unfit === 'unconfirmed');
  if (isUnconfirmed) return 'accept that acknowledged writes may be lost with: ts failover --accept-loss 1';
  if (losses.length === 0) return null;
  const least = Math.min(...losses);
  return `accept the loss of ${sizeText(least)} with: ts failover --accept-loss ${least}`;
}

export function forceText(server: ServerId): string {
  return `preview a forced promotion with: ts failover ${server} --force`;
}

function isExcluded(prospect: ServerOutlook): prospect is Extract<ServerOutlook, { readonly kind: 'excluded' }> {
  return prospect.kind === 'excluded';
}

/** The command that makes the first of these servers the master. They must be all servers of the group. */
export function orderCommand(servers: readonly ServerId[]): string {
  return `ts add server ${servers.map(shownAddresses(servers)).join(' ')}`;
}
