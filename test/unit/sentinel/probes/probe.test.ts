import { expect } from 'chai';
import { probeSoon } from '../../../../sentinel/probes/probe.js';
import type { Heartbeat } from '../../../../sentinel/index.js';
import { E, Lab, M, S, at, heartbeatOf, recordOf, reportOf, groupStateOf, viewOf } from '../../../kit/worlds/lab.js';

const REFUSED = { kind: 'refused' } as const;
const UNLINKED = reportOf('replica', { upstream: { master: S(5), isLinked: false, downMs: 0, isSyncing: false } });

describe('probing the servers', () => {
  it('happens four times per down_after, ten times for the local server, and never while a probe is outstanding', () => {
    const lab = Lab.healthy().passHealthy(1000);
    const count = (n: number): number => lab.wanted('probe').filter(({ server }) => server === S(n)).length;
    expect(count(5)).to.be.within(4, 6);
    expect(count(6)).to.be.within(9, 11);
    const waiting = new Lab().pass(900);
    expect(waiting.wanted('probe')).to.have.length(3);
  });

  it('asks a replica for a report rarely among many groups, but once a second while the master refuses writes', () => {
    const reports = (refusal: 'cannot-save' | null): number => {
      const lab = Lab.serving({ settings: { downAfterMs: 5000 } });
      for (let n = 0; n < 100; n++) lab.state.liveness.groups.set(`${n}`, { heartbeatMs: 250, tiltTriggerMs: 2000 });
      lab.see(5, reportOf('master', { refusal })).take();
      for (let n = 0; n < 80; n++) lab.passHealthy(50).grantLease();
      return lab.wanted('probe').filter(({ server, depth }) => server === S(7) && depth === 'report').length;
    };
    expect(reports(null)).to.equal(0);
    expect(reports('cannot-save')).to.be.within(3, 5);
  });

  it('asks a healthy server for a report once a second, and otherwise only pings it', () => {
    const lab = Lab.serving();
    for (let n = 0; n < 60; n++) lab.passHealthy(50).grantLease();
    const asked = (n: number, depth: string): number =>
      lab.wanted('probe').filter((effect) => effect.server === S(n) && effect.depth === depth).length;
    expect(asked(5, 'report')).to.be.within(2, 4);
    expect(asked(5, 'ping')).to.be.above(20);
    expect(asked(6, 'report')).to.be.within(2, 4);
  });

  it('accepts a reply to a ping as a response, but not as a new report', () => {
    const lab = Lab.healthy().pass(150);
    const before = lab.state.serverHealth.get(S(6))?.reportedAtMs;
    lab.see(6, { kind: 'silent' });
    expect(lab.state.serverHealth.get(S(6))?.unansweredSinceMs).to.not.equal(null);
    lab.pass(50).see(6, { kind: 'alive' });
    expect(lab.state.serverHealth.get(S(6))).to.deep.include({ unansweredSinceMs: null, reportedAtMs: before });
  });

  const NEEDS_REPORT: readonly (readonly [string, (lab: Lab) => void])[] = [
    ['a lost connection', (lab) => lab.feed({ kind: 'connectionLost', server: S(6) })],
    ['a response that its local monitor misses', (lab) => lab.hear(6, missing(6))],
    ['a missing response', (lab) => lab.see(6, { kind: 'silent' })],
    ['a replica whose link is down', (lab) => lab.see(6, UNLINKED)],
    ['a newer group state', (lab) => lab.learn(7, groupStateOf({ version: 2, order: [S(6), S(5), S(7)] }))],
  ];
  for (const [what, happens] of NEEDS_REPORT) {
    it(`asks for a report after ${what}`, () => {
      const lab = Lab.healthy({ self: 5 }).passHealthy(300);
      lab.take();
      happens(lab);
      lab.pass(250);
      const first = lab.wanted('probe').find(({ server }) => server === S(6));
      expect(first?.depth).to.equal('report');
    });
  }

  it('happens immediately when a connection is lost or the local monitor misses a response', () => {
    const lab = Lab.healthy()
      .feed({ kind: 'connectionLost', server: S(5) })
      .hear(7, missing(7));
    expect(lab.wanted('probe').map(({ server }) => server)).to.deep.equal([S(5), S(7)]);
    lab.feed({ kind: 'connectionLost', server: S(9) });
    expect(() => probeSoon(lab.state, S(9))).not.to.throw();
  });

  it('notifies the peers immediately when the master starts or stops refusing writes', () => {
    const lab = Lab.healthy({ self: 5 }).see(5, reportOf('master'));
    for (const refusal of ['few-replicas', null] as const) {
      lab.take();
      const [view] = lab.see(5, reportOf('master', { refusal })).sent('heartbeat')[0]?.views ?? [];
      expect(view?.refusal).to.equal(refusal);
    }
  });

  it('the local monitor tells the other monitors at once when its server does not respond', () => {
    const lab = Lab.healthy({ self: 5 }).pass(100);
    lab
      .feed({ kind: 'connectionLost', server: S(5) })
      .pass(100)
      .take();
    expect(lab.pass(2).sent('heartbeat')[0]?.views[0]).to.include({ server: S(5), evidence: 'silent' });
  });

  it('only the first report of the local monitor causes a probe', () => {
    const lab = Lab.healthy().hear(7, missing(5));
    expect(lab.wanted('probe')).to.deep.equal([]);
    lab.hear(7, missing(7)).answerProbes().take();
    expect(lab.hear(7, missing(7)).wanted('probe')).to.deep.equal([]);
  });

  it('a response about a server outside the group is ignored', () => {
    const lab = Lab.healthy().see(9, reportOf('master'));
    expect(lab.state.serverHealth.has(S(9))).to.equal(false);
  });

  const events: readonly [string, (lab: Lab) => void, string][] = [
    ['a server is restarted', (lab) => lab.see(6, reportOf('replica', { instance: 'i2' })), 'serverRestarted'],
    ['a replica becomes a master by itself', (lab) => lab.see(6, reportOf('master')), 'roleMismatch'],
    ['it is a replica again', (lab) => lab.see(6, reportOf('master')).see(6, reportOf('replica')), 'roleMatches'],
    ['a server is down', (lab) => lab.see(6, REFUSED), 'serverDown'],
    ['it is back', (lab) => lab.see(6, REFUSED).see(6, reportOf('replica')), 'serverUp'],
  ];
  for (const [what, act, name] of events) {
    it(`reports ${name}: ${what}`, () => {
      const lab = Lab.healthy();
      act(lab);
      expect(lab.emitted()).to.include(name);
    });
  }
});

