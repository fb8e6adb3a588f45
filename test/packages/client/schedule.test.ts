import { mock } from 'node:test';
import { expect } from 'chai';
import { every } from '../../../packages/client/schedule.js';

describe('a schedule', () => {
  beforeEach(() => mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 100_500 }));
  afterEach(() => mock.timers.reset());

  /** The slots that are run in the next 25 s. */
  function slotsOf(member: { token: number | null; sinceUnixMs: number | null }): readonly number[] {
    const slots: number[] = [];
    const end = every(member, { periodMs: 10_000, job: (slot) => void slots.push(slot) });
    for (let step = 0; step < 50; step += 1) mock.timers.tick(500);
    end();
    return slots;
  }

  it('runs each slot that begins on the leader', () => {
    expect(slotsOf({ token: 7, sinceUnixMs: 50_000 })).to.deep.equal([110_000, 120_000]);
  });

  it('runs nothing on a standby', () => {
    expect(slotsOf({ token: null, sinceUnixMs: null })).to.deep.equal([]);
  });

  it('leaves out a slot that a former leader with a faster clock may have run', () => {
    expect(slotsOf({ token: 7, sinceUnixMs: 109_200 })).to.deep.equal([120_000]);
  });
});
