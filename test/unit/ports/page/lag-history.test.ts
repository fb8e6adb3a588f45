import { expect } from 'chai';
import { SAMPLE_MS, recordLag } from '../../../../src/ports/page/lag-history.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { createFakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { sampleSnapshot, sampleServer } from '../../../kit/monitor/sample-snapshot.js';

/** The lag history of a group whose only server has the next lag at each sample. */
function recorded(lags: readonly (number | null)[]) {
  const timers = createManualTimers();
  const supervisor = createFakeSupervisor();
  const history = recordLag({ supervisor, timers });
  for (const lagBytes of lags) {
    supervisor.snapshots = [sampleSnapshot({ servers: [sampleServer({ lagBytes })] })];
    timers.advance(SAMPLE_MS);
  }
  return { timers, supervisor, history, read: () => history.lags('telemetry').get(sampleServer().server) };
}

describe('the history of the replication lag', () => {
  it('has a sample for every ten seconds, oldest first', () => {
    expect(recorded([5, null, 7]).read()).to.deep.equal([5, null, 7]);
  });

  it('forgets what is older than an hour', () => {
    const lags = Array.from({ length: 365 }, (_, place) => place);
    expect(recorded(lags).read()).to.deep.equal(lags.slice(-360));
  });

  it('forgets a server that was removed, and ends with the monitor', () => {
    const { timers, supervisor, history, read } = recorded([5]);
    supervisor.snapshots = [sampleSnapshot({ servers: [] })];
    timers.advance(SAMPLE_MS);
    expect(read()).to.equal(undefined);
    history.close();
    expect(timers.waiting()).to.deep.equal([]);
  });
});
