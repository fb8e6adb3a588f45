// The core's only source of randomness: a seeded generator with 32 bits of state (mulberry32, public domain).

export interface Random {
  word: number;
}

/** A random number, uniform over [0, below). */
export function roll(random: Random, below: number): number {
  random.word = (random.word + 0x6d2b79f5) | 0;
  let mixed = Math.imul(random.word ^ (random.word >>> 15), random.word | 1);
  mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
  return (((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * below;
}
