// PostgreSQL's entry in the engine registry.

import type { LedKind } from '../contract/engine-kind.js';
import { createPostgresEngine } from './engine.js';
import { POSTGRES_KEYS, POSTGRES_PORT, neverSynchronous } from './host/keys.js';
import { sharedLosses, unsafeParameter } from './host/shared-settings.js';

const SERVER_JOBS = ['prepare', 'save', 'load', 'discard', 'reinit', 'restart'] as const;
const REPOSITORY_JOBS = ['list', 'backup', 'expire', 'verify', 'configuration', 'archive'] as const;

export const postgresKind: LedKind<'postgres', typeof POSTGRES_KEYS> = {
  name: 'postgres',
  defaultPort: POSTGRES_PORT,
  elects: 'monitors',
  actsFrom: 'own-host',
  hasData: true,
  heldWrites: 'fail',
  listensAfterRestart: true,
  keys: POSTGRES_KEYS,
  sharedKeys: [
    'postgres.acknowledgements',
    'postgres.when_alone',
    'postgres.never_synchronous',
    'postgres.parameters',
    'postgres.per_host_parameters',
    'postgres.pg_hba',
  ],
  sharedTexts: ['postgres.when_alone', 'postgres.allow_from'],
  neededKeys: ['postgres', 'auth'],
  // SSLRequest.
  tlsRequest: [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f],
  actionTimeoutMs: 5000,
  localProbeFactor: 3,
  acknowledgements: ({ postgres }) => postgres?.acknowledgements ?? 0,
  continuesAlone: ({ postgres }) => postgres?.when_alone === 'continue',
  unsafeSetting: ({ postgres }) => unsafeParameter(postgres?.parameters ?? {}, postgres?.acknowledgements ?? 0),
  losses: (before, after) => sharedLosses(before.postgres ?? {}, after.postgres ?? {}),
  neverSynchronous: ({ postgres }) => (postgres === undefined ? [] : neverSynchronous(postgres)),
  releaseEffects: ({ postgres }) => [
    "The master's standby.signal, the fence in pg_hba.conf and Quorate's replication slots are removed, and your own timeouts are restored.",
    "The standbys keep what they need: Quorate's role, its pg_hba.conf rules, wal_keep_size, and the directory DATA_DIR.quorate.",
    ...((postgres?.acknowledgements ?? 0) > 0 ? ['Replication becomes asynchronous.'] : []),
    ...(postgres !== undefined && (postgres.start ?? []).length === 0
      ? ['The agent no longer starts the servers. Have your service manager start them at boot.']
      : []),
  ],
  jobs: ({ postgres }) => [...SERVER_JOBS, ...(postgres?.pgbackrest === undefined ? [] : REPOSITORY_JOBS)],
  backsUpReplicas: ({ postgres }) => postgres?.pgbackrest?.backup_standby === true,
  open: createPostgresEngine,
  setup: async () => (await import('./setup/setup.js')).postgresSetup,
  verify: async (settings, request) => (await import('./verify.js')).verify(settings, request),
};
