import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import { createGroupScan } from '../../../../src/net/client-limits/group-scan.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

/** Each group takes a millisecond. A result is the number of groups visited so far. */
function createBed(length: number) {
  const timers = createManualTimers();
  const names = Array.from({ length }, (_, n) => `g${n}`);
  const state = { visited: 0 };
  const each = () => {
    timers.advance(1);
    return [(state.visited += 1)];
  };
  return {
    timers,
    state,
    scan: createGroupScan({ groupNames: () => names, timers, each, finish: (all) => all.at(-1) }),
  };
}

describe('a scan of all groups', () => {
  it('is synchronous if there are few', () => {
    expect(createBed(32).scan()).to.equal(32);
  });

  it('yields, is shared only by those who asked before it began, and rests before the next', async () => {
    const { timers, state, scan } = createBed(100);
    const early = [scan(), scan()].map(async (each) => await each);
    await turn();
    expect(state.visited).to.be.within(1, 10);
    const late = [scan(), scan()].map(async (each) => await each);
    expect(await Promise.all(early)).to.deep.equal([100, 100]);
    await turn();
    timers.advance(299);
    await turn();
    expect(state.visited).to.equal(100);
    timers.advance(1);
    expect(await Promise.all(late)).to.deep.equal([200, 200]);
  });
});
