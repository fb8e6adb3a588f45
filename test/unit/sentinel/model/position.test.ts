import { expect } from 'chai';
import {
  confirmedPosition,
  completed,
  furthest,
  lagBehind,
  reachIn,
  MAX_ANCESTORS,
} from '../../../../sentinel/model/position.js';
import { at } from '../../../kit/worlds/lab.js';

const forked = at(150, 'h1', { lineage: 'h0', forkOffset: 100 });
const sibling = (offset: number, forkOffset: number) => at(offset, 'h2', { lineage: 'h0', forkOffset });
const twice = at(250, 'h2', { lineage: 'h1', forkOffset: 200 }, { lineage: 'h0', forkOffset: 100 });

describe('position', () => {
  const reaches = [
    ['the same lineage', at(100), at(80), 80],
    ['the same lineage, further ahead', at(100), at(120), 120],
    ['a fork of the reference: up to the fork point', at(120), forked, 100],
    ['a fork that the position has not reached', at(120), at(90, 'h1', { lineage: 'h0', forkOffset: 100 }), 90],
    ['a reference that forked after the position', forked, at(90), 90],
    ['a reference that forked at the position', forked, at(100), 100],
    ['a reference that forked before the position', forked, at(101), null],
    ["a different fork from the reference's, made earlier", forked, sibling(95, 90), 90],
    ["a different fork from the reference's, made later", forked, sibling(120, 110), null],
    ['a chain of forks: up to the first', at(120), twice, 100],
    ['a reference that forked twice after the position', twice, at(90), 90],
    ['a reference that forked twice, first before the position', twice, at(101), null],
    ['another lineage', at(100), at(100, 'x'), null],
    ['a fork of another lineage', at(100), at(100, 'h2', { lineage: 'x', forkOffset: 50 }), null],
  ] as const;
  for (const [what, reference, position, reach] of reaches) {
    it(`reaches ${String(reach)} in ${what}`, () => expect(reachIn(reference, position)).to.equal(reach));
  }

  const lags = [
    [at(100), at(80), 20],
    [at(100), at(100), 0],
    [at(100), at(300), 0],
    [forked, at(100), 50],
    [at(100), at(5, 'x'), null],
  ] as const;
  for (const [reference, position, lag] of lags) {
    it(`${position.lineage}@${position.offset} is missing ${String(lag)} of ${reference.lineage}@${reference.offset}`, () => {
      expect(lagBehind(reference, position)).to.equal(lag);
    });
  }

  it('the furthest position is the one that reaches further, or that forked later, or the first one', () => {
    expect(furthest(null, null)).to.equal(null);
    expect(furthest(null, forked)).to.equal(forked);
    expect(furthest(forked, null)).to.equal(forked);
    expect(furthest(at(5), at(7))).to.deep.equal(at(7));
    expect(furthest(at(7), at(5))).to.deep.equal(at(7));
    expect(furthest(at(200), forked), 'the history went on in the fork').to.equal(forked);
    expect(furthest(at(300), twice), 'also when the fork forked again').to.equal(twice);
    expect(furthest(twice, at(300))).to.equal(twice);
    expect(furthest(at(7), at(9, 'x'))).to.deep.equal(at(7));
  });

  it('is completed with the ancestors of the oldest lineage that it names', () => {
    expect(completed(at(250, 'h2', { lineage: 'h1', forkOffset: 200 }), forked)).to.deep.equal(twice);
    expect(completed(at(260, 'h2'), twice)).to.deep.equal({ ...twice, offset: 260 });
    for (const known of [at(100), at(100, 'x'), forked, twice]) expect(completed(twice, known)).to.equal(twice);
  });

  it('names no more ancestors than may be sent and stored', () => {
    const line = Array.from({ length: MAX_ANCESTORS }, (_, n) => ({ lineage: `a${n}`, forkOffset: 100 - n }));
    const next = completed(at(150, 'next', { lineage: 'h1', forkOffset: 120 }), at(130, 'h1', ...line));
    expect(next.ancestors).to.deep.equal([{ lineage: 'h1', forkOffset: 120 }, ...line.slice(0, -1)]);
  });

  it('is confirmed when it is not far ahead of the previous one, or cannot be compared with it', () => {
    expect(confirmedPosition(at(100), at(150), 50)).to.deep.equal(at(150));
    expect(confirmedPosition(at(100), at(151), 50)).to.deep.equal(at(100));
    expect(confirmedPosition(at(900), at(150), 50), 'the one before was wrong').to.deep.equal(at(150));
    expect(confirmedPosition(null, at(900), 50)).to.deep.equal(at(900));
    expect(confirmedPosition(at(100, 'x'), at(900), 50)).to.deep.equal(at(900));
  });
});
