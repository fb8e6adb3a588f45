import { expect } from 'chai';
import { widthOf } from '../../../../src/cli/terminal/io.js';
import { renderServerTable } from '../../../../src/cli/tables/server-table.js';
import { renderTextTable } from '../../../../src/cli/tables/text-table.js';
import { serversWith } from '../../../kit/monitor/sample-snapshot.js';
import { sampleGroup } from '../../../kit/monitor/sample-group.js';
import { S } from '../../../kit/worlds/lab.js';

function tableWith(kind: 'ok' | 'degraded', width = Number.POSITIVE_INFINITY): string {
  const group = sampleGroup({ servers: serversWith(S(5), { status: { kind } }) });
  return `\n${renderServerTable(group, { width })}`;
}

describe('a table that is wider than the terminal', () => {
  it('wraps long cells between words', () => {
    expect(tableWith('degraded', 80)).to.equal(`
Server    Role     Master    Replicas            Status             Last Changed
--------  -------  --------  ------------------  -----------------  ------------
10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  degraded, no       50s
                                                 further failure
                                                 allowed
10.0.0.6  replica  10.0.0.5  -                   ok                 50s
10.0.0.7  replica  10.0.0.5  -                   ok                 50s
`);
  });

  it('is not wrapped if the terminal is wide enough', () => {
    expect(tableWith('ok', 80)).to.equal(tableWith('ok'));
  });

  it('is not wrapped for a program, which reads one row per line', () => {
    expect(tableWith('degraded').split('\n')).to.have.length(7);
  });

  it('never truncates a word that does not fit', () => {
    expect(renderTextTable(['One', 'Two'], [['a-long-word', 'b']], { width: 10 })).to.equal(
      'One:  a-long-word\nTwo:  b\n',
    );
  });

  it('prints one line per cell if the words are too long for columns', () => {
    const rows = [
      ['2001:db8::1', 'degraded, no further'],
      ['2001:db8::2', 'ok'],
    ];
    expect(renderTextTable(['Server', 'Status'], rows, { width: 21 })).to.equal(`Server:  2001:db8::1
Status:  degraded, no
         further

Server:  2001:db8::2
Status:  ok
`);
  });

  for (const [columns, env, expected] of [
    [undefined, {}, Number.POSITIVE_INFINITY],
    [120, {}, 120],
    [undefined, { COLUMNS: '80' }, 80],
    [120, { COLUMNS: '' }, 120],
    [0, {}, Number.POSITIVE_INFINITY],
  ] as const) {
    it(`is ${expected} cells wide with ${columns} columns and ${JSON.stringify(env)}`, () => {
      const sink = { write: () => true, columns };
      expect(widthOf({ stdout: sink, stderr: sink, env })).to.equal(expected);
    });
  }
});
