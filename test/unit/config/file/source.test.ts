import { expect } from 'chai';
import { parseSource } from '../../../../src/config/file/source.js';
import { ts } from '../../cli/ts-bed.js';

describe('a YAML alias', () => {
  it('repeats a value, also if its name was used for an enclosing one', () => {
    expect(parseSource('&a { x: &a [1], y: *a }').data).to.deep.equal({ x: [1], y: [1] });
  });

  it('is an error with a position if it is circular', () => {
    expect(parseSource('groups: &all\n  - servers: *all\n').problems).to.deep.equal([
      { line: 2, column: 14, text: 'the alias *all is inside the value that it refers to; write the value out' },
    ]);
  });

  it('is wrong usage of ts if it is circular', async () => {
    const { exitCode, stderr } = await ts(['config', 'set', 'labels', '&a [*a]', '--monitor', '127.0.0.1:1']);
    expect(exitCode, stderr).to.equal(64);
  });
});
