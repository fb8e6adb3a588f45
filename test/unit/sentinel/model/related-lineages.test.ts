import { expect } from 'chai';
import fc from 'fast-check';
import { forkOf, furthest, lagBehind, reachIn, type Position } from '../../../../sentinel/model/position.js';
import { at } from '../../../kit/worlds/lab.js';

/**
 * Related lineages. Each forks from an older one (`from` is its index), `bytes` after that one's start.
 */
const aFamily = fc
  .array(fc.record({ from: fc.nat({ max: 7 }), bytes: fc.nat({ max: 4 }) }), { minLength: 1, maxLength: 7 })
  .map((forks) => {
    const family = [at(0)];
    for (const [place, { from, bytes }] of forks.entries()) {
      const { lineage, offset, ancestors } = family[from % family.length] ?? at(0);
      family.push(at(offset + bytes, `h${place + 1}`, { lineage, forkOffset: offset + bytes }, ...ancestors));
    }
    return family;
  });
const aPair = fc
  .tuple(aFamily, fc.nat(), fc.nat(), fc.nat({ max: 6 }), fc.nat({ max: 6 }))
  .map(([family, a, b, more, most]) => [further(family, a, more), further(family, b, most)] as const);

/** A position in one of the lineages, `bytes` after its beginning. */
function further(family: readonly Position[], place: number, bytes: number): Position {
  const begin = family[place % family.length] ?? at(0);
  return { ...begin, offset: begin.offset + bytes };
}

/** The lineage in which the byte at `offset` was written. The position's own lineage counts as endless. */
function writerOf({ lineage, ancestors }: Position, offset: number): string {
  return ancestors.findLast(({ forkOffset }) => offset < forkOffset)?.lineage ?? lineage;
}

/** The first byte of `position` that the reference never had, or the end of `position` if there is none. */
function firstForeign(reference: Position, position: Position): number {
  let offset = 0;
  while (offset < position.offset && writerOf(reference, offset) === writerOf(position, offset)) offset += 1;
  return offset;
}

describe('two positions in a family of lineages', () => {
  it('fork at the first byte that differs', () => {
    fc.assert(
      fc.property(aPair, ([reference, position]) => {
        const offset = firstForeign(reference, position);
        expect(forkOf(reference, position)).to.deep.include({ offset, bytes: position.offset - offset });
      }),
    );
  });

  it('are compared up to that byte, unless the position continues a lineage that the reference has left', () => {
    fc.assert(
      fc.property(aPair, ([reference, position]) => {
        const offset = firstForeign(reference, position);
        const line = [reference, ...reference.ancestors].map(({ lineage }) => lineage);
        const isOnAbandonedLineage = offset < position.offset && line.includes(writerOf(position, offset));
        expect(reachIn(reference, position)).to.equal(isOnAbandonedLineage ? null : offset);
        expect(lagBehind(reference, position)).to.equal(
          isOnAbandonedLineage ? null : Math.max(0, reference.offset - offset),
        );
      }),
    );
  });

  it('have the same furthest position in either order, if one contains the other', () => {
    fc.assert(
      fc.property(aPair, ([a, b]) => {
        if (firstForeign(a, b) < b.offset || a.lineage === b.lineage) return;
        fc.pre([a, ...a.ancestors].some(({ lineage }) => lineage === b.lineage));
        expect([furthest(a, b), furthest(b, a)]).to.deep.equal([a, a]);
      }),
    );
  });
});
