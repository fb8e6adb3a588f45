// The record of an operation that has just begun on the sample monitor.

import type { OperationRecord } from '../../../src/monitor/operations/record.js';
import { M } from '../worlds/lab.js';
import { NOW_UNIX_MS } from './sample-snapshot.js';

export function sampleRecord(changes: Partial<OperationRecord> = {}): OperationRecord {
  return {
    id: 1,
    kind: 'drain',
    title: 'drain 10.0.0.5',
    group: null,
    owner: 'anna on 10.0.0.9',
    args: { monitor: M(5) },
    confirmed: [],
    timeoutMs: 600_000,
    submittedUnixMs: NOW_UNIX_MS,
    epoch: 1,
    scheduledUnixMs: null,
    endedUnixMs: null,
    state: 'running',
    step: 0,
    steps: 1,
    coordinator: M(5),
    claims: 1,
    log: [],
    error: null,
    remains: null,
    ...changes,
  };
}
