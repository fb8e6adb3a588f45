import { expect } from 'chai';
import {
  countRedirects,
  longestGapMs,
  longestWaitMs,
  within,
  type AcknowledgedWrite,
  type WriteLog,
} from '../../../../../tools/local-hosts/writer/write-log.js';

const EVER = { fromMs: 0, toMs: Number.POSITIVE_INFINITY };

/** Writes that were sent and acknowledged at these times. */
function logOf(...times: readonly (readonly [issuedMs: number, acknowledgedMs: number])[]): WriteLog {
  const acknowledged = times.map(
    ([issuedMs, acknowledgedMs], number): AcknowledgedWrite => ({ number, issuedMs, acknowledgedMs, server: 'a:1' }),
  );
  return { acknowledged, redirects: [] };
}

describe('write log', () => {
  it('has no gap with fewer than two acknowledged writes', () => {
    expect(longestGapMs(logOf(), EVER)).to.equal(0);
    expect(longestGapMs(logOf([0, 5]), EVER)).to.equal(0);
  });

  it('reports the longest gap', () => {
    expect(longestGapMs(logOf([0, 1], [5, 6], [10, 110], [15, 110], [105, 116]), EVER)).to.equal(104);
  });

  it('counts a gap that begins before the time span', () => {
    expect(longestGapMs(logOf([0, 10], [5, 90], [95, 96]), { fromMs: 50, toMs: 100 })).to.equal(80);
  });

  it('ignores gaps that end outside the time span', () => {
    expect(longestGapMs(logOf([0, 10], [5, 90], [95, 96], [97, 500]), { fromMs: 95, toMs: 100 })).to.equal(6);
  });

  it('measures the waiting time of a write from its first attempt', () => {
    expect(longestWaitMs(logOf([0, 1], [5, 80], [10, 80]), EVER)).to.equal(75);
    expect(longestWaitMs(logOf(), EVER)).to.equal(0);
  });

  it('counts redirects by their kind, only within the time span', () => {
    const redirects = [
      { kind: 'closed', atMs: 1 },
      { kind: 'READONLY', atMs: 5 },
      { kind: 'closed', atMs: 6 },
      { kind: 'closed', atMs: 7 },
    ];
    expect(countRedirects({ acknowledged: [], redirects }, { fromMs: 5, toMs: 7 })).to.deep.equal({
      READONLY: 1,
      closed: 2,
    });
  });

  it('includes both ends of a time span', () => {
    const numbers = within(logOf([0, 1], [0, 2], [0, 3], [0, 4]), { fromMs: 2, toMs: 3 }).map(({ number }) => number);
    expect(numbers).to.deep.equal([1, 2]);
  });
});
