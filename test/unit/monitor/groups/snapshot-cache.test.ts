import { expect } from 'chai';
import { cacheSnapshots } from '../../../../src/monitor/groups/snapshot-cache.js';
import { createFakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

describe('the snapshot cache', () => {
  const setUp = (groups = 1) => {
    const timers = createManualTimers();
    let made = 0;
    const fake = createFakeSupervisor(
      Array.from({ length: groups }, (_, n) => sampleSnapshot({ group: n === 0 ? 'telemetry' : `group ${n}` })),
    );
    fake.snapshot = (group) => {
      made += 1;
      return fake.snapshots.find((snapshot) => snapshot.group === group);
    };
    const { supervisor, close } = cacheSnapshots(fake, timers);
    const readAgain = (maxAgeMs = 0) => {
      supervisor.snapshot('telemetry', maxAgeMs);
      return made;
    };
    return { timers, fake, close, readAgain };
  };

  for (const groups of [1, 500]) {
    it(`is computed once per TTL, however often clients query one of ${groups} groups`, () => {
      const { timers, readAgain } = setUp(groups);
      for (let n = 0; n < 1000; n += 1) expect(readAgain()).to.equal(1);
      timers.advance(9);
      expect(readAgain()).to.equal(1);
      timers.advance(1);
      expect(readAgain()).to.equal(2);
    });
  }

  it('is recomputed after an event', () => {
    const { fake, close, readAgain } = setUp();
    readAgain();
    fake.emitEvent('another', { kind: 'pauseEnded' });
    expect(readAgain()).to.equal(1);
    fake.emitEvent('telemetry', { kind: 'pauseEnded' });
    expect(readAgain()).to.equal(2);
    close();
    expect(fake.listeners.size).to.equal(0);
  });

  it('may be older for a client that allows it, but never older than an event', () => {
    const { timers, fake, readAgain } = setUp();
    readAgain();
    timers.advance(99);
    expect(readAgain(100)).to.equal(1);
    expect(readAgain()).to.equal(2);
    fake.emitEvent('telemetry', { kind: 'pauseEnded' });
    expect(readAgain(100)).to.equal(3);
  });

  it('is not cached while a group is not running', () => {
    const { fake, readAgain } = setUp();
    const { snapshots } = fake;
    fake.snapshots = [];
    expect(readAgain()).to.equal(1);
    fake.snapshots = snapshots;
    expect(readAgain()).to.equal(2);
  });
});
