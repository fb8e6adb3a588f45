// Plans the switchovers that spread the masters evenly over the hosts.

import { hostOf, type ServerId } from '../../../sentinel/index.js';
import { compareAddresses } from '../../platform/endpoint/address-order.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { GroupPlacement } from './placement.js';

/** The new master of each group that moves. */
export type Moves = ReadonlyMap<string, ServerId>;

/** Moves as few masters as it takes. A master with a better priority than its replicas stays. */
export function planRebalance(groups: readonly GroupPlacement[]): Moves {
  return plan(groups, ({ master, candidates, isPreferred }) => (isPreferred ? [master] : [master, ...candidates]));
}

/** Moves the masters of `host`, and no others. A master without a candidate is left out of the plan. */
export function planDrain(groups: readonly GroupPlacement[], host: string): Moves {
  return plan(groups, ({ master, candidates }) => {
    const elsewhere = candidates.filter((server) => hostOf(server) !== host);
    return hostOf(master) === host && elsewhere.length > 0 ? elsewhere : [master];
  });
}

/** The number of masters after these moves, on each host that has or could have one. */
export function mastersByHost(groups: readonly GroupPlacement[], moves: Moves): ReadonlyMap<string, number> {
  const counts = new Map(
    groups.flatMap(({ master, candidates }) => [master, ...candidates].map((each) => [hostOf(each), 0])),
  );
  for (const { group, master } of groups) {
    const host = hostOf(moves.get(group) ?? master);
    counts.set(host, (counts.get(host) ?? 0) + 1);
  }
  return counts;
}

export function countsText(groups: readonly GroupPlacement[], moves: Moves, verb: 'are' | 'will be'): string {
  const counts = [...mastersByHost(groups, moves)]
    .toSorted(([a], [b]) => compareAddresses(joinAddress(a, 1), joinAddress(b, 1)))
    .map(([host, count]) => `${host} (${count})`);
  return counts.length === 0 ? 'No led group has a master.' : `The masters ${verb} on ${counts.join(', ')}.`;
}

interface Place {
  readonly server: ServerId;
  /** Shared by all places on one host. */
  readonly load: { masters: number };
}

interface Slot {
  readonly group: GroupPlacement;
  readonly places: readonly Place[];
  current: Place;
}

/**
 * Starts each master at the first of its choices, then repeats the move that bridges the widest gap between two hosts.
 * Every move lowers the sum of the squared loads, so this ends.
 */
function plan(groups: readonly GroupPlacement[], choicesOf: (group: GroupPlacement) => readonly ServerId[]): Moves {
  const loads = new Map<string, Place['load']>();
  const placeOf = (server: ServerId): Place => {
    const load = loads.get(hostOf(server)) ?? { masters: 0 };
    loads.set(hostOf(server), load);
    return { server, load };
  };
  const slots = groups.map((group): Slot => {
    const places = choicesOf(group).map(placeOf);
    return { group, places, current: places[0] ?? placeOf(group.master) };
  });
  for (const { current } of slots) current.load.masters += 1;
  for (let move = bestMove(slots); move !== null; move = bestMove(slots)) {
    move.slot.current.load.masters -= 1;
    move.slot.current = move.place;
    move.place.load.masters += 1;
  }
  const moved = slots.filter(({ group, current }) => current.server !== group.master);
  return new Map(moved.map(({ group, current }) => [group.group, current.server]));
}

/** Null if no move would bring two hosts closer together. */
function bestMove(slots: readonly Slot[]): { readonly slot: Slot; readonly place: Place } | null {
  let best = null;
  let widestGap = 1;
  for (const slot of slots) {
    for (const place of slot.places) {
      const gap = slot.current.load.masters - place.load.masters;
      if (gap > widestGap) [best, widestGap] = [{ slot, place }, gap];
    }
  }
  return best;
}
