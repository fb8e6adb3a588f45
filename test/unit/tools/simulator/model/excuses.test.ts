import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { addExcused, ExcuseCounter, EXCUSES } from '../../../../../tools/simulator/model/excuses.js';

describe('excused cases', () => {
  it('count once while they last, and again after a gap', () => {
    const book = new ExcuseCounter();
    for (const now of [100, 300, 500, 2000, 2010]) book.note('one-writer/forced-takeover', now);
    expect(book.counts).to.deep.equal({ 'one-writer/forced-takeover': { cases: 2, longestMs: 400 } });
  });

  it('are added by their reason, with the longest duration', () => {
    const one = { cases: 1, longestMs: 7 };
    const sum = addExcused(
      { 'high-water-mark/on-no-server': one },
      { 'high-water-mark/on-no-server': { cases: 2, longestMs: 3 }, 'votes/state-lost': one },
    );
    expect(sum).to.deep.equal({ 'high-water-mark/on-no-server': { cases: 3, longestMs: 7 }, 'votes/state-lost': one });
  });

  it('are all explained in the reference', () => {
    const page = readFileSync(new URL('../../../../../docs/internals/simulator.md', import.meta.url), 'utf8');
    expect([...page.matchAll(/^\| `([a-z-]+\/[a-z-]+)` \|/gm)].map(([, name]) => name)).to.deep.equal(EXCUSES);
  });
});
