import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { MUTANTS } from '../../../../tools/mutants/mutants.js';

describe('the mutants of the core', () => {
  it('are at least forty, and all are different', () => {
    expect(MUTANTS.length).to.be.at.least(40);
    expect(new Set(MUTANTS.map(({ rule }) => rule)).size).to.equal(MUTANTS.length);
  });

  for (const { rule, file, from, to } of MUTANTS) {
    it(`change one place: ${rule}`, () => {
      const source = readFileSync(new URL(`../../../../sentinel/${file}`, import.meta.url), 'utf8');
      expect(source.split(from).length - 1, `${file}: ${from}`).to.equal(1);
      expect(to).not.to.equal(from);
    });
  }
});
