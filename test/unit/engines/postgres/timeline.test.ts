import { expect } from 'chai';
import fc from 'fast-check';
import { forkOf } from '../../../../sentinel/index.js';
import { ancestryOf, lsnOf, offsetOf, positionOf, segmentName } from '../../../../src/engines/postgres/sql/timeline.js';

const at = (timeline: number, history: string, offset: number, systemId = '7') =>
  positionOf({ systemId, ancestry: ancestryOf(timeline, history), offset });

describe('an LSN', () => {
  it('is a number of bytes, with 32 bits after the slash', () => {
    expect(['0/0', '0/3A0', '1/0', 'A/ffffffff'].map(offsetOf)).to.deep.equal([0, 928, 2 ** 32, 11 * 2 ** 32 - 1]);
  });

  it('survives a round trip', () => {
    fc.assert(fc.property(fc.maxSafeNat(), (offset) => offsetOf(lsnOf(offset)) === offset));
  });

  for (const [lsn, megabytes, name] of [
    ['0/FFFFFF', 16, '0000001A0000000000000000'],
    ['0/1000000', 16, '0000001A0000000000000001'],
    ['2/FF000001', 16, '0000001A00000002000000FF'],
    ['2/FF000001', 1, '0000001A0000000200000FF0'],
  ] as const) {
    it(`${lsn} is in the file ${name} if files have ${megabytes} MB`, () => {
      expect(segmentName(26, offsetOf(lsn), megabytes * 2 ** 20)).to.equal(name);
    });
  }
});

describe('the ancestry of a timeline', () => {
  it('starts at 0 without a history file', () => {
    expect(ancestryOf(1, '')).to.deep.equal([{ number: 1, begin: 0 }]);
  });

  it('lists the ancestors in the history file, nearest first, and skips comments and empty lines', () => {
    expect(ancestryOf(7, '# 9 0/9\n1\t0/100\tno recovery target specified\n\n4\t0/200\tat 5 0/5\n')).to.deep.equal([
      { number: 7, begin: 0x200 },
      { number: 4, begin: 0x100 },
      { number: 1, begin: 0 },
    ]);
  });
});

describe('the position of a PostgreSQL server', () => {
  const master = at(3, '1\t0/100\n2\t0/200', 0x300);

  for (const [what, own, bytes] of [
    ['is behind on the same timeline', at(3, '1\t0/100\n2\t0/200', 0x280), 0],
    ['ends at the fork', at(1, '', 0x100), 0],
    ['has continued after the fork', at(1, '', 0x150), 0x50],
    ['is on a sibling timeline', at(4, '1\t0/100\n2\t0/200', 0x210), 0x10],
    ['is on a timeline with the same number but another starting LSN', at(3, '1\t0/100\n2\t0/180', 0x190), 0x10],
    ['is in another cluster', at(1, '', 0x50, '8'), undefined],
  ] as const) {
    it(`has ${bytes ?? 'no number of'} diverged bytes if it ${what}`, () => {
      expect(forkOf(master, own)?.bytes).to.equal(bytes);
    });
  }

  it('limits the number of ancestors, unless all are requested', () => {
    const history = Array.from({ length: 99 }, (_, index) => `${index + 1}\t${lsnOf(100 * (index + 1))}`).join('\n');
    const location = { systemId: '7', ancestry: ancestryOf(100, history), offset: 10_000 };
    expect(positionOf(location).ancestors.length).to.be.below(99);
    expect(forkOf(positionOf(location, Number.POSITIVE_INFINITY), at(1, '', 130))?.bytes).to.equal(30);
  });
});
