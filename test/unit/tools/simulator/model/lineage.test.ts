import { expect } from 'chai';
import {
  commonOffset,
  continues,
  holds,
  missingBytes,
  positionOf,
  type Segments,
} from '../../../../../tools/simulator/model/lineage.js';

/** h0 up to 100, h1 up to 150, then h2. */
const THRICE: Segments = [
  { lineage: 'h0', fromOffset: 0 },
  { lineage: 'h1', fromOffset: 100 },
  { lineage: 'h2', fromOffset: 150 },
];
const OTHER: Segments = [
  { lineage: 'h0', fromOffset: 0 },
  { lineage: 'x1', fromOffset: 80 },
];

describe('a lineage', () => {
  for (const [lineage, offset, isHeld] of [
    ['h0', 100, true],
    ['h0', 101, false],
    ['h1', 150, true],
    ['h1', 151, false],
    ['h2', 200, true],
    ['h2', 201, false],
    ['x1', 1, false],
  ] as const) {
    it(`${isHeld ? 'holds' : 'does not hold'} ${lineage} up to ${offset}`, () => {
      expect(holds(THRICE, 200, { lineage, offset })).to.equal(isHeld);
    });
  }

  it('gives its last two parts as a position', () => {
    expect(positionOf(THRICE, 200)).to.deep.equal({
      lineage: 'h2',
      offset: 200,
      ancestors: [{ lineage: 'h1', forkOffset: 150 }],
    });
    expect(positionOf([{ lineage: 'h0', fromOffset: 0 }], 7)).to.deep.equal({
      lineage: 'h0',
      offset: 7,
      ancestors: [],
    });
    expect(() => positionOf([], 7)).to.throw('without a lineage');
  });

  it('is missing the writes after its end, or after the fork', () => {
    const mark = (lineage: string, offset: number) => ({ lineage, offset, ancestors: [] });
    expect(missingBytes(THRICE, 200, mark('h0', 130))).to.equal(30);
    expect(missingBytes(THRICE, 200, mark('h2', 150))).to.equal(0);
    expect(missingBytes(THRICE, 200, mark('x9', 1))).to.equal(Number.POSITIVE_INFINITY);
    expect(missingBytes(OTHER, 90, positionOf(THRICE.slice(0, 2), 140))).to.equal(60);
    const ancestors = [
      { lineage: 'h1', forkOffset: 150 },
      { lineage: 'h0', forkOffset: 100 },
    ];
    expect(missingBytes(OTHER, 90, { ...positionOf(THRICE, 200), ancestors })).to.equal(120);
  });

  it('is the same as another one until one of them ends, or until the fork', () => {
    expect(commonOffset({ lineages: THRICE, offset: 200 }, { lineages: THRICE, offset: 170 })).to.equal(170);
    expect(commonOffset({ lineages: THRICE, offset: 200 }, { lineages: OTHER, offset: 300 })).to.equal(80);
    expect(
      commonOffset({ lineages: THRICE, offset: 200 }, { lineages: [{ lineage: 'z', fromOffset: 0 }], offset: 9 }),
    ).to.equal(0);
  });

  it('is continued by a replica without a fork of its own', () => {
    const master = positionOf(THRICE, 200);
    expect(continues(master, positionOf(THRICE, 180))).to.equal(true);
    expect(continues(master, positionOf(THRICE.slice(0, 2), 150))).to.equal(true);
    expect(continues(master, positionOf(THRICE.slice(0, 2), 151))).to.equal(false);
    expect(continues(master, positionOf(OTHER, 90))).to.equal(false);
    expect(continues(master, positionOf(THRICE, 201))).to.equal(false);
  });
});
