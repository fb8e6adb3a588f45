import { expect } from 'chai';
import type { GroupSnapshot, Status } from '../../../../sentinel/index.js';
import { pressKey } from '../../../../src/cli/watch/keys.js';
import { renderScreen, type ScreenOptions } from '../../../../src/cli/watch/screen.js';
import { applyPreview, type WatchState } from '../../../../src/cli/watch/watch-state.js';
import { localTime } from '../../../../src/platform/values/times.js';
import { serversWith } from '../../../kit/monitor/sample-snapshot.js';
import { S } from '../../../kit/worlds/lab.js';
import { watching, watchingAll } from './sample-state.js';

const FRESH: ScreenOptions = { width: 80, height: 24, hasColor: false, ageMs: 0, isLate: false, nowUnixMs: 0 };

/** The whole screen; many empty lines are counted. */
function drawn(state: WatchState, options: Partial<ScreenOptions> = {}): string {
  const all = { ...FRESH, ...options };
  const { lines } = renderScreen(state, all);
  expect(lines).to.have.length(all.height);
  expect(lines.filter((line) => line.length > all.width && !all.hasColor)).to.deep.equal([]);
  return `\n${lines.join('\n')}\n`.replace(/\n{4,}/g, (empty) => `\n(${empty.length - 1} empty lines)\n`);
}

/** A group whose master has this status, and a note. */
function withMasterStatus(status: Status): Partial<GroupSnapshot> {
  return {
    servers: serversWith(S(5), { status }),
    notes: [{ kind: 'virtualAddressWarning', host: '10.0.0.5', reason: 'eth0 is down' }],
  };
}

const DEGRADED = withMasterStatus({ kind: 'degraded' });
const CHANGE = { id: '1', at: '2027-01-15T08:00:00.000Z', event: 'master-changed', details: [] };

