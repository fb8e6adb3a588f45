import { expect } from 'chai';
import { lastFailover } from '../../../../src/events/history/last-failover.js';
import { entry, twoFailovers } from './entries.js';

const phases = [
  ['election', 3],
  ['recording', 4],
  ['promoting', 20],
  ['committing', 5],
  ['activating', 6],
] as const;

/** The end of a failover, as the monitor on host 6 reports it. */
function ended(number: number, failover: object = {}) {
  const parts = phases.map(([phase, ms]) => ({ phase, duration_ms: ms }));
  const data = { failover: { cause: 'master-down', outcome: 'done', phases: parts, ...failover } };
  return entry(6, number, { event: 'failover-ended', master: '10.0.0.6:6379', data }).event;
}

describe('the timings of the last failover', () => {
  it('come from the events of the monitors that did the work', () => {
    const events = [
      entry(7, 1000, { event: 'master-down' }).event,
      entry(6, 1100, { event: 'master-down' }).event,
      entry(6, 1600, { event: 'server-unfenced', data: { server: '10.0.0.6:6379' } }).event,
      entry(6, 1615, { event: 'address-acquired' }).event,
      ended(1638),
      ended(9000, { cause: 'switchover' }),
      ended(9500, { outcome: 'deposed' }),
    ];
    expect(lastFailover(events)).to.deep.equal({
      noticeMs: null,
      fenceMs: 500,
      voteMs: 7,
      promoteMs: 31,
      addressMs: 15,
    });
  });

  it('include no fencing time if an operator requested the failover or the outage was unrelated', () => {
    const down = entry(6, 1100, { event: 'master-down' }).event;
    const data = { request: 'POST /api/v1/groups/g/failover', outcome: 'done', duration_ms: 50 };
    const request = entry(6, 900_010, { event: 'request', data }).event;
    expect(lastFailover([down, ended(900_000)])?.fenceMs).to.equal(898_862);
    expect(lastFailover([down, ended(900_000), request])?.fenceMs).to.equal(null);
    expect(lastFailover([down, entry(6, 1200, { event: 'master-up' }).event, ended(900_000)])?.fenceMs).to.equal(null);
  });

  it('do not count a pause as fencing time', () => {
    const down = entry(6, 1100, { event: 'master-down', data: { is_paused: true, silent_ms: 80 } }).event;
    expect(lastFailover([down, ended(900_000)])).to.include({ noticeMs: 80, fenceMs: null });
  });

  it('are unknown if there was no failover, or its data has another format', () => {
    expect(lastFailover([])).to.equal(null);
    expect(lastFailover([ended(1000, { phases: 'many' })])).to.equal(null);
  });

  it('are found in the events of real monitors', () => {
    const times = lastFailover(twoFailovers());
    expect(times?.noticeMs).to.be.within(1, 1000);
    expect(times?.fenceMs).to.be.within(0, 200);
    expect(times?.voteMs).to.be.within(1, 50);
    expect(times?.promoteMs).to.be.within(1, 50);
    expect(times?.addressMs).to.equal(null);
  });
});
