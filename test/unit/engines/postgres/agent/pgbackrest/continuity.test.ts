import { expect } from 'chai';
import { segmentsSince } from '../../../../../../src/engines/postgres/agent/pgbackrest/continuity.js';
import { ancestryOf, offsetOf } from '../../../../../../src/engines/postgres/sql/timeline.js';

describe('the WAL that follows a backup', () => {
  it('is taken from the new timeline from the segment of each fork on, and ends before the current segment', () => {
    const ancestry = ancestryOf(7, '1\t0/FF000100\tno target\n4\t1/1000000\tno target\n');
    const wal = { ancestry, end: offsetOf('1/2000000'), segmentBytes: 2 ** 24 };
    expect(segmentsSince(offsetOf('0/FE000138'), wal)).to.deep.equal([
      '0000000100000000000000FE',
      '0000000400000000000000FF',
      '000000040000000100000000',
      '000000070000000100000001',
    ]);
  });
});
