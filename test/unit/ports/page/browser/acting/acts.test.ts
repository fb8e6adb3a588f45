import { expect } from 'chai';
import type { GroupSnapshot } from '../../../../../../sentinel/index.js';
import { groupDocument } from '../../../../../../src/api/group.js';
import { possibleActs } from '../../../../../../src/ports/page/browser/acting/acts.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../../../../kit/monitor/sample-snapshot.js';

const groupOf = (changes: Partial<GroupSnapshot>) =>
  groupDocument({ snapshot: sampleSnapshot(changes), engine: 'redis', nowUnixMs: NOW_UNIX_MS });
const actOf = (title: RegExp, changes: Partial<GroupSnapshot> = {}) => {
  const act = possibleActs(groupOf(changes)).find((each) => title.test(each.title));
  if (act === undefined) throw new Error(`there is no act ${title}`);
  return act;
};
const titles = (changes: Partial<GroupSnapshot> = {}) => possibleActs(groupOf(changes)).map(({ title }) => title);

describe('what an operator can do on the page', () => {
  const ANYWAY = ['Fail over to the best replica', 'Pause failovers for 30 minutes'];

  it('is a move to each replica that is well, a failover, and a pause', () => {
    expect(titles()).to.deep.equal(['Make 10.0.0.6 the master', 'Make 10.0.0.7 the master', ...ANYWAY]);
    const servers = sampleSnapshot().servers.map((server) => ({ ...server, status: { kind: 'syncing' } as const }));
    expect(titles({ servers })).to.deep.equal(ANYWAY);
  });

  it('is no move while there is no master that could wait for the replica', () => {
    const servers = sampleSnapshot().servers.map((server) => ({ ...server, isOdown: server.role === 'master' }));
    expect(titles({ servers })).to.deep.equal(ANYWAY);
  });

  it('is nothing while the master changes, and where others lead the group', () => {
    expect([titles({ phase: 'switchover' }), titles({ leadership: 'watching' })]).to.deep.equal([[], []]);
  });

  it('is the same as a command of ts', () => {
    const act = actOf(/^Make 10.0.0.7/);
    expect(act.body).to.deep.equal({ order: ['10.0.0.7', '10.0.0.5', '10.0.0.6'] });
    expect(act.command).to.equal('ts switchover 10.0.0.7 --group telemetry');
  });

  it('is to end the pause if there is one', () => {
    const paused = { kind: 'paused', untilUnixMs: NOW_UNIX_MS, reason: 'new disks', isMasterDown: false } as const;
    expect(actOf(/pause/, { notes: [paused] }).path).to.equal('/api/v1/groups/telemetry/resume');
  });
});
