import { expect } from 'chai';
import { healthyReport, serverId, type ProbeResult } from '../../../../sentinel/index.js';
import { whyNotReleased } from '../../../../src/monitor/release/release-server.js';

const [A, B] = [serverId('a:6379'), serverId('b:6379')];
const master = (isFenced: boolean): ProbeResult => ({ ...healthyReport('1', null), isFenced });
const [WRITABLE, FENCED, REPLICA, SILENT] = [
  master(false),
  master(true),
  healthyReport('1', B),
  { kind: 'silent' } as const,
];

describe('a server of a removed group', () => {
  for (const [title, last, own, other, refusal] of [
    ['is released as a replica', B, REPLICA, WRITABLE, null],
    ['is released as the last master', A, FENCED, healthyReport('1', A), null],
    ['is released as a master that has been serving, although another server is away', A, WRITABLE, SILENT, null],
    ['is kept as the last master while another may have been promoted', A, FENCED, SILENT, /b:6379 does not respond/],
    ['is kept without a last master while another server is away', null, WRITABLE, SILENT, /b:6379 does not respond/],
    ['is released as the last master, beside a fenced former one', A, WRITABLE, FENCED, null],
    ['is kept as a former master that only the packet filter stops', B, WRITABLE, SILENT, /stays fenced/],
    ['is kept as the last master, if another was promoted since', A, FENCED, WRITABLE, /b:6379 is a master too/],
    ['is kept while its role is unknown', A, SILENT, REPLICA, /does not respond/],
  ] as const) {
    it(title, () => {
      const probes = new Map<typeof A, ProbeResult>().set(A, own).set(B, other);
      expect(whyNotReleased(A, last, probes) ?? '').to.match(refusal ?? /^$/);
    });
  }
});
