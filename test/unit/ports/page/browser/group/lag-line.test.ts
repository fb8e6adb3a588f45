import { expect } from 'chai';
import { lagLines, legendText } from '../../../../../../src/ports/page/browser/group/lag-line.js';

const lag = (...all: (number | null)[][]) => ({
  every_seconds: 10,
  servers: all.map((lag_bytes, n) => ({ server: `10.0.0.${n + 5}`, lag_bytes })),
});

describe('the lines of the replication lag', () => {
  it('end at the right side, have the highest value at the top, and gaps where nothing is known', () => {
    const { lines, top } = lagLines(lag([0, 30, null, 60]), 4);
    expect(top).to.equal(60);
    expect(lines).to.deep.equal([{ server: '10.0.0.5', now: 60, most: 60, path: 'M357 60L358 30M360 0' }]);
  });

  it('are those of the replicas that were furthest behind, and not of the master', () => {
    const { lines } = lagLines(lag([null, null], [1, 1], [9, 0], [5, 5]), 2);
    expect(lines.map(({ server }) => server)).to.deep.equal(['10.0.0.7', '10.0.0.8']);
  });

  it('have a legend that names the master, which has no lag', () => {
    const line = { server: '10.0.0.5', now: null, most: 3000, path: '' };
    expect(legendText(line, '10.0.0.5')).to.equal('10.0.0.5: the master now, 3 KB at most');
    expect(legendText(line, '10.0.0.6')).to.equal('10.0.0.5: unknown now, 3 KB at most');
    expect(legendText({ ...line, now: 20 }, '10.0.0.6')).to.equal('10.0.0.5: 20 B now, 3 KB at most');
  });

  it('lie at the bottom while nobody is behind', () => {
    expect(lagLines(lag([0, 0]), 4).lines[0]?.path).to.equal('M359 60L360 60');
  });
});
