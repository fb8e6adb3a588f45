// Seeded random numbers (mulberry32), so that soak and fuzz runs can be reproduced.

export interface Random {
  /** An integer from 0 to `sides` - 1. */
  roll(sides: number): number;
}

export function randomOf(seed: number): Random {
  let state = seed >>> 0;
  return {
    roll: (sides) => {
      state = (state + 0x6d2b79f5) >>> 0;
      let mixed = Math.imul(state ^ (state >>> 15), state | 1);
      mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
      return ((mixed ^ (mixed >>> 14)) >>> 0) % sides;
    },
  };
}
