import { expect } from 'chai';
import { bandsOf, columnsFor } from '../../../../../src/ports/page/browser/bands.js';

describe('the bands of the first page', () => {
  const groups = Array.from({ length: 20 }, (_, n) => n);

  for (const [width, lengths] of [
    [1152, [7, 7, 6]],
    [390, [4, 4, 4, 4, 4]],
    [100, groups.map(() => 1)],
  ] as const) {
    it(`hold each of 20 groups once, in ${lengths.length} bands at ${width} px`, () => {
      const bands = bandsOf(groups, columnsFor(width));
      expect(bands.map(({ length }) => length)).to.deep.equal(lengths);
      expect(bands.flat()).to.deep.equal(groups);
    });
  }
});
