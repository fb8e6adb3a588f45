import { expect } from 'chai';
import { LagHistory, SAMPLE_MS } from '../../../../src/ports/page/lag-history.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { createFakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { sampleSnapshot, sampleServer } from '../../../kit/monitor/sample-snapshot.js';

/** Records one sample for each value, in a group with a single server. */
function recorded(lags: readonly (number | null)[]) {
  const timers = createManualTimers();
  const supervisor = createFakeSupervisor();
  const history = new LagHistory({ supervisor, timers });
  for (const lagBytes of lags) {
    supervisor.snapshots = [sampleSnapshot({ servers: [sampleServer({ lagBytes })] })];
    timers.advance(SAMPLE_MS);
  }
  return { timers, supervisor, history, read: () => history.lags('telemetry').get(sampleServer().server) };
}

describe('the replication lag history', () => {
  it('has a sample for every ten seconds, oldest first', () => {
    expect(recorded([5, null, 7]).read()).to.deep.equal([5, null, 7]);
  });

  it('drops samples that are older than an hour', () => {
    const lags = Array.from({ length: 365 }, (_, index) => index);
    expect(recorded(lags).read()).to.deep.equal(lags.slice(-360));
  });

  it('samples only the groups that were viewed, if there are many', () => {
    const { timers, supervisor, history } = recorded([]);
    const servers = [sampleServer({ lagBytes: 5 })];
    supervisor.snapshots = Array.from({ length: 101 }, (_, n) => sampleSnapshot({ group: `g${n}`, servers }));
    history.lags('g7');
    timers.advance(SAMPLE_MS);
    expect(['g7', 'g8'].map((group) => [...history.lags(group).values()])).to.deep.equal([[[5]], []]);
  });

  it('drops a removed server, and stops sampling when closed', () => {
    const { timers, supervisor, history, read } = recorded([5]);
    supervisor.snapshots = [sampleSnapshot({ servers: [] })];
    timers.advance(SAMPLE_MS);
    expect(read()).to.equal(undefined);
    history.close();
    expect(timers.waiting()).to.deep.equal([]);
  });
});
