import { expect } from 'chai';
import { StandbyTracker, syncNamesNow } from '../../../../../src/engines/postgres/agent/maintenance/standbys.js';
import { P, factsOf, sampleSite, settingsOf, standbyOf } from '../kit.js';

const servers = [P(3), P(1), P(2)];
const NAMES = 'ANY 1 ("10.0.0.2:5432", "10.0.0.3:5432")';
const [WAIT, CONTINUE] = [{ acknowledgements: 1 }, { acknowledgements: 1, when_alone: 'continue' }];

describe('synchronous_standby_names', () => {
  for (const [what, keys, facts, isLongAlone, names] of [
    ['is set on a standby, before any promotion', WAIT, { is_standby: true }, false, NAMES],
    ['is not set during the first clone', WAIT, { standbys: [standbyOf('quorate-copy')] }, false, ''],
    ['is set when a standby streams', WAIT, { standbys: [standbyOf(P(2))] }, false, NAMES],
    ['is kept on a master configured to wait', WAIT, { sync_names: NAMES }, true, NAMES],
    ['is kept on a master that may merely be partitioned', CONTINUE, { sync_names: NAMES }, false, NAMES],
    [
      'is cleared on a master that has long been alone and is allowed to continue',
      CONTINUE,
      { sync_names: NAMES },
      true,
      '',
    ],
    ['is cleared when synchronous replication is no longer configured', {}, { sync_names: NAMES }, false, ''],
    ['is kept if the operator set it', {}, { sync_names: 'barman' }, false, 'barman'],
  ] as const) {
    it(what, () => {
      const site = sampleSite({ settings: settingsOf(keys) });
      const group = () => ({ servers, voters: [], master: null });
      const standbys = 'standbys' in facts ? [...facts.standbys] : [];
      expect(
        syncNamesNow({ site, group }, factsOf({ ...facts, standbys }), { isLongAlone, hasWaited: false }),
      ).to.equal(names);
    });
  }

  it('is set again on a master that has waited before, unless it may continue alone', () => {
    const group = () => ({ servers, voters: [], master: null });
    const namesWith = (keys: typeof WAIT) =>
      syncNamesNow({ site: sampleSite({ settings: settingsOf(keys) }), group }, factsOf({}), {
        isLongAlone: true,
        hasWaited: true,
      });
    expect([WAIT, CONTINUE].map(namesWith)).to.deep.equal([NAMES, '']);
  });

  it('is lowered on a master only if its monitor holds the lease', () => {
    const site = sampleSite({ settings: settingsOf({}) });
    const namesIf = (mayBeStale: boolean) => {
      const policy = { acknowledgements: 0, mayBeStale, minHealthyReplicas: null, leaseMs: 1000 };
      const group = () => ({ servers, voters: [], master: null, policy });
      return syncNamesNow({ site, group }, factsOf({ sync_names: NAMES }), { isLongAlone: false, hasWaited: true });
    };
    expect([true, false].map(namesIf)).to.deep.equal([NAMES, '']);
  });

  it('omits a server that is being removed', () => {
    const site = sampleSite({ settings: settingsOf(WAIT) });
    const group = () => ({ servers, voters: [], master: null, leaving: P(3) });
    expect(
      syncNamesNow({ site, group }, factsOf({ sync_names: NAMES }), { isLongAlone: false, hasWaited: true }),
    ).to.equal('ANY 1 ("10.0.0.2:5432")');
  });
});

describe('the standby tracker', () => {
  it('counts a standby by its latest reply, not by its connection', () => {
    const watch = new StandbyTracker(0);
    const note = (nowMs: number, ...replies: readonly string[]): void => {
      const standbys = replies.map((time, index) => standbyOf(P(2 + index), { reply_time: time }));
      watch.note(factsOf({ standbys }), nowMs);
    };
    note(1000, 'a', 'a');
    note(2000, 'b', 'a');
    note(3000, 'b', 'a');
    expect([0, 1, 2].map((count) => watch.lastEnoughAtMs(servers, count))).to.deep.equal([Infinity, 2000, 1000]);
  });
});
