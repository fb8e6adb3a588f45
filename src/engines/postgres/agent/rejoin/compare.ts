// Determines whether, and where, the local server's WAL diverges from a master's.

import { forkOf, type Fork, type ServerId } from '../../../../../sentinel/index.js';
import { openLocal, using, askServer } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { readerOf, type Facts } from '../../sql/facts.js';
import type { Session } from '../../sql/session.js';
import { offsetOf, positionOf, type WalPlace } from '../../sql/timeline.js';

export interface Comparison {
  /** The replay location. WAL that was received but not replayed does not prevent following. */
  readonly own: WalPlace;
  readonly master: WalPlace;
  readonly masterFacts: Facts;
  /** Null for a different cluster. If `bytes` is positive, the server needs a rewind or a clone. */
  readonly fork: Fork | null;
  /** The server is ahead of a master that has not forked yet, and will diverge once that master is unfenced. */
  readonly isUndecided: boolean;
}

/** Compares the full timeline histories, without the ancestor limit of reports. */
export async function compareWith(site: Site, server: ServerId): Promise<Comparison> {
  const own = await using(openLocal(site, { isReplication: true }), read);
  return compare(own, await askServer(site, server, read));
}

export interface Reading {
  readonly facts: Facts;
  readonly place: WalPlace;
}

/** The master must have been read after the local server. */
export function compare(own: Reading, master: Reading): Comparison {
  const { is_standby: isStandby, replayed } = own.facts;
  const place = isStandby && replayed !== null ? { ...own.place, offset: offsetOf(replayed) } : own.place;
  const fork = forkOf(positionOf(master.place, Number.POSITIVE_INFINITY), positionOf(place, Number.POSITIVE_INFINITY));
  const isUndecided = fork?.bytes === 0 && place.offset > master.place.offset;
  return { own: place, master: master.place, masterFacts: master.facts, fork, isUndecided };
}

/** Retries until the facts and the location belong to the same timeline. */
export async function read(session: Session): Promise<Reading> {
  const reader = readerOf(session);
  for (;;) {
    const [before, facts, place] = [await reader.place(), await reader.facts(), await reader.place()];
    if (before.line[0].number === place.line[0].number) return { facts, place };
  }
}
