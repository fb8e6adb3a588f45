import { expect } from 'chai';
import type { GroupSnapshot } from '../../../../../sentinel/index.js';
import { availableActions } from '../../../../../src/ports/page/browser/actions.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../../../kit/monitor/sample-snapshot.js';
import { sampleGroup } from '../../../../kit/monitor/sample-group.js';

const actionOf = (title: RegExp, changes: Partial<GroupSnapshot> = {}) => {
  const action = availableActions(sampleGroup(changes)).find((each) => title.test(each.title));
  if (action === undefined) throw new Error(`there is no action ${title}`);
  return action;
};
const titles = (changes: Partial<GroupSnapshot> = {}) =>
  availableActions(sampleGroup(changes)).map(({ title }) => title);

describe('the actions on the page', () => {
  const ALWAYS = ['Fail over to the best replica', 'Pause failover for 30 minutes'];

  it('are a switchover to each healthy replica, a failover and a pause', () => {
    expect(titles()).to.deep.equal(['Switch over to 10.0.0.6', 'Switch over to 10.0.0.7', ...ALWAYS]);
    const servers = sampleSnapshot().servers.map((server) => ({ ...server, status: { kind: 'syncing' } as const }));
    expect(titles({ servers })).to.deep.equal(ALWAYS);
  });

  it('include no switchover while the master is down', () => {
    const servers = sampleSnapshot().servers.map((server) => ({ ...server, isOdown: server.role === 'master' }));
    expect(titles({ servers })).to.deep.equal(ALWAYS);
  });

  it('are empty during a master change, and for a watched group', () => {
    expect([titles({ phase: 'switchover' }), titles({ leadership: 'watching' })]).to.deep.equal([[], []]);
  });

  it('have an equivalent ts command', () => {
    const action = actionOf(/^Switch over to 10.0.0.7/);
    expect(action.body).to.deep.equal({ order: ['10.0.0.7', '10.0.0.5', '10.0.0.6'] });
    expect(action.command).to.equal('ts switchover 10.0.0.7 --group telemetry');
  });

  it('include resuming if the group is paused', () => {
    const paused = { kind: 'paused', untilUnixMs: NOW_UNIX_MS, reason: 'new disks', isMasterDown: false } as const;
    expect(actionOf(/^Resume/, { notes: [paused] }).path).to.equal('/api/v1/groups/telemetry/resume');
  });
});
