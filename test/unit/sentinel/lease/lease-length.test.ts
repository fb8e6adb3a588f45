import { expect } from 'chai';
import { maxLengthMs } from '../../../../sentinel/lease/lease.js';
import { step, takeEffects } from '../../../../sentinel/core.js';
import { Lab, M, heartbeatOf, recordOf } from '../../../kit/worlds/lab.js';

const lease = { lengthMs: 1000, marginMs: 100 };

/** A voter that has just started. `ask` makes the master's local monitor request a lease from it several times. */
function voter(longestLeaseMs = 1000): { lab: Lab; ask: (lengthMs: number, forMs: number) => void } {
  const lab = Lab.healthy({ self: 6, record: recordOf({ longestLeaseMs }), settings: { lease } });
  const ask = (lengthMs: number, forMs: number): void => {
    for (let ms = 0; ms < forMs; ms += 100) lab.meet({ lease: { lengthMs } }).pass(100);
  };
  return { lab, ask };
}

describe('the longest lease on record', () => {
  it('shrinks when all leases of that length have ended', () => {
    const { lab, ask } = voter();
    ask(20_000, 200);
    expect(lab.state.record.longestLeaseMs).to.equal(20_000);
    ask(1000, 19_000);
    expect(lab.state.record.longestLeaseMs).to.equal(20_000);
    ask(1000, 22_000);
    expect(lab.state.record.longestLeaseMs).to.equal(1000);
    expect(lab.wanted('persist').at(-1)?.record.longestLeaseMs).to.equal(1000);
  });

  it('covers the leases that the last run may have promised, until they have ended', () => {
    const { lab, ask } = voter(20_000);
    ask(1000, 19_900);
    expect(lab.state.record.longestLeaseMs).to.equal(20_000);
    ask(1000, 300);
    expect(lab.state.record.longestLeaseMs).to.equal(1000);
  });

  it('never falls below the remaining time of a promise', () => {
    const { lab, ask } = voter(20_000);
    for (const lengthMs of [20_000, 9000, 1000, 4000, 1000, 1000, 1000, 1000, 1000, 1000, 1000, 1000])
      for (let n = 0; n < 50; n++) {
        ask(lengthMs, 100);
        const leftMs = (lab.state.promises.given?.untilMs ?? 0) - lab.now;
        expect(lab.state.record.longestLeaseMs).to.be.at.least(leftMs);
      }
    expect(lab.state.record.longestLeaseMs).to.be.below(20_000);
  });

  it('is not reduced by a small amount, so that requests rarely wait for the disk', () => {
    const { lab, ask } = voter(1900);
    ask(1000, 10_000);
    expect(lab.state.record.longestLeaseMs).to.equal(1900);
  });

  it('is promised again only when it is on disk again', () => {
    const { lab, ask } = voter(20_000);
    ask(1000, 19_900);
    lab.take();
    const hear = (lengthMs: number): readonly string[] => {
      const message = heartbeatOf({ lease: { lengthMs } });
      step(lab.state, { kind: 'received', from: M(5), message }, lab.now + 200);
      return takeEffects(lab.state).map((each) => (each.kind === 'send' ? each.message.kind : each.kind));
    };
    expect(hear(1000)).to.include('persist').and.to.include('leased');
    const shorter = lab.state.record;
    expect(shorter.longestLeaseMs).to.equal(1000);
    expect(hear(20_000)).to.include('persist').and.not.to.include('leased');
    step(lab.state, { kind: 'persisted', record: shorter }, lab.now);
    expect(hear(20_000)).not.to.include('leased');
    step(lab.state, { kind: 'persisted', record: lab.state.record }, lab.now);
    expect(hear(20_000)).to.include('leased');
  });

  it('is at least as long as the one that the local monitor reports', () => {
    const { lab } = voter();
    lab.meet({ lease: { lengthMs: 1000 }, longestLeaseMs: 5000 });
    expect(lab.state.record.longestLeaseMs).to.equal(5000);
  });

  it('covers the lease that a local monitor asks for', () => {
    const lab = Lab.healthy({ self: 5, settings: { lease } });
    for (const link of lab.state.liveness.links.values()) link.trips = [2000, 2000, 2000];
    lab.pass(300);
    const beat = lab.sent('heartbeat').at(-1);
    expect(beat?.lease?.lengthMs).to.be.above(5000);
    expect(beat?.longestLeaseMs).to.equal(beat?.lease?.lengthMs);
  });
});

describe('the longest lease that a voter promises', () => {
  for (const [what, lengthMs, maxMs] of [
    ['a minute, if the configured lease is short', 1000, 60_000],
    ['ten times the configured lease, if that is more', 30_000, 300_000],
  ] as const) {
    it(`is ${what}`, () => {
      expect(maxLengthMs({ lease: { ...lease, lengthMs } })).to.equal(maxMs);
    });
  }

  it('limits the promises and the record of a voter', () => {
    const { lab, ask } = voter();
    lab.take();
    ask(3_600_000, 300);
    expect(lab.sent('leased')).to.deep.equal([]);
    expect(lab.state.record.longestLeaseMs).to.equal(1000);
    ask(60_000, 300);
    expect(lab.sent('leased').length).to.be.above(0);
    lab.meet({ lease: { lengthMs: 1000 }, longestLeaseMs: 3_600_000 });
    expect(lab.state.record.longestLeaseMs).to.equal(60_000);
  });

  it('limits what a local monitor asks for, however slow the network is', () => {
    const lab = Lab.healthy({ self: 5, settings: { lease } });
    for (const peer of lab.state.liveness.links.values()) peer.trips = [90_000, 90_000, 90_000];
    lab.pass(300);
    expect(lab.sent('heartbeat').at(-1)?.lease?.lengthMs).to.equal(60_000);
  });
});
