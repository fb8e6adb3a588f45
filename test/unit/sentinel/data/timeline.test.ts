import { expect } from 'chai';
import { Lab, at, heartbeatOf, reportOf } from '../../../kit/worlds/lab.js';

describe('the highest timeline', () => {
  it('is saved, sent to the peers, and kept when a server reports a lower one', () => {
    const lab = Lab.healthy().see(5, reportOf('master', { timeline: 4 }));
    lab.see(5, reportOf('master', { timeline: 2 }));
    expect([lab.state.durable.highestTimeline, lab.sent('heartbeat').at(-1)?.highestTimeline]).to.deep.equal([4, 4]);
  });

  it('is learned from a peer by a monitor that was down', () => {
    expect(Lab.healthy().hear(7, heartbeatOf({ highestTimeline: 7 })).state.durable.highestTimeline).to.equal(7);
  });

  it('counts a replica of the group, but not a server with unrelated data', () => {
    const lab = Lab.healthy().see(6, reportOf('replica', { timeline: 4 }));
    lab.see(7, reportOf('master', { timeline: 900, position: at(5, 'other') }));
    expect(lab.state.record.highestTimeline).to.equal(4);
  });
});
