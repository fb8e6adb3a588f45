// Sample diagnosis documents of a healthy monitor.

import type { CheckDocument } from '../../../src/api/check.js';
import type { Diagnosis } from '../../../src/api/diagnosis.js';

const HOSTS = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];

/** The monitor is linked to all its peers, and reaches every server. */
export function sampleCheck(host: string, hosts: readonly string[] = HOSTS): CheckDocument {
  const others = hosts.filter((each) => each !== host);
  return {
    group: 'telemetry',
    monitor: `${host}:26379`,
    version: '0.1.0',
    received_at: '2027-01-15T08:00:00.000Z',
    responded_at: '2027-01-15T08:00:00.000Z',
    has_secret: true,
    machine: `the machine of ${host}`,
    fsync_ms: 2.5,
    links: others.map((other) => ({
      monitor: `${other}:26379`,
      is_initiator: host < other,
      connected_seconds: 50,
      round_trip_ms: 1,
      problem: null,
      hint: null,
    })),
    servers: hosts.map((each) => ({ server: `${each}:6379`, problem: null, hint: null })),
    other_ports: [],
    settings: { down_after: 5, lease: 5 },
    findings: [],
  };
}

/** A monitor on 10.0.0.5 without problems. */
export function sampleDiagnosis(changes: Partial<Diagnosis> = {}): Diagnosis {
  return {
    check: async () => sampleCheck('10.0.0.5'),
    describe: () => ({
      monitor: '10.0.0.5:26379',
      version: '0.1.0',
      started_at: '2027-01-15T07:00:00.000Z',
      configuration: { name: 'ts01' },
      log: ['{"level":30,"msg":"started"}'],
    }),
    ...changes,
  };
}
