/** A connection that takes a place. */
export interface Guest {
  readonly sender: string;
  /** When the connection was last of use to its client; the lowest value is closed first. Null: never closed. */
  usefulAtMs(): number | null;
  /** Closes the connection and frees its place for another one. */
  giveWay(): void;
}

/** The connections of one sender, and how many bytes of them wait to be processed here or read by the client. */
interface Crowd {
  readonly guests: Set<Guest>;
  heldBytes: number;
}

/** Limits the number of connections, so that no sender can take all places. */
export interface Places {
  /** Takes a place, if necessary by closing another connection; false when there is no place. */
  enter(guest: Guest): boolean;
  leave(guest: Guest): void;
  /** Sets how many bytes the guest holds; false when its sender holds too many. */
  hold(guest: Guest, bytes: number): boolean;
}

export interface PlacesOptions {
  readonly most: number;
  readonly maxOfOneSender: number;
  /** Most bytes that all guests may hold. Above it, senders with more than their share are disconnected. */
  readonly maxHeldBytes?: number;
  /** Called when this sender has so many connections that one is closed or refused. */
  readonly onFull: (limit: 'places' | 'places_of_sender', sender: string) => void;
}

const MIB = 1_048_576;
const MAX_HELD_OF_ONE_SENDER = 8 * MIB;
const USUAL_MAX_HELD = 64 * MIB;

/** All places are free. */
export function createPlaces(options: PlacesOptions): Places {
  return new CountedPlaces(options);
}

class CountedPlaces implements Places {
  readonly #options: PlacesOptions;
  readonly #crowds = new Map<string, Crowd>();
  readonly #heldBy = new Map<Guest, number>();
  #heldBytes = 0;

  constructor(options: PlacesOptions) {
    this.#options = options;
  }

  enter(guest: Guest): boolean {
    const { most, maxOfOneSender, onFull } = this.#options;
    const own = this.#crowds.get(guest.sender);
    const isOwnFull = own !== undefined && own.guests.size >= maxOfOneSender;
    if (isOwnFull || this.#heldBy.size >= most) {
      const [sender, crowd] = isOwnFull ? [guest.sender, own] : this.#largestCrowd();
      onFull(isOwnFull ? 'places_of_sender' : 'places', sender);
      if (!makeRoom(crowd)) return false;
    }
    const crowd = this.#crowds.get(guest.sender) ?? { guests: new Set(), heldBytes: 0 };
    this.#crowds.set(guest.sender, crowd);
    crowd.guests.add(guest);
    this.#heldBy.set(guest, 0);
    return true;
  }

  leave(guest: Guest): void {
    const crowd = this.#crowds.get(guest.sender);
    if (crowd === undefined || !this.#heldBy.has(guest)) return;
    this.hold(guest, 0);
    this.#heldBy.delete(guest);
    crowd.guests.delete(guest);
    if (crowd.guests.size === 0) this.#crowds.delete(guest.sender);
  }

  hold(guest: Guest, bytes: number): boolean {
    const crowd = this.#crowds.get(guest.sender);
    const before = this.#heldBy.get(guest);
    if (crowd === undefined || before === undefined) return true;
    this.#heldBy.set(guest, bytes);
    crowd.heldBytes += bytes - before;
    this.#heldBytes += bytes - before;
    const { maxHeldBytes = USUAL_MAX_HELD } = this.#options;
    const fairShare = this.#heldBytes > maxHeldBytes ? maxHeldBytes / this.#crowds.size : MAX_HELD_OF_ONE_SENDER;
    return crowd.heldBytes <= Math.min(fairShare, MAX_HELD_OF_ONE_SENDER);
  }

  #largestCrowd(): readonly [sender: string, crowd: Crowd] {
    let largest: readonly [string, Crowd] = ['', { guests: new Set(), heldBytes: 0 }];
    for (const entry of this.#crowds) if (entry[1].guests.size > largest[1].guests.size) largest = entry;
    return largest;
  }
}

function makeRoom({ guests }: Crowd): boolean {
  let chosen: { readonly guest: Guest; readonly atMs: number } | null = null;
  for (const guest of guests) {
    const atMs = guest.usefulAtMs();
    if (atMs !== null && (chosen === null || atMs < chosen.atMs)) chosen = { guest, atMs };
  }
  chosen?.guest.giveWay();
  return chosen !== null;
}