describe('the high-water mark', () => {
  it('is remembered, and written to disk at most once a second', () => {
    const lab = Lab.healthy({ record: recordOf({ highWaterMark: at(10) }) });
    lab.take();
    for (let offset = 2000; offset < 4000; offset += 100)
      lab.see(5, reportOf('master', { position: at(offset) })).pass(49);
    expect(lab.state.record.highWaterMark?.offset).to.equal(3900);
    expect(lab.wanted('persist').length).to.be.within(0, 2);
  });

  it('never regresses, and ignores replicas, reports without a position, and a master that is being replaced', () => {
    const lab = Lab.healthy();
    lab.see(5, reportOf('master', { position: at(900) })).see(5, reportOf('master', { position: null }));
    lab.see(6, reportOf('replica', { position: at(99_000) }));
    expect(lab.state.record.highWaterMark).to.deep.equal(at(1000));
    lab.learn(7, groupStateOf({ version: 2, phase: 'promoting', target: S(6) }));
    lab.see(5, reportOf('master', { position: at(50_000) }));
    expect(lab.state.record.highWaterMark).to.deep.equal(at(1000));
  });

  it('ignores a large jump that the next report does not confirm, and marks no server down because of it', () => {
    const lab = Lab.healthy().see(5, reportOf('master', { position: at(2000) }));
    lab.see(5, reportOf('master', { position: at(10 ** 15) }));
    expect(lab.state.record.highWaterMark).to.deep.equal(at(2000));
    lab.see(5, reportOf('master', { position: at(2100) }));
    expect(lab.state.record.highWaterMark).to.deep.equal(at(2100));
    expect(lab.state.serverHealth.get(S(5))?.isDown).to.equal(false);
  });

  it('accepts a large jump that two consecutive reports confirm, and requests the second with the next probe', () => {
    const lab = Lab.healthy({ self: 5 }).passHealthy(300);
    lab.see(5, reportOf('master', { position: at(50_000) })).take();
    lab.pass(150);
    expect(lab.wanted('probe').find(({ server }) => server === S(5))?.depth).to.equal('report');
    lab.see(5, reportOf('master', { position: at(90_000) }));
    expect(lab.state.record.highWaterMark).to.deep.equal(at(50_000));
    lab.see(5, reportOf('master', { position: at(1000) }));
    expect(lab.state.serverHealth.get(S(5))).to.include({ isDown: true, evidence: 'refused' });
  });

  it('a master that is far below it has lost its data, and counts as down', () => {
    const lab = Lab.healthy().see(5, reportOf('master', { position: at(20_000) }));
    lab.see(5, reportOf('master', { position: at(19_500) }));
    expect(lab.state.serverHealth.get(S(5))?.isDown).to.equal(false);
    lab.see(5, reportOf('master', { position: at(0, 'new') }));
    expect(lab.state.serverHealth.get(S(5))).to.include({ isDown: true, evidence: 'refused' });
  });

  it('is abandoned after reboot_after when no server can replace a master that has lost its data', () => {
    const record = recordOf({ groupState: groupStateOf({ order: [S(5)], voters: [M(5)] }), highWaterMark: at(90_000) });
    const lab = new Lab({ self: 5, settings: { servers: [S(5)], voters: [M(5)], quorum: 1 }, record });
    for (let n = 0; n < 230; n++) lab.see(5, reportOf('master', { position: at(5, 'new') })).pass(50);
    expect(lab.state.record.highWaterMark).to.deep.equal(at(5, 'new'));
    expect(lab.state.serverHealth.get(S(5))?.isDown).to.equal(false);
  });
});

