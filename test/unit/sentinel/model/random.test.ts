import { expect } from 'chai';
import { roll } from '../../../../sentinel/model/random.js';

describe('random', () => {
  it('gives the same values for the same seed in every version', () => {
    const random = { word: 1 };
    const rolled = Array.from({ length: 4 }, () => Math.floor(roll(random, 1_000_000)));
    expect(rolled).to.deep.equal(PINNED);
  });

  it('keeps its entire state in one word', () => {
    const random = { word: 77 };
    roll(random, 1);
    const copy = { ...random };
    expect(roll(copy, 1)).to.equal(roll(random, 1));
  });

  it('gives evenly distributed values', () => {
    const counts = Array.from({ length: 10 }, () => 0);
    const random = { word: 42 };
    for (let n = 0; n < 20_000; n++) {
      const value = roll(random, 10);
      expect(value).to.be.within(0, 9.9999999999);
      counts[Math.floor(value)] = (counts[Math.floor(value)] ?? 0) + 1;
    }
    for (const count of counts) expect(count).to.be.within(1800, 2200);
  });
});

const PINNED = [627_073, 2735, 527_447, 981_050];
