import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { pressKey } from '../../../../src/cli/watch/keys.js';
import { applySnapshot, applyPreview, type WatchState } from '../../../../src/cli/watch/watch-state.js';
import { sampleServer } from '../../../kit/monitor/sample-snapshot.js';
import { seenGroups, watching, watchingAll } from './sample-state.js';

const press = (state: WatchState, ...keys: readonly string[]): WatchState => keys.reduce(pressKey, state);

/** Previews and confirms a change. */
function confirm(state: WatchState, ...keys: readonly string[]): WatchState {
  const asked = press(state, ...keys);
  return asked.page.kind === 'action' ? press(applyPreview(asked, asked.page.action, 'this and that'), 'y') : asked;
}

describe('the keys of ts watch', () => {
  const state = watching({}, { group: 'billing' });

  for (const [keys, changed] of [
    [['down', 'j', 'up'], { cursor: 1 }],
    [['up'], { cursor: 0 }],
    [['down', 'down', 'down', 'down'], { cursor: 2 }],
    [['f'], { isFrozen: true }],
    [['f', 'space'], { isFrozen: false }],
    [['tab'], { chosen: 'billing' }],
    [['tab', 'tab'], { chosen: 'telemetry' }],
    [['q'], { isOver: true }],
    [['?', 'q'], { isOver: false, page: { kind: 'table' } }],
    [['?', 'ctrl-c'], { isOver: true }],
    [['m', 'n'], { running: null, page: { kind: 'table' }, message: 'Nothing was changed.' }],
    [['m', 'n', 'x'], { message: '' }],
    [['g'], { page: { kind: 'table' }, message: '10.0.0.5 has nothing to discard.' }],
  ] as const) {
    it(`${keys.join(', ')} results in ${JSON.stringify(changed)}`, () => {
      expect(press(state, ...keys)).to.deep.include(changed);
    });
  }

  for (const [keys, command] of [
    [['m'], 'ts switchover --group telemetry'],
    [['down', 'down', 'm'], 'ts switchover 10.0.0.7 --group telemetry'],
  ] as const) {
    it(`${keys.join(', ')} and a confirmation run ${command}`, () => {
      expect(confirm(state, ...keys).running?.command).to.equal(command);
    });
  }

  it('pause automatic failovers, or end the pause', () => {
    expect(confirm(state, 'p').running?.command).to.equal(
      "ts pause --for 30m --reason 'requested in ts watch' --group telemetry",
    );
    const paused = { kind: 'paused', untilUnixMs: 1, reason: 'new disks', isMasterDown: false } as const;
    expect(confirm(watching({ notes: [paused] }), 'p').running?.command).to.equal('ts resume --group telemetry');
  });

  it('accept no confirmation before the operator can read the preview', () => {
    const { running, page } = press(state, 'm', 'y');
    expect([running, page.kind]).to.deep.equal([null, 'action']);
  });

  it('discard only writes that could not be saved', () => {
    const server = serverId('10.0.0.7:6379');
    const servers = [sampleServer({ server, role: 'replica', status: { kind: 'divergedWritesNotSaved' } })];
    expect(confirm(watching({ servers }), 'g').running?.command).to.equal(
      'ts lost discard 10.0.0.7 --yes --group telemetry',
    );
  });

  it('start no second change while one is in progress', () => {
    const busy = confirm(state, 'm');
    expect(confirm(busy, 'down', 'm').running).to.equal(busy.running);
  });

  it('open a group from the list, and return to its row', () => {
    const all = watchingAll({}, { group: 'billing' });
    const opened = applySnapshot(press(all, 'down', 'return'), seenGroups({ group: 'billing' }, {}));
    expect(opened).to.include({ chosen: 'billing', cursor: 0 });
    expect(applySnapshot(press(opened, 'a'), all.snapshot)).to.include({ snapshot: all.snapshot, cursor: 1 });
  });

  it('change nothing from the list', () => {
    const all = watchingAll({}, { group: 'billing' });
    for (const key of ['m', 'p', 'g']) expect(press(all, key)).to.deep.equal(all);
  });

  it('apply to the list once the open group has been removed', () => {
    const { snapshot } = watchingAll({ group: 'billing' });
    expect(applySnapshot(state, snapshot)).to.include({ chosen: null, snapshot });
  });

  it('show a group as soon as its response arrives, and ignore late responses about other groups', () => {
    const switched = press(state, 'tab');
    expect(applySnapshot(switched, seenGroups({}, { group: 'billing' })).snapshot).to.equal(state.snapshot);
    expect(applySnapshot(switched, seenGroups({ group: 'billing' })).snapshot.group?.group).to.equal('billing');
  });
});
