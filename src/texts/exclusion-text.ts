// Explains why a replica cannot be promoted, and suggests the commands with which an operator can pick a master.

import type { Exclusion, JudgedReplica, ServerId, ServerProspect } from '../../sentinel/index.js';
import { durationText, sizeText } from '../platform/values/measure-text.js';
import { shownAddresses } from '../platform/endpoint/host-port.js';

/** Why a server cannot be promoted; "it" is the server. */
export function exclusionText(exclusion: Exclusion): string {
  switch (exclusion.unfit) {
    case 'link-down-too-long':
      return `it lost the master ${durationText(exclusion.downMs)} ago, and ${durationText(exclusion.allowedMs)} are allowed`;
    case 'too-far-behind':
      return `it lacks ${sizeText(exclusion.missingBytes)} of the writes, and max_lag allows ${sizeText(exclusion.allowedBytes)}`;
    default:
      return unfitText(exclusion.unfit);
  }
}

/** The same without numbers. */
export function unfitText(unfit: Exclusion['unfit']): string {
  return UNFIT[unfit];
}

const UNFIT: Readonly<Record<Exclusion['unfit'], string>> = {
  unreachable: 'it does not answer',
  'no-monitor': 'only the monitor on its host could promote it, and that one is absent or cannot',
  failed: 'it has failed as the master, and waits for ts rejoin',
  'never-promote': 'it is listed in never_promote',
  'priority-0': 'its priority is 0',
  unpromotable: 'its promotion would fail; ts show server says why',
  'never-synced': "it has no copy of the master's data",
  'unknown-age': 'it has data of unknown age',
  'link-down-too-long': 'it lost the master too long ago',
  'too-far-behind': 'it lacks more of the writes than max_lag allows',
  unconfirmed: 'an acknowledged write may be only on servers that do not answer',
};

/** Why each of the replicas cannot be promoted. `prospects` have the numbers; empty if they are not known. */
export function replicasText(replicas: readonly JudgedReplica[], prospects: readonly ServerProspect[]): string {
  const reasonOf = ({ server, unfit }: JudgedReplica): string => {
    if (unfit === null) return 'it can be promoted';
    const exact = prospects.filter(isExcluded).find((each) => each.server === server && each.unfit === unfit);
    return exact === undefined ? unfitText(unfit) : exclusionText(exact);
  };
  return replicas.map((replica) => `${replica.server} (${reasonOf(replica)})`).join(', ');
}

/** How to promote the replica that lacks the fewest writes all the same; null if no replica merely lacks writes. */
export function acceptLossText(prospects: readonly ServerProspect[]): string | null {
  const excluded = prospects.filter(isExcluded);
  if (excluded.some(({ unfit }) => unfit === 'link-down-too-long'))
    return 'accept the loss of the writes since it lost the master with: ts failover --accept-loss 1';
  const losses = excluded.flatMap((each) => (each.unfit === 'too-far-behind' ? each.missingBytes : []));
  const isUnconfirmed = excluded.some(({ unfit }) => unfit === 'unconfirmed');
  if (isUnconfirmed) return 'accept that acknowledged writes may be lost with: ts failover --accept-loss 1';
  if (losses.length === 0) return null;
  const least = Math.min(...losses);
  return `accept the loss of ${sizeText(least)} with: ts failover --accept-loss ${least}`;
}

/** How to promote a server that the rules exclude. */
export function forceText(server: ServerId): string {
  return `see what a forced promotion may lose with: ts failover ${server} --force`;
}

function isExcluded(prospect: ServerProspect): prospect is Extract<ServerProspect, { readonly kind: 'excluded' }> {
  return prospect.kind === 'excluded';
}

/** The command that makes the first of these servers the master. They must be all servers of the group. */
export function orderCommand(servers: readonly ServerId[]): string {
  return `ts add server ${servers.map(shownAddresses(servers)).join(' ')}`;
}
