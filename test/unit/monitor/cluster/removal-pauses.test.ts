import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import type { Change, Pause } from '../../../../sentinel/index.js';
import { DEFAULT_POLICY } from '../../../../src/config/cluster/access.js';
import type { Revision } from '../../../../src/config/cluster/revision.js';
import { RemovalPauses } from '../../../../src/monitor/cluster/removal-pauses.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';

const OPERATORS = { forMs: 1000, untilUnixMs: 1000, reason: 'new disks' };

/** A cluster at revision 4, with the group `cache`. */
function bed(pause: Pause | null = null) {
  const timers = createManualTimers();
  const document = { groups: [{ name: 'cache' }] };
  const revision: Revision = {
    number: 4,
    document,
    access: DEFAULT_POLICY,
    level: 1,
    added: new Map(),
    history: [],
    origins: { files: [], removed: [] },
    credentials: [],
    permits: [],
  };
  const now = { revision, pause, hasQuorum: true };
  const pauses = new RemovalPauses({
    timers,
    nowUnixMs: () => 0,
    cluster: {
      revision: () => now.revision,
      store: async (next) => {
        if (now.hasQuorum) now.revision = next;
        return now.hasQuorum ? { kind: 'stored', revision: next.number } : { kind: 'majorityLost' };
      },
    },
    local: {
      hasPause: () => now.pause !== null,
      snapshot: () =>
        sampleSnapshot({ notes: now.pause ? [{ kind: 'paused', isMasterDown: false, ...now.pause }] : [] }),
      request: async (_, change: Change) => {
        if (change.kind === 'pause') now.pause = change.pause;
        return { isDone: true, text: '' };
      },
    },
  });
  const pass = async (seconds: number) => {
    for (let left = seconds; left > 0; left--, await turn()) timers.advance(1000);
  };
  return { now, pauses, pass };
}

describe('the pause for the removal of a group', () => {
  it('ends when another change has taken its revision', async () => {
    const { now, pauses, pass } = bed();
    await pauses.pause('cache', 5);
    now.revision = { ...now.revision, number: 5 };
    await pass(5);
    expect([now.pause, now.revision.number]).to.deep.equal([null, 5]);
  });

  it('ends after an abandoned removal, but only when that can no longer be stored', async () => {
    const { now, pauses, pass } = bed();
    await pauses.pause('cache', 5);
    await pass(20);
    expect(now.revision.number).to.equal(4);
    now.hasQuorum = false;
    await pass(60);
    expect(now.pause).to.include({ revision: 5 });
    now.hasQuorum = true;
    await pass(10);
    expect(now.pause).to.equal(null);
    expect(now.revision.history).to.have.length(1).and.to.have.nested.property('0.changes.length', 0);
  });

  for (const [what, changes] of [
    ['has been removed', { number: 5, document: { groups: [] } }],
    ['has been removed and added again', { number: 6, added: new Map([['cache', 6]]) }],
  ] as const) {
    it(`continues on a host that still runs a group which ${what}`, async () => {
      const { now, pauses, pass } = bed();
      await pauses.pause('cache', 5);
      now.revision = { ...now.revision, ...changes };
      await pass(60);
      expect([now.pause?.revision, now.revision.number]).to.deep.equal([5, changes.number]);
    });
  }

  it('continues if the operator had paused the group before', async () => {
    const { now, pauses, pass } = bed(OPERATORS);
    await pauses.pause('cache', 5);
    await pass(60);
    expect([now.pause === null, now.revision.number]).to.deep.equal([false, 4]);
  });
});
