import { expect } from 'chai';
import { monitorId, serverId, type GroupSnapshot } from '../../../sentinel/index.js';
import { groupStatus } from '../../../src/api/group-status.js';
import { sampleMonitor, sampleSnapshot, sampleServer } from '../../kit/monitor/sample-snapshot.js';

const otherMonitor = { monitor: monitorId('10.0.0.6:26379') };
const replica = { server: serverId('10.0.0.6:6379'), role: 'replica' } as const;

const TABLE: readonly (readonly [string, Partial<GroupSnapshot>, string])[] = [
  ['all well', {}, 'ok'],
  ['a note', { notes: [{ kind: 'monitorAbsent', monitor: otherMonitor.monitor }] }, 'degraded'],
  [
    'a webhook that is down',
    { notes: [{ kind: 'channelFailing', channel: 'webhook', ...otherMonitor, reason: 'no route' }] },
    'ok',
  ],
  ['a switchover under way', { phase: 'switchover' }, 'degraded'],
  [
    'a replica that is not ok',
    { servers: [sampleServer(), sampleServer({ ...replica, status: { kind: 'syncing' } })] },
    'degraded',
  ],
  [
    'a lost replica',
    { servers: [sampleServer(), sampleServer({ ...replica, status: { kind: 'syncing' }, isOdown: true })] },
    'degraded',
  ],
  ['a lost monitor', { monitors: [sampleMonitor(), sampleMonitor({ ...otherMonitor, isLive: false })] }, 'degraded'],
  [
    'a muted monitor',
    {
      monitors: [
        sampleMonitor(),
        sampleMonitor({ ...otherMonitor, muted: { kind: 'diskFailed', reason: 'disk full' } }),
      ],
    },
    'degraded',
  ],
  ['a master that only this monitor finds down', { servers: [sampleServer({ isSdown: true })] }, 'ok'],
  [
    'a master that the quorum finds down',
    { servers: [sampleServer({ isOdown: true, status: { kind: 'syncing' } })] },
    'no-master',
  ],
  ['a master that refuses writes', { writeStop: { cause: 'memory-full' } }, 'no-writes'],
  [
    'a master to which no new client can write',
    { servers: [sampleServer({ status: { kind: 'concern', word: 'read-only', stopsWrites: true } })] },
    'no-writes',
  ],
  [
    'a replica that takes no new client',
    {
      servers: [
        sampleServer(),
        sampleServer({ ...replica, status: { kind: 'concern', word: 'full', stopsWrites: true } }),
      ],
    },
    'degraded',
  ],
  ['a promotion under way', { phase: 'promoting' }, 'no-master'],
  ['no table yet', { master: null, phase: 'unsettled' }, 'no-master'],
  ['no quorum', { hasQuorum: false }, 'no-quorum'],
  ['neither quorum nor master', { hasQuorum: false, master: null }, 'no-quorum'],
];

describe('the state of a group', () => {
  for (const [situation, changes, state] of TABLE) {
    it(`is ${state} with ${situation}`, () => {
      expect(groupStatus(sampleSnapshot(changes))).to.equal(state);
    });
  }
});
