import { expect } from 'chai';
import type { HostLoss, ServerOutlook } from '../../../sentinel/index.js';
import { lossText, prospectText, previewText } from '../../../src/texts/forecast-text.js';
import { inTimeZone } from '../../kit/time-zone.js';
import { M, S } from '../../kit/worlds/lab.js';

const OUTLOOKS: readonly (readonly [string, ServerOutlook])[] = [
  ['is the master', { server: S(5), kind: 'isMaster' }],
  ['would take over', { server: S(6), kind: 'successor', rank: 1 }],
  ['is number 2 in line', { server: S(6), kind: 'successor', rank: 2 }],
  ['cannot take over: it is unreachable', { server: S(6), kind: 'excluded', unfit: 'unreachable' }],
  [
    'cannot take over: its local monitor is down or unable to promote it',
    { server: S(6), kind: 'excluded', unfit: 'no-monitor' },
  ],
  ['cannot take over: its priority is 0', { server: S(6), kind: 'excluded', unfit: 'priority-0' }],
  ["cannot take over: it has no copy of the master's data", { server: S(6), kind: 'excluded', unfit: 'never-synced' }],
  [
    'cannot take over: its replication link has been down for 70 s; the maximum is 50 s',
    { server: S(6), kind: 'excluded', unfit: 'link-down-too-long', downMs: 70_000, allowedMs: 50_000 },
  ],
  [
    'cannot take over: it is missing 3.2 MB of writes, and max_lag allows 1 MB',
    { server: S(6), kind: 'excluded', unfit: 'too-far-behind', missingBytes: 3_200_000, allowedBytes: 1_000_000 },
  ],
];

const counts = [{ voters: 3, needed: 2, usable: 1, missing: [M(5), M(7)] }];
const few = { cause: 'few-replicas', linked: 0, needed: 1 } as const;

const LOSSES: readonly (readonly [string, HostLoss])[] = [
  ['10.0.0.5:6379 remains the master', { kind: 'masterStays', master: S(5), stop: null }],
  ['10.0.0.6:6379 takes over', { kind: 'masterReplaced', master: S(6), stop: null }],
  [
    '10.0.0.6:6379 takes over, but refuses writes (0 of 1 replicas)',
    { kind: 'masterReplaced', master: S(6), stop: few },
  ],
  [
    'writes stop until the backoff expires or you run ts failover. The last 3 failovers did not help, and 10.0.0.6:6379 has also failed as master. The next one is delayed until 10 s after the last',
    { kind: 'backoff', successor: S(6), failovers: 3, delayMs: 10_000 },
  ],
  ['writes stop: there is no other server', { kind: 'noSuccessor', replicas: [] }],
  [
    'writes stop: 10.0.0.6:6379 cannot take over: its priority is 0',
    { kind: 'noSuccessor', replicas: [{ server: S(6), unfit: 'priority-0' }] },
  ],
  [
    'writes stop until you run ts failover. Automatic failovers are paused until 2027-01-15 08:00:00 UTC: new disks',
    { kind: 'paused', successor: S(6), untilUnixMs: 1_800_000_000_000, reason: 'new disks' },
  ],
  [
    'writes stop: 1 of 3 monitors are reachable, 2 are needed; missing: 10.0.0.5:26379, 10.0.0.7:26379',
    { kind: 'quorumLost', counts, master: null },
  ],
  [
    '10.0.0.5:6379 remains the master, but failover is impossible: 1 of 3 monitors are reachable, 2 are needed; missing: 10.0.0.5:26379, 10.0.0.7:26379',
    { kind: 'quorumLost', counts, master: S(5) },
  ],
];

describe('the forecast text', () => {
  for (const [text, outlook] of OUTLOOKS)
    it(`of a server: ${text}`, () => expect(prospectText(outlook)).to.equal(text));
  for (const [text, loss] of LOSSES) {
    it(`of the loss of a host: ${text}`, () => expect(inTimeZone('UTC', () => lossText(loss))).to.equal(text));
  }
});

const ROWS: readonly (readonly [string, Parameters<typeof previewText>[0]])[] = [
  [
    '10.0.0.6:6379 would become the master, replacing 10.0.0.5:6379. Writes would pause until it has caught up, and none would be lost. After 2 s the switchover would be rolled back.',
    { kind: 'switchover', former: S(5), master: S(6), timeoutMs: 2000 },
  ],
  [
    '10.0.0.6:6379 would be promoted to replace 10.0.0.5:6379, which is down. It is missing 3.2 MB of writes, which would be lost.',
    { kind: 'promotion', former: S(5), master: S(6), missingBytes: 3_200_000 },
  ],
  [
    '10.0.0.6:6379 would be promoted. It has all known writes.',
    { kind: 'promotion', former: null, master: S(6), missingBytes: 0 },
  ],
  [
    'The order would be 10.0.0.5:6379, 10.0.0.6:6379; 10.0.0.5:6379 would remain the master.',
    { kind: 'newOrder', master: S(5), order: [S(5), S(6)] },
  ],
];

describe('the preview text', () => {
  for (const [text, preview] of ROWS) it(text, () => expect(previewText(preview)).to.equal(text));
});
