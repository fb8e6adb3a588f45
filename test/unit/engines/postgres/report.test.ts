import { expect } from 'chai';
import { followedBy, hasReplayedLocalWal, type Facts } from '../../../../src/engines/postgres/sql/facts.js';
import { noDataNotice, noDataReport } from '../../../../src/engines/postgres/sql/startup-probe.js';
import { reportOf } from '../../../../src/engines/postgres/sql/report.js';
import { ancestryOf } from '../../../../src/engines/postgres/sql/timeline.js';
import { P, factsOf, standbyOf } from './kit.js';

const location = { systemId: '7', ancestry: ancestryOf(1, ''), offset: 0x1000 };
const report = (facts: Partial<Facts>, acknowledgements = 0, waitsWhenAlone = true) =>
  reportOf({ server: P(1), facts: factsOf(facts), location, acknowledgements, waitsWhenAlone, downMs: 700 });
const FOLLOWING = { is_standby: true, conninfo: 'host=10.0.0.2 port=5432', sender: { host: '10.0.0.2', port: 5432 } };

describe('the report of a PostgreSQL server', () => {
  it('names the standbys that may acknowledge commits, by the setting and by their WAL senders', () => {
    const standbys = [standbyOf(P(3), { sync_state: 'quorum' }), standbyOf(P(4), { sync_state: 'async' })];
    expect(report({ sync_names: `ANY 1 ("${P(2)}")`, standbys }, 1).acknowledgers).to.deep.equal([P(2), P(3)]);
  });

  it('guarantees synchronous commits only if they currently wait for standbys and never continue alone', () => {
    const sync = { sync_names: 'ANY 1 (a)', standbys: [standbyOf(P(2), { sync_state: 'quorum' })] };
    expect(report(sync, 1)).to.include({ isSyncAssured: true });
    for (const other of [report(sync, 1, false), report(sync), report({}, 1), report({ ...sync, is_standby: true }, 1)])
      expect(other).not.to.have.property('isSyncAssured');
  });

  for (const [what, facts, expected] of [
    ['an unfenced primary', {}, { role: 'master', isFenced: false, refusal: null }],
    ['a fenced primary', { agent: 'quorate-postgres fenced' }, { role: 'master', isFenced: true }],
    ['a primary without an agent', { agent: null }, { role: 'master', isFenced: null }],
    ['a primary that is being unfenced', { agent: 'quorate-postgres unfencing' }, { isFenced: null }],
    ['a first primary', { agent: 'quorate-postgres unfenced as-found' }, { isNeverUnfenced: true }],
    ['a full disk', { agent: 'quorate-postgres unfenced disk-full' }, { refusal: 'cannot-save' }],
    ['a standby without an upstream', { is_standby: true }, { role: 'master', isFenced: true, upstream: null }],
    ['a primary that names a former master', { conninfo: FOLLOWING.conninfo }, { role: 'master' }],
    ['a standby', FOLLOWING, { role: 'replica', isFenced: null }],
  ] as const) {
    it(`reports ${JSON.stringify(expected)} for ${what}`, () => {
      expect(report(facts)).to.deep.include(expected);
    });
  }

  it('considers a standby linked only if its WAL comes from its configured upstream', () => {
    expect(report(FOLLOWING).upstream).to.deep.include({ master: P(2), isLinked: true, downMs: 0 });
    const turning = report({ ...FOLLOWING, conninfo: 'host=10.0.0.3' });
    expect(turning.upstream).to.deep.include({ master: P(3), isLinked: false, downMs: 700 });
  });

  for (const [facts, word, expected] of [
    [{ recovery_target: 'recovery_target_time' }, 'recovery target', { isUnpromotable: true }],
    [{ startup_wait: 'RecoveryPause' }, 'replay paused', { hasBacklog: true }],
    [{ startup_wait: 'RecoveryApplyDelay', has_apply_delay: true }, 'replay delayed', { hasBacklog: true }],
  ] as const) {
    it(`reports "${word}" and ${JSON.stringify(expected)} for a standby that holds back a little WAL`, () => {
      const found = report({ ...FOLLOWING, received: '0/1000', replayed: '0/F00', ...facts });
      expect(found).to.include(expected);
      expect(found.concerns?.map((concern) => concern.word)).to.deep.equal([word]);
    });
  }

  it('lists only standbys that are servers of the group', () => {
    expect(report({ standbys: [standbyOf(P(2)), standbyOf('quorate-copy')] }).replicas).to.deep.equal([P(2)]);
  });

  it('distinguishes commits that wait for standbys from commits that continue without them', () => {
    const shortage = { linked: 0, needed: 1, isSync: true };
    const standbys = [standbyOf(P(2), { sync_state: 'quorum' })];
    expect(report({ sync_names: 'ANY 1 (a)' }, 1)).to.deep.include({ shortage, refusal: 'few-replicas' });
    expect(report({ standbys: [standbyOf(P(2))] }, 1)).to.deep.include({ shortage, refusal: null });
    expect(report({ sync_names: 'ANY 1 (a)', standbys }, 1)).to.deep.include({ shortage: null, refusal: null });
  });

  it('reports no time lag while a standby has replayed everything it received', () => {
    const lagOf = (replayed: string) => report({ ...FOLLOWING, received: '0/1000', replayed, replay_age: 60 }).details;
    expect([lagOf('0/1000')?.['lag_seconds'], lagOf('0/F00')?.['lag_seconds']]).to.deep.equal([0, 60]);
  });

  it('shows how much WAL the slots retain', () => {
    const physical = { type: 'physical', has_xmin: false, standby: null, is_failover: false, is_synced: false };
    const slot = { ...physical, name: 'a', active: false, restart: '0/F00', status: 'reserved' };
    const { details } = report({ slots: [slot, { ...slot, name: 'b', restart: null, status: 'lost' }] });
    expect(details?.['retained_wal_bytes']).to.equal(256);
    expect(details?.['slots']).to.match(/^a \(idle, retains 256.*b \(lost/);
  });

  it('is read from the placeholder on its port while it has no data', () => {
    const output = noDataNotice({ master: P(2), method: 'rewinding', percent: 40 }).toString('latin1');
    expect(noDataReport(P(1), output)).to.deep.include({ role: 'replica', hasData: false, position: null });
    expect(noDataReport(P(1), output)?.upstream).to.deep.include({ copy: { method: 'rewinding', percent: 40 } });
    expect(noDataReport(P(1), 'HTTP/1.1 400')).to.equal(null);
  });
});

describe('a standby', () => {
  for (const [conninfo, master] of [
    ["user=a host='10.0.0.2' port = 5433", '10.0.0.2:5433'],
    ['host=fd00::2', '[fd00::2]:5432'],
    ['postgresql://10.0.0.2/', 'unknown:5432'],
  ] as const) {
    it(`follows ${master} with ${conninfo}`, () => {
      expect(followedBy(factsOf({ is_standby: true, conninfo }))).to.equal(master);
    });
  }

  it('has replayed its local WAL once it requests more', () => {
    const states = [{}, { received: '0/1' }, { startup_wait: 'RecoveryRetrieveRetryInterval' }];
    expect(states.map((each) => hasReplayedLocalWal(factsOf({ is_standby: true, ...each })))).to.eql([
      false,
      true,
      true,
    ]);
  });
});
