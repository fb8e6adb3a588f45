import { expect } from 'chai';
import { createLastLines } from '../../../src/platform/last-lines.js';

describe('the last lines of a log', () => {
  it('are kept in their order, and the oldest go when there are too many', () => {
    const lines = createLastLines(12);
    for (const line of ['one\n', 'two\n', 'three\n', 'four\n']) lines.add(line);
    expect(lines.read()).to.deep.equal(['three', 'four']);
  });

  it('leave out a line that is longer than all of them may be', () => {
    const lines = createLastLines(5);
    lines.add('far too long\n');
    expect(lines.read()).to.deep.equal([]);
    lines.add('ok\n');
    expect(lines.read()).to.deep.equal(['ok']);
  });
});