describe('the verdict of the quorum', () => {
  const down = [viewOf(S(5), { isDown: true, evidence: 'silent' })];

  it('needs the verdict of this monitor and of enough others', () => {
    const others = Lab.healthy().meet({ views: down }, { views: down });
    expect(others.state.isOdown, 'only others').to.equal(false);
    const own = Lab.healthy({ self: 5 }).see(5, REFUSED);
    expect(own.state.isOdown, 'only its own').to.equal(false);
    own.meet({ views: down }, {});
    expect(own.state.isOdown).to.equal(true);
    expect(own.emitted()).to.include('masterDown');
    own.see(5, reportOf('master'));
    expect(own.emitted()).to.include('masterUp');
  });

  it('does not count a monitor that has gone silent', () => {
    const lab = Lab.healthy({ self: 5 }).see(5, REFUSED).meet({ views: down }, {});
    expect(lab.state.isOdown).to.equal(true);
    lab.lose(6);
    expect(lab.state.isOdown).to.equal(false);
  });

  it('only the local monitor is trusted immediately when it reports that the process has exited', () => {
    const isDownAfter = (n: number, evidence: 'refused' | 'silent') => {
      const heartbeat = heartbeatOf({ views: [viewOf(S(5), { isDown: true, evidence })] });
      return Lab.healthy().pass(5).hear(n, heartbeat).state.serverHealth.get(S(5))?.isDown;
    };
    expect(isDownAfter(5, 'refused')).to.equal(true);
    expect(isDownAfter(7, 'refused')).to.equal(false);
    expect(isDownAfter(5, 'silent'), 'silence is no proof').to.equal(false);
  });

  it('a heartbeat of a monitor outside the group is ignored', () => {
    const lab = Lab.healthy().hear(9, heartbeatOf({ promised: E(3) }));
    expect(lab.state.peers.has(M(9))).to.equal(false);
  });
});

function missing(n: number): Heartbeat {
  return heartbeatOf({ views: [viewOf(S(n), { evidence: 'silent' })] });
}
