// Every status that a server can have. The compiler rejects each list if a name is missing.

import type { Activity, Evidence, Fault, PlainStatus, Status, WriteStop } from '../../../sentinel/index.js';

const PLAIN = namesOf<PlainStatus>({
  ok: 1,
  unknown: 1,
  noQuorum: 1,
  waiting: 1,
  claimsMaster: 1,
  restoredByHand: 1,
  beingPromoted: 1,
  notMaster: 1,
  unfenceable: 1,
  degraded: 1,
  syncLost: 1,
  failed: 1,
  takeover: 1,
  followsAnother: 1,
  syncing: 1,
  unknownAge: 1,
  linkDown: 1,
  divergedWritesNotSaved: 1,
});
const FAULTS = namesOf<Fault>({
  'wrong-password': 1,
  'no-permission': 1,
  'other-engine': 1,
  'tls-error': 1,
  'too-old': 1,
  'no-agent': 1,
  'not-ready': 1,
  'other-cluster': 1,
  unhealthy: 1,
  paused: 1,
  maintenance: 1,
  'bad-script': 1,
  'no-route': 1,
});
/** A server that is only fenced is neither down nor suspect. */
const DOUBTS = namesOf<Exclude<Evidence, 'fenced' | 'unfence-failed'>>({
  refused: 1,
  silent: 1,
  loading: 1,
  'role-mismatch': 1,
  restore: 1,
  'crash-loop': 1,
});
const ACTIVITIES = namesOf<Exclude<Activity, 'unknown'>>({
  saving: 1,
  'shutting-down': 1,
  loading: 1,
  'slow-command': 1,
  suspended: 1,
  killed: 1,
});
const STOPS: Readonly<Record<WriteStop['cause'], WriteStop>> = {
  'no-lease': { cause: 'no-lease' },
  unfencing: { cause: 'unfencing' },
  loading: { cause: 'loading' },
  'no-permission': { cause: 'no-permission', reason: 'NOPERM' },
  'unfence-failed': { cause: 'unfence-failed', reason: 'ENOSPC' },
  'cannot-save': { cause: 'cannot-save' },
  'memory-full': { cause: 'memory-full' },
  locked: { cause: 'locked' },
  stalled: { cause: 'stalled' },
  'no-connections': { cause: 'no-connections' },
  misconfigured: { cause: 'misconfigured' },
  'few-replicas': { cause: 'few-replicas', linked: 1, needed: 2 },
};

export const EVERY_STATUS: readonly Status[] = [
  ...PLAIN.map((kind) => ({ kind })),
  ...FAULTS.map((fault) => ({ kind: 'faulty', fault }) as const),
  ...DOUBTS.flatMap((evidence) => [{ kind: 'down', evidence } as const, { kind: 'suspect', evidence } as const]),
  { kind: 'down', evidence: 'stale-data' },
  { kind: 'suspect', evidence: 'stale-data' },
  ...ACTIVITIES.map((activity) => ({ kind: 'down', evidence: 'silent', activity }) as const),
  ...Object.values(STOPS).map((stop) => ({ kind: 'writesRefused', stop }) as const),
  { kind: 'savingDivergedWrites', percent: null },
  { kind: 'copying', method: 'cloning', percent: 40 },
  { kind: 'copying', method: 'rewinding', percent: 40 },
];

function namesOf<T extends string>(all: Readonly<Record<T, 1>>): readonly T[] {
  return Object.keys(all) as T[];
}
