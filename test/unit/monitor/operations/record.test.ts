import { expect } from 'chai';
import { MAX_OPERATIONS_LENGTH } from '../../../../src/config/cluster/register.js';
import type { Step } from '../../../../src/monitor/operations/kinds/kind.js';
import {
  abandoned,
  advanced,
  decodeRecords,
  encodeRecords,
  errorOf,
  failed,
  holderAmong,
  undone,
  withLine,
  type OperationRecord,
  type Situation,
} from '../../../../src/monitor/operations/record.js';
import { AppError } from '../../../../src/platform/errors.js';
import { sampleRecord } from '../../../kit/monitor/sample-record.js';
import { M } from '../../../kit/worlds/lab.js';

describe('the stored records of operations', () => {
  const many = (count: number, changes: Partial<OperationRecord>, firstId = 1) =>
    Array.from({ length: count }, (_, n) => sampleRecord({ ...changes, id: firstId + n }));
  const idsIn = (records: readonly OperationRecord[]) => records.map(({ id }) => id);
  const LOG = Array.from({ length: 30 }, (_, step) => ({ step, text: 'x'.repeat(600) }));
  function stored(records: readonly OperationRecord[]): readonly OperationRecord[] {
    const text = encodeRecords(records);
    expect(text.length).to.be.at.most(MAX_OPERATIONS_LENGTH);
    return decodeRecords(text);
  }

  it('are read as they were written, and are empty if they are invalid', () => {
    expect(stored(many(2, {}))).to.deep.equal(many(2, {}));
    expect(['', '{', '[{"id":1}]'].map(decodeRecords)).to.deep.equal([[], [], []]);
  });

  it('are those that are pending, the latest, and the twenty before it that have ended', () => {
    const records = [sampleRecord({ state: 'scheduled' }), ...many(30, { state: 'done' }, 2)];
    expect(idsIn(stored(records))).to.deep.equal([1, ...idsIn(records.slice(-21))]);
  });

  it('lose the oldest that have ended before any line', () => {
    const records = many(5, { state: 'failed', log: LOG });
    expect(stored(records)).to.deep.equal(records.slice(-2));
  });

  it('lose their oldest lines if none can be dropped', () => {
    const kept = stored([...many(3, { log: LOG }), sampleRecord({ id: 4, state: 'done', log: LOG })]);
    expect(idsIn(kept)).to.deep.equal([1, 2, 3, 4]);
    for (const { log } of kept) expect(log).to.deep.equal(LOG.slice(-15));
  });

  it('are refused if the pending ones do not fit even without lines', () => {
    expect(() => encodeRecords(many(200, { state: 'scheduled' })))
      .to.throw(AppError)
      .with.property('code', 'E_BUSY');
  });

  it('have bounded logs and errors', () => {
    expect(withLine(LOG, 0, 'y'.repeat(9000))).to.deep.equal([...LOG.slice(1), { step: 1, text: 'y'.repeat(600) }]);
    const { message, hint } = errorOf(new AppError('E_BUSY', 'm'.repeat(9000), { hint: 'h'.repeat(9000) }));
    expect([message.length, hint.length]).to.deep.equal([2000, 2000]);
  });
});

describe('the transitions of an operation', () => {
  const run = async () => undefined;
  const STEPS: readonly Step<object>[] = [
    { title: 'Checking', run, leaves: 'nothing' },
    { title: 'Saving', run, leaves: 'a part', isSkipped: true },
    { title: 'Pausing', run, leaves: 'the data', hosts: [M(7), M(6)], undo: { title: 'Resuming', run, hosts: [M(7)] } },
    { title: 'Tidying', run, leaves: 'a file', warning: ({ message }) => `untidy: ${message}` },
  ];
  const NOW: Situation = {
    self: M(5),
    usable: [M(5), M(6)],
    nowUnixMs: 7,
    ableTo: (work) => (work?.hosts === undefined || 'votersOf' in work.hosts ? [M(5), M(6), M(7)] : work.hosts),
    stepsOf: () => STEPS,
  };
  const FAULT = new AppError('E_UNSAFE', 'a fault');
  const CANCELLED = { error: errorOf(new AppError('E_CANCELLED', 'cancelled by anna')) };
  const at = (step: number, changes: Partial<OperationRecord> = {}) => sampleRecord({ step, steps: 4, ...changes });

  const ROWS: readonly (readonly [title: string, next: () => OperationRecord, expected: Partial<OperationRecord>])[] = [
    [
      'skip a step, and assign the next to a host that is able and up',
      () => advanced(at(0), 1, NOW),
      { state: 'running', step: 2, coordinator: M(6), claims: 0 },
    ],
    [
      'assign a step to the writer if that is able',
      () => advanced(at(2), 3, { ...NOW, self: M(6) }),
      { coordinator: M(6) },
    ],
    [
      'end after the last step, even if it was cancelled, and drop the arguments',
      () => advanced(at(3, CANCELLED), 4, NOW),
      { state: 'done', step: 3, endedUnixMs: 7, error: null, args: {} },
    ],
    [
      'undo the next step after a cancellation, on a host that may be down',
      () => advanced(at(0, CANCELLED), 1, NOW),
      { state: 'undoing', step: 2, coordinator: M(7), endedUnixMs: null },
    ],
    [
      'end with the failure of a step that has no undo',
      () => failed(at(0), FAULT, NOW),
      { state: 'failed', error: errorOf(FAULT), remains: 'nothing', args: {} },
    ],
    [
      'keep the arguments of a failed rolling',
      () => failed(at(0, { kind: 'rolling' }), FAULT, NOW),
      { args: at(0).args },
    ],
    ['undo a failed step', () => failed(at(2), FAULT, NOW), { state: 'undoing', step: 2, remains: 'the data' }],
    [
      'end as failed after that undo',
      () => undone(failed(at(2), FAULT, NOW), NOW),
      { state: 'failed', remains: 'the data' },
    ],
    [
      'go on after a harmless failure',
      () => failed(at(3), FAULT, NOW),
      { state: 'done', log: [{ step: 4, text: 'warning: untidy: a fault' }] },
    ],
    [
      'report the cancellation rather than the failure that it causes',
      () => failed(at(3, CANCELLED), FAULT, NOW),
      { state: 'cancelled', ...CANCELLED, log: [], remains: 'a file' },
    ],
    [
      'name the undo that is abandoned',
      () => abandoned(at(2, CANCELLED), NOW),
      { state: 'cancelled', remains: 'This was not done: resuming. See ts status.' },
    ],
  ];
  for (const [title, next, expected] of ROWS) it(title, () => expect(next()).to.deep.include(expected));

  it('hold the lock while a step runs, and during an undo whose host is up', () => {
    const holds = (state: OperationRecord['state'], usable = NOW.usable) =>
      holderAmong([at(2, { state })], { ...NOW, usable }) !== undefined;
    expect([holds('running', []), holds('undoing', [M(7)])]).to.deep.equal([true, true]);
    expect([holds('undoing'), holds('scheduled'), holds('failed')]).to.deep.equal([false, false, false]);
  });
});
