// Merges the monitors' observations of a watched group to determine its master and which servers are down.

import type { ServerId } from '../model/ids.js';
import type { ElectedMaster, Observation, View } from '../model/message.js';
import { majorityOf } from '../model/quorum.js';

/** The servers that at least one monitor sees as master. */
export function claimants(observations: readonly Observation[]): readonly ServerId[] {
  const claims = observations.flatMap(({ views }) => views.filter(isClaim).map(({ server }) => server));
  return [...new Set(claims)].toSorted();
}

/** How many monitors agree on something, and how many must. */
interface Agreement {
  readonly agreeing: number;
  readonly quorum: number;
}

/** Whether a majority considers the server down. */
export function isAgreedDown(observations: readonly Observation[], server: ServerId): boolean {
  return hasMajority(agreementOnDown(observations, server));
}

/** How many monitors consider the server down. */
export function agreementOnDown(observations: readonly Observation[], server: ServerId): Agreement {
  return agreementOn(observations, server, ({ isDown }) => isDown);
}

/**
 * The server that a majority of the monitors sees as master. If there is none, the last known master stays. If there
 * are several, it is the one that was elected last. `last`: the master that this monitor found before.
 */
export function electedMaster(
  observations: readonly Observation[],
  last: ElectedMaster | null,
  nowUnixMs: number,
): ElectedMaster | null {
  const agreed = claimants(observations).filter((server) => hasMajority(agreementOn(observations, server, isClaim)));
  const known = observations.flatMap(({ master }) => master ?? []).toSorted(latestFirst);
  const [latest = null] = known;
  const [server] = agreed;
  if (server === undefined) return latest;
  // A monitor that was partitioned may still report an earlier election of the same server.
  const found = known.find((each) => agreed.includes(each.server) && each.version >= (last?.version ?? 0));
  return found ?? { server, version: (latest?.version ?? 0) + 1, sinceUnixMs: nowUnixMs };
}

function hasMajority({ agreeing, quorum }: Agreement): boolean {
  return agreeing >= quorum;
}

/**
 * How many monitors share a view. A monitor that reaches no server is partitioned itself, so it counts only if all
 * others are, too.
 */
function agreementOn(observations: readonly Observation[], server: ServerId, isSo: (view: View) => boolean): Agreement {
  const seeing = observations.filter(({ views }) => views.some(isReached));
  const counted = seeing.length === 0 ? observations : seeing;
  const agreeing = counted.filter(({ views }) => views.some((view) => view.server === server && isSo(view)));
  return { agreeing: agreeing.length, quorum: majorityOf(counted.length) };
}

function isClaim(view: View): boolean {
  return isReached(view) && view.role === 'master';
}

/** Whether the monitor gets responses from the server, and understands them. */
export function isReached({ evidence, fault, role }: View): boolean {
  return evidence === null && fault === null && role !== null;
}

function latestFirst(a: ElectedMaster, b: ElectedMaster): number {
  return b.version - a.version || a.sinceUnixMs - b.sinceUnixMs || (a.server < b.server ? -1 : 1);
}
