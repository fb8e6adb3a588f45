// Determines whether, and where, the local server's WAL diverges from a master's.

import { forkOf, type Fork, type ServerId } from '../../../../../sentinel/index.js';
import { openLocal, using, queryServer } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { readerOf, type Facts } from '../../sql/facts.js';
import type { Session } from '../../sql/session.js';
import { offsetOf, positionOf, type WalLocation } from '../../sql/timeline.js';

export interface Comparison {
  /** The replay location. WAL that was received but not replayed does not prevent following. */
  readonly local: WalLocation;
  readonly master: WalLocation;
  readonly masterFacts: Facts;
  /** Null for a different cluster. If `bytes` is positive, the server needs a rewind or a clone. */
  readonly fork: Fork | null;
  /** The server is ahead of a master that has not forked yet, and will diverge once that master is unfenced. */
  readonly isUndecided: boolean;
}

/** Compares the full timeline histories, without the ancestor limit of reports. */
export async function compareWith(site: Site, server: ServerId): Promise<Comparison> {
  const local = await using(openLocal(site, { isReplication: true }), read);
  return compare(local, await queryServer(site, server, read));
}

export interface Reading {
  readonly facts: Facts;
  readonly location: WalLocation;
}

/** The master must have been read after the local server. */
export function compare(local: Reading, master: Reading): Comparison {
  const { is_standby: isStandby, replayed } = local.facts;
  const location = isStandby && replayed !== null ? { ...local.location, offset: offsetOf(replayed) } : local.location;
  const fork = forkOf(
    positionOf(master.location, Number.POSITIVE_INFINITY),
    positionOf(location, Number.POSITIVE_INFINITY),
  );
  const isUndecided = fork?.bytes === 0 && location.offset > master.location.offset;
  return { local: location, master: master.location, masterFacts: master.facts, fork, isUndecided };
}

/** Retries until the facts and the location belong to the same timeline. */
export async function read(session: Session): Promise<Reading> {
  const reader = readerOf(session);
  for (;;) {
    const [before, facts, location] = [await reader.location(), await reader.facts(), await reader.location()];
    if (before.ancestry[0].number === location.ancestry[0].number) return { facts, location };
  }
}
