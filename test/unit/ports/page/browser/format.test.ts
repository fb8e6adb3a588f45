import { expect } from 'chai';
import { ageText } from '../../../../../src/ports/page/browser/format.js';

describe('an age on the page', () => {
  for (const [ms, text] of [
    [-5, '0 seconds'],
    [1999, '1 second'],
    [59_999, '59 seconds'],
    [60_000, '1 minute'],
    [7_199_000, '1 hour'],
    [3 * 86_400_000, '3 days'],
  ] as const) {
    it(`of ${ms} ms is ${text}`, () => {
      expect(ageText(ms)).to.equal(text);
    });
  }
});
