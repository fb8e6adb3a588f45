import { expect } from 'chai';
import type { GroupSnapshot, MonitorSnapshot, ServerSnapshot } from '../../../sentinel/index.js';
import { groupStatus } from '../../../src/api/group-status.js';
import { sampleMonitor, sampleSnapshot, sampleServer } from '../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../kit/worlds/lab.js';

const withMaster = (changes: Partial<ServerSnapshot>) => ({ servers: [sampleServer(changes)] });
const withReplica = (changes: Partial<ServerSnapshot>) => ({
  servers: [sampleServer(), sampleServer({ server: S(6), role: 'replica', ...changes })],
});
const withPeer = (changes: Partial<MonitorSnapshot>) => ({
  monitors: [sampleMonitor(), sampleMonitor({ monitor: M(6), ...changes })],
});
const stoppingWrites = (word: string) => ({ status: { kind: 'concern', word, stopsWrites: true } }) as const;

const TABLE: readonly (readonly [string, Partial<GroupSnapshot>, string])[] = [
  ['all well', {}, 'ok'],
  ['a note', { notes: [{ kind: 'monitorAbsent', monitor: M(6) }] }, 'degraded'],
  [
    'a webhook that is down',
    { notes: [{ kind: 'channelFailing', channel: 'webhook', monitor: M(6), reason: 'no route' }] },
    'ok',
  ],
  ['a switchover under way', { phase: 'switchover' }, 'degraded'],
  ['a replica that is not ok', withReplica({ status: { kind: 'syncing' } }), 'degraded'],
  ['a lost replica', withReplica({ status: { kind: 'syncing' }, isOdown: true }), 'degraded'],
  ['a lost monitor', withPeer({ isLive: false }), 'degraded'],
  ['a muted monitor', withPeer({ muted: { kind: 'diskFailed', reason: 'disk full' } }), 'degraded'],
  ['a master that only this monitor finds down', withMaster({ isSdown: true }), 'ok'],
  ['a master that the quorum finds down', withMaster({ isOdown: true, status: { kind: 'syncing' } }), 'no-master'],
  ['a master that refuses writes', { writeStop: { cause: 'memory-full' } }, 'no-writes'],
  ['a master to which no new client can write', withMaster(stoppingWrites('read-only')), 'no-writes'],
  ['a replica that takes no new client', withReplica(stoppingWrites('full')), 'degraded'],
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
