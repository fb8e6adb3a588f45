import { expect } from 'chai';
import { GUARANTEES, type GuaranteeDocument } from '../../../src/api/guarantee.js';
import { guaranteeLines } from '../../../src/cli/tables/guarantee-lines.js';

describe('the guarantees in ts status', () => {
  const linesOf = (changeOf: (n: number, index: number) => Partial<GuaranteeDocument> | false, isAll = false) => {
    const groups = Array.from({ length: 1000 }, (_, n) => ({
      group: `g${n}`,
      guarantees: GUARANTEES.map((guarantee, index) => ({
        guarantee,
        is_in_force: true,
        reason: 'Fine.',
        advice: null,
        ...changeOf(n, index),
      })),
    }));
    return guaranteeLines(groups, { width: 120, hasColor: false }, isAll);
  };

  it('take one line for a thousand healthy groups', () => {
    expect(linesOf(() => false)).to.deep.equal([
      'Guarantees in force: never two masters, always a master, no silent data loss',
    ]);
  });

  it('have one entry for each reason, with advice that names a group', () => {
    const absent = { is_in_force: null, reason: 'Absent.' };
    const paused = { is_in_force: false, reason: 'Paused.', advice: 'Run ts resume' };
    expect(linesOf((n, index) => (n === 999 ? index !== 1 && absent : index === 1 && n < 500 && paused))).to.deep.equal(
      [
        'Guarantees in force: never two masters (999 of 1000 groups), always a master (500 of 1000 groups), no silent data loss',
        '(999 of 1000 groups)',
        'Unknown for g999: never two masters, no silent data loss',
        '  Absent.',
        'Not in force for g0, g1, g2 and 497 more: always a master',
        '  Paused. Run ts resume --group g0',
      ],
    );
  });

  it('are limited to five reasons, unless --all is given', () => {
    const each = (n: number) => ({ is_in_force: false, reason: `Reason ${n}.` });
    expect(linesOf(each).slice(11)).to.deep.equal(['Not shown: 995 more reasons. To list them: ts status --all']);
    expect(linesOf(each, true)).to.have.length(2001);
  });
});
