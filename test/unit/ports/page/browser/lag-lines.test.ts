import { expect } from 'chai';
import { lagLines, legendText, timeTicks } from '../../../../../src/ports/page/browser/lag-lines.js';

const lag = (...all: (number | null)[][]) => ({
  interval_seconds: 10,
  servers: all.map((lag_bytes, n) => ({ server: `10.0.0.${n + 5}`, lag_bytes })),
});

describe('the lines of the lag chart', () => {
  it('end at the right edge, peak at the top, and have gaps for unknown samples', () => {
    const { lines, top } = lagLines(lag([0, 30, null, 60]), 4);
    expect(top).to.equal(60);
    expect(lines).to.deep.equal([{ server: '10.0.0.5', now: 60, peak: 60, path: 'M357 60L358 30M360 0' }]);
  });

  it('show the replicas with the highest peak lag, and omit the master', () => {
    const { lines } = lagLines(lag([null, null], [1, 1], [9, 0], [5, 5]), 2);
    expect(lines.map(({ server }) => server)).to.deep.equal(['10.0.0.7', '10.0.0.8']);
  });

  it('have a legend that names the master, which has no lag', () => {
    const line = { server: '10.0.0.5', now: null, peak: 3000, path: '' };
    expect(legendText(line, '10.0.0.5')).to.equal('10.0.0.5: master now, peak 3 KB');
    expect(legendText(line, '10.0.0.6')).to.equal('10.0.0.5: unknown now, peak 3 KB');
    expect(legendText({ ...line, now: 20 }, '10.0.0.6')).to.equal('10.0.0.5: 20 B now, peak 3 KB');
  });

  it('lie at the bottom while there is no lag', () => {
    expect(lagLines(lag([0, 0]), 4).lines[0]?.path).to.equal('M359 60L360 60');
  });
});

describe('the time axis of the lag chart', () => {
  it('has a tick every ten minutes by the clock, except at the edges', () => {
    const ticks = timeTicks(Date.parse('2027-01-15T03:11:00Z'));
    expect(
      ticks.map(({ unixMs, percent }) => `${new Date(unixMs).toISOString().slice(11, 16)} ${percent}`),
    ).to.deep.equal(['02:20 15', '02:30 31.7', '02:40 48.3', '02:50 65', '03:00 81.7']);
  });
});
