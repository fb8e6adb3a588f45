import { mock } from 'node:test';
import { expect } from 'chai';
import { every } from '../../../../packages/client/schedule.js';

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

  it('reports a clock that is set back, and continues without repeating a slot', () => {
    mock.timers.reset();
    mock.timers.enable({ apis: ['setTimeout'] });
    let unixMs = 100_000;
    const clock = mock.method(Date, 'now', () => unixMs);
    const [slots, setBack]: [number[], number[]] = [[], []];
    const job = (slot: number): void => void slots.push(slot / 1000);
    const onClockSetBack = (slot: number): void => void setBack.push(slot / 1000);
    const end = every({ token: 7, sinceUnixMs: 0 }, { periodMs: 1000, job, onClockSetBack });
    for (const second of [101, 104, 102, 103, 104, 105]) {
      unixMs = second * 1000;
      mock.timers.tick(1000);
    }
    end();
    clock.mock.restore();
    expect({ slots, setBack }).to.deep.equal({ slots: [101, 104, 102, 103, 105], setBack: [102] });
  });

  it('runs nothing on a standby', () => {
    expect(slotsOf({ token: null, sinceUnixMs: null })).to.deep.equal([]);
  });

  it('skips a slot that a former leader with a faster clock may have run', () => {
    expect(slotsOf({ token: 7, sinceUnixMs: 109_200 })).to.deep.equal([120_000]);
  });
});
