// A deterministic random number generator (mulberry32, public domain). Changing the order of draws changes the world of
// every seed.

export class SeededRandom {
  #state: number;

  /** `seed` is any integer. */
  constructor(seed: number) {
    this.#state = Math.imul(seed | 0, 0x9e3779b1) ^ 0x5bd1e995;
  }

  /** An integer in [0, below); 0 if `below` is 0. */
  roll(below: number): number {
    return below <= 0 ? 0 : Math.floor(this.#next() * below);
  }

  /** An integer in [low, high]. */
  between(low: number, high: number): number {
    return low + this.roll(high - low + 1);
  }

  chance(perMille: number): boolean {
    return this.roll(1000) < perMille;
  }

  pick<T>(list: readonly T[]): T {
    const found = list[this.roll(list.length)];
    if (found === undefined) throw new RangeError('cannot pick from an empty list');
    return found;
  }

  shuffle<T>(list: readonly T[]): readonly T[] {
    const rest = [...list];
    return list.flatMap(() => rest.splice(this.roll(rest.length), 1));
  }

  #next(): number {
    const state = (this.#state + 0x6d2b79f5) | 0;
    this.#state = state;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }
}
