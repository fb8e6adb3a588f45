import { forkOf, type Fork, type ServerId } from '../../../../../sentinel/index.js';
import { openLocal, using, askServer } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { readerOf, type Facts } from '../../sql/facts.js';
import type { Session } from '../../sql/session.js';
import { offsetOf, positionOf, type WalPlace } from '../../sql/timeline.js';

/** The server of this host beside a master. */
export interface Comparison {
  /** What it has replayed. WAL that it has only received does not keep it from following. */
  readonly own: WalPlace;
  readonly master: WalPlace;
  readonly masterFacts: Facts;
  /** Null for another cluster. With `bytes` above 0 the server cannot follow as it is. */
  readonly fork: Fork | null;
  /** The server is ahead of a master that has not forked yet. It has WAL of its own as soon as that one is opened. */
  readonly isUndecided: boolean;
}

/** Compares all timelines of both, however many there are. */
export async function compareWith(site: Site, server: ServerId): Promise<Comparison> {
  const own = await using(openLocal(site, { isReplication: true }), read);
  return compare(own, await askServer(site, server, read));
}

/** What one server says. */
export interface Reading {
  readonly facts: Facts;
  readonly place: WalPlace;
}

/** The master must have been read later than the own server. */
export function compare(own: Reading, master: Reading): Comparison {
  const { is_standby: isStandby, replayed } = own.facts;
  const place = isStandby && replayed !== null ? { ...own.place, offset: offsetOf(replayed) } : own.place;
  const fork = forkOf(positionOf(master.place, Number.POSITIVE_INFINITY), positionOf(place, Number.POSITIVE_INFINITY));
  const isUndecided = fork?.bytes === 0 && place.offset > master.place.offset;
  return { own: place, master: master.place, masterFacts: master.facts, fork, isUndecided };
}

/** The facts must belong to the same timeline as the place. */
export async function read(session: Session): Promise<Reading> {
  const reader = readerOf(session);
  for (;;) {
    const [before, facts, place] = [await reader.place(), await reader.facts(), await reader.place()];
    if (before.line[0].number === place.line[0].number) return { facts, place };
  }
}
