import { expect } from 'chai';
import { pressureOf } from '../../../../../src/engines/postgres/host/wal-room.js';

const GB = 2 ** 30;

describe('a slot on a server with a max_wal_size of 1 GB', () => {
  for (const [retained, free, pressure] of [
    [1.5, 100, null],
    [2.1, 100, 'high'],
    [4.1, 100, 'excessive'],
    [0.6, 1.9, 'high'],
    [1.1, 0.9, 'excessive'],
    [0.9, 0.1, 'high'],
    [0.1, 0.1, null],
  ] as const) {
    it(`is under ${pressure ?? 'no'} pressure if it retains ${retained} GB, and ${free} GB are free`, () => {
      const room = { freeBytes: free * GB, maxWalBytes: GB, keptBytes: GB, limitBytes: 4 * GB };
      expect(pressureOf(retained * GB, room)).to.equal(pressure);
    });
  }
});
