import { expect } from 'chai';
import { StandbyTracker, syncNamesNow } from '../../../../../src/engines/postgres/agent/maintenance/standbys.js';
import type { Facts } from '../../../../../src/engines/postgres/sql/facts.js';
import { P, factsOf, sampleSite, settingsOf, standbyOf } from '../kit.js';

const servers = [P(3), P(1), P(2)];
const NAMES = 'ANY 1 ("10.0.0.2:5432", "10.0.0.3:5432")';
const [WAIT, CONTINUE] = [{ acknowledgements: 1 }, { acknowledgements: 1, when_alone: 'continue' }];
const SET = { sync_names: NAMES };

/** The new value on server 1, with these keys under `postgres`. `inGroup` adds to what the agent knows of its group. */
function namesWith(keys: Record<string, unknown>, facts: Partial<Facts>, history = {}, inGroup = {}): string {
  const site = sampleSite({ settings: settingsOf(keys) });
  const group = () => ({ servers, voters: [], master: null, ...inGroup });
  return syncNamesNow({ site, group }, factsOf(facts), { isLongAlone: false, hasWaited: false, ...history });
}

describe('synchronous_standby_names', () => {
  const cases: readonly (readonly [string, Record<string, unknown>, Partial<Facts>, boolean, string])[] = [
    ['is set on a standby, before any promotion', WAIT, { is_standby: true }, false, NAMES],
    ['is not set during the first clone', WAIT, { standbys: [standbyOf('quorate-copy')] }, false, ''],
    ['is set when a standby streams', WAIT, { standbys: [standbyOf(P(2))] }, false, NAMES],
    ['is kept on a master configured to wait', WAIT, SET, true, NAMES],
    ['is kept on a master that may merely be partitioned', CONTINUE, SET, false, NAMES],
    ['is cleared on a master that has long been alone and is allowed to continue', CONTINUE, SET, true, ''],
    ['is cleared when synchronous replication is no longer configured', {}, SET, false, ''],
    ['is kept if the operator set it', {}, { sync_names: 'barman' }, false, 'barman'],
    [
      "keeps the operator's names until a member streams",
      WAIT,
      { sync_names: 'FIRST 1 (db6, "Db 7")', standbys: [standbyOf('db6')] },
      false,
      NAMES.replace('(', '("db6", "Db 7", '),
    ],
    [
      "drops the operator's names once a member streams",
      WAIT,
      { sync_names: 'db6, db7', standbys: [standbyOf(P(2))] },
      false,
      NAMES,
    ],
    ["drops the operator's names on a standby", WAIT, { sync_names: 'db6', is_standby: true }, false, NAMES],
  ];
  for (const [what, keys, facts, isLongAlone, names] of cases) {
    it(what, () => expect(namesWith(keys, facts, { isLongAlone })).to.equal(names));
  }

  it("keeps only as many of the operator's names as the members are short of, once those stream", () => {
    const counted = (...names: readonly string[]) => names.map((name) => standbyOf(name, { sync_state: 'quorum' }));
    const values = [counted('db6', 'db7', 'db8'), counted(P(2), 'db8', 'db7')].map((standbys) =>
      namesWith({ acknowledgements: 2 }, { sync_names: '2 (db6, db7, db8)', standbys }, {}, { servers: [P(1), P(2)] }),
    );
    expect(values).to.deep.equal(['ANY 2 ("db6", "db7", "db8", "10.0.0.2:5432")', 'ANY 2 ("db7", "10.0.0.2:5432")']);
  });

  it('is set again on a master that has waited before, unless it may continue alone', () => {
    const history = { isLongAlone: true, hasWaited: true };
    expect([WAIT, CONTINUE].map((keys) => namesWith(keys, {}, history))).to.deep.equal([NAMES, '']);
  });

  it('is lowered on a master only if its monitor holds the lease', () => {
    const policy = { acknowledgements: 0, minHealthyReplicas: null, leaseMs: 1000 };
    expect(namesWith({}, SET, { hasWaited: true }, { policy: { ...policy, mayBeStale: true } })).to.equal(NAMES);
    expect(namesWith({}, SET, { hasWaited: true }, { policy: { ...policy, mayBeStale: false } })).to.equal('');
  });

  it('does not name a removed server again, although a monitor with an old group state knows it as a member', () => {
    const policy = { acknowledgements: 1, minHealthyReplicas: null, leaseMs: 1000, mayBeStale: true };
    const names = 'ANY 1 ("10.0.0.2:5432")';
    expect(namesWith(WAIT, { sync_names: names }, { hasWaited: true }, { policy })).to.equal(names);
  });

  it("stays the operator's on a server that is alone in its group, also after a restart as a standby", () => {
    const values = [false, true].map((isStandby) =>
      namesWith(WAIT, { sync_names: '*', is_standby: isStandby }, {}, { servers: [P(1)] }),
    );
    expect(values).to.deep.equal(['*', '*']);
  });

  it('omits a server that is being removed', () => {
    expect(namesWith(WAIT, SET, { hasWaited: true }, { leaving: P(3) })).to.equal('ANY 1 ("10.0.0.2:5432")');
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
