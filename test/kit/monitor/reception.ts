// The dependencies of a monitor's client ports, with the audit entries captured.

import type { Audit, AuditEntry } from '../../../src/net/client-limits/audit.js';
import { createClientLimits, type ClientLimits } from '../../../src/net/client-limits/limits.js';
import { FairScheduler, type Scheduler } from '../../../src/net/client-limits/scheduler.js';
import type { Diagnosis } from '../../../src/api/diagnosis.js';
import { sampleDiagnosis } from './sample-diagnosis.js';
import type { LagHistory } from '../../../src/ports/page/lag-history.js';
import { processorMs, systemTimers, type Timers } from '../../../src/platform/timers.js';

export interface Reception {
  readonly scheduler: Scheduler;
  readonly limits: ClientLimits;
  readonly audit: Audit;
  readonly diagnosis: Diagnosis;
  readonly timers: Timers;
  readonly lag: Pick<LagHistory, 'lags'>;
  readonly allowedHosts: readonly string[];
  readonly entries: readonly AuditEntry[];
}

export function createReception(timers: Timers = systemTimers): Reception {
  const entries: AuditEntry[] = [];
  const limits = createClientLimits({ warnCounted: () => undefined });
  return {
    scheduler: new FairScheduler({ timers, processorMs, onThrottled: (sender) => limits.reach('time', sender) }),
    limits,
    audit: { write: (entry) => void entries.push(entry) },
    diagnosis: sampleDiagnosis(),
    timers,
    lag: { lags: () => new Map() },
    allowedHosts: ['ts01.example.org'],
    entries,
  };
}

/** The values of these fields in each audit entry. */
export function audited({ entries }: Reception, ...fields: readonly (keyof AuditEntry)[]): unknown[][] {
  return entries.map((entry) => fields.map((field) => entry[field]));
}