describe('the screen of ts watch', () => {
  it('shows every column at 80x24, and a problem of another group', () => {
    expect(drawn(watching({}, { group: 'billing', hasQuorum: false }, { group: 'mail' }))).to.equal(`
telemetry: ok
billing has no quorum.
From 10.0.0.5:8379, 0s ago. Lease: off. 3 of 3 monitors live.

  Server    Role     Master    Replicas            Status  Last Changed  Lag
  --------  -------  --------  ------------------  ------  ------------  ----
> 10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  ok      50s           -
  10.0.0.6  replica  10.0.0.5  -                   ok      50s           17 B
  10.0.0.7  replica  10.0.0.5  -                   ok      50s           17 B
(14 empty lines)
q quit  ? help  Enter details  m switchover  p pause failovers  Tab group  a all
`);
  });

  it('lists all groups with their hosts, and the findings', () => {
    expect(drawn(watchingAll({}, { group: 'billing', hasQuorum: false }, { group: 'mail' }))).to.equal(`
billing has no quorum.
From 10.0.0.5:8379, 0s ago.

  Group      Engine    State      10.0.0.5    10.0.0.6    10.0.0.7
  ---------  --------  ---------  ----------  ----------  ----------
> telemetry  redis     ok         master      replica     replica
  billing    redis     no-quorum  master      replica     replica
  mail       redis     ok         master      replica     replica

  billing has no quorum.

  Hosts: 10.0.0.5, 10.0.0.6, 10.0.0.7
(11 empty lines)
q quit  ? help  Enter details  Tab group
`);
  });

  it('drops other columns before it wraps a status', () => {
    expect(drawn(watching(DEGRADED))).to.equal(`
telemetry: degraded
From 10.0.0.5:8379, 0s ago. Lease: off. 3 of 3 monitors live.

  Server    Role     Status                                Last Changed    Lag
  --------  -------  ------------------------------------  --------------  -----
> 10.0.0.5  master   degraded, no further failure allowed  50s             -
  10.0.0.6  replica  ok                                    50s             17 B
  10.0.0.7  replica  ok                                    50s             17 B

  On 10.0.0.5 eth0 is down.
(13 empty lines)
q quit  ? help  Enter details  m switchover  p pause failovers  Tab group  a all
`);
  });

  it('shows everything at 120x40', () => {
    expect(drawn(watching(DEGRADED), { width: 120, height: 40 })).to.equal(`
telemetry: degraded
From 10.0.0.5:8379, 0s ago. Lease: off. 3 of 3 monitors live.

  Server    Role     Master    Replicas            Status                                Last Changed    Lag
  --------  -------  --------  ------------------  ------------------------------------  --------------  -----
> 10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  degraded, no further failure allowed  50s             -
  10.0.0.6  replica  10.0.0.5  -                   ok                                    50s             17 B
  10.0.0.7  replica  10.0.0.5  -                   ok                                    50s             17 B

  On 10.0.0.5 eth0 is down.
(29 empty lines)
q quit  ? help  Enter details  m switchover  p pause failovers  Tab group  a all  g discard
`);
  });

  it('shows the essentials at 40x15', () => {
    expect(drawn(watching(DEGRADED), { width: 40, height: 15 })).to.equal(`
telemetry: degraded
From 10.0.0.5:8379, 0s ago. Lease: off.
3 of 3 monitors live.

  Server    Role     Status
  --------  -------  -------------------
> 10.0.0.5  master   degraded, no
>                    further failure
>                    allowed
  10.0.0.6  replica  ok
  10.0.0.7  replica  ok

  On 10.0.0.5 eth0 is down.

q quit  ? help  Enter details
`);
  });

  it('indicates that there is more below, and scrolls to the selection', () => {
    const small = { width: 40, height: 11 };
    const state = watching(DEGRADED);
    expect(drawn(state, small)).to.match(/\n {2}10\.0\.0\.6 .*\nDown more {2}q quit .*\n$/);
    const atNote = ['down', 'down', 'down'].reduce(pressKey, state);
    expect(drawn(atNote, small)).to.match(/\n\n> On 10\.0\.0\.5 eth0 is down\.\nq quit .*\n$/);
  });

  it('shows the latest changes below the notes', () => {
    const change = { ...CHANGE, text: '10.0.0.5 is the master now.' };
    const state = watching(DEGRADED);
    const text = drawn({ ...state, snapshot: { ...state.snapshot, history: [change, change] } });
    const line = `  ${localTime(new Date(change.at))}  10.0.0.5 is the master now.`;
    expect(text).to.include(`\n\n  On 10.0.0.5 eth0 is down.\n\n${line}\n${line}\n`);
  });

  it('shows as many changes as fit', () => {
    const state = watching({});
    const history = Array.from({ length: 50 }, (_, place) => ({ ...CHANGE, text: `${place}.` }));
    const text = drawn({ ...state, snapshot: { ...state.snapshot, history } }, { width: 80, height: 40 });
    expect(text).to.match(/ 0\.\n[^]* 29\.\nq quit .*\n$/);
  });

  it('shows what a change will do before it is made', () => {
    const asked = ['down', 'm'].reduce(pressKey, watching({}));
    expect(drawn(asked)).to.include('\n\nLoading the preview ...\n\n');
    const { page } = asked;
    const answered =
      page.kind === 'action' ? applyPreview(asked, page.action, '10.0.0.6 would become the master.') : asked;
    expect(drawn(answered)).to.equal(`
telemetry: ok
From 10.0.0.5:8379, 0s ago. Lease: off. 3 of 3 monitors live.

Make 10.0.0.6 the master of telemetry?

10.0.0.6 would become the master.

Equivalent command: ts switchover 10.0.0.6 --group telemetry
(15 empty lines)
y confirm  other keys: cancel
`);
  });

  it('never scrolls past the end of a page', () => {
    const keys = ['?', ...Array.from({ length: 50 }, () => 'down')];
    expect(drawn(keys.reduce(pressKey, watching({})), { width: 40, height: 9 })).to.equal(`
telemetry: ok
From 10.0.0.5:8379, 0s ago. Lease: off.
3 of 3 monitors live.

       could not be saved
f      freeze or unfreeze the screen
Up     select the line above
Down   select the line below
other keys: back
`);
  });

  it('shows the same server details as ts show server ADDRESS', () => {
    const text = drawn(['down', 'return'].reduce(pressKey, watching({})));
    expect(text).to.match(/\n\nServer: +10\.0\.0\.6\nGroup: +telemetry\n/);
    expect(text).to.match(/\n10\.0\.0\.7:26379 +ok +no +replica +0s\nother keys: back\n$/);
  });

  for (const [situation, changes, options, expected] of [
    ['is frozen', { isFrozen: true }, { ageMs: 61_000 }, 'FROZEN: data is 1m:01s old.'],
    [
      'is still waiting for a response',
      {},
      { ageMs: 3000, isLate: true },
      'STALE: data is 3s old; 10.0.0.5:8379 has not responded yet.',
    ],
    [
      'gets no response',
      { failure: 'no monitor responded:\n  it' },
      {},
      'STALE: data is 0s old; no monitor responded:\n  it',
    ],
  ] as const) {
    it(`reports that it is stale when it ${situation}`, () => {
      expect(drawn({ ...watching({}), ...changes }, options)).to.include(`\ntelemetry: ok\n${expected}\n\n`);
    });
  }

  it('uses colors when they are enabled', () => {
    const text = drawn(watching(withMasterStatus({ kind: 'noQuorum' })), { hasColor: true });
    expect(text).to.include('telemetry: \u001B[33mdegraded\u001B[39m\n');
    expect(text).to.include('  \u001B[31mno quorum\u001B[39m  ');
  });

  it('does not let other programs control the terminal', () => {
    const notes = [{ kind: 'virtualAddressWarning', host: '10.0.0.5', reason: 'bad\u001B[2J' }] as const;
    expect(drawn(watching({ notes }))).to.include('On 10.0.0.5 bad?[2J.');
  });
});
