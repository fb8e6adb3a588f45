// The engine for Redis 6.2.7 and later.

import { optionalList, withDefault } from '../../platform/values/key.js';
import { wholeSeconds } from '../../platform/values/quantity.js';
import { text } from '../../platform/values/word.js';
import type { LedKind } from '../contract/engine-kind.js';
import { renamedCommand } from './connection/renamed.js';
import { redisTlsOf } from './connection/socket.js';
import { createRedisEngine } from './engine.js';
import { IdentityCheck } from '../contract/identity-check.js';

const keys = {
  replica_timeout: withDefault(
    wholeSeconds('1s', '10m'),
    '10s',
    'A replica counts as healthy if it has responded to the master within this time.',
  ),
  renamed_commands: optionalList(
    renamedCommand,
    'Commands that `rename-command` has renamed on all servers of the group, such as `CONFIG=b840fc02`.',
  ),
  scratch_server: optionalList(
    text('an argument'),
    'The server that verifies backups, with options such as `--loadmodule`. By default `redis-server` or `valkey-server`.',
  ),
};

export const redisKind: LedKind<'redis', typeof keys> = {
  name: 'redis',
  defaultPort: 6379,
  elects: 'monitors',
  actsFrom: 'anywhere',
  hasData: true,
  resyncsByItself: true,
  heldWrites: 'wait',
  keys,
  sharedKeys: ['replica_timeout'],
  losses: (before, after) =>
    after.replica_timeout > before.replica_timeout
      ? ['a master that has lost its replicas would accept writes for longer (replica_timeout)']
      : [],
  jobs: () => ['reinit'],
  backupTool: async (settings, options) => (await import('./backup/backup-tool.js')).redisBackupTool(settings, options),
  setup: async () => (await import('./setup/setup.js')).redisSetup,
  releaseEffects: () => [
    'Your own min-replicas-to-write, min-replicas-max-lag, repl-diskless-sync, repl-diskless-sync-delay and repl-backlog-ttl are restored.',
    'Each redis.conf is rewritten, without the include of redis-managed.conf.',
    'The monitors no longer tell Sentinel clients where the master is.',
  ],
  open: ({ auth, tls, engineKeys, servers, isWatched = true, isWatchdogOff = false, ...addresses }, caller) =>
    createRedisEngine({
      auth: auth ?? { user: null, password: null },
      tls: tls && redisTlsOf(tls),
      renamed: engineKeys.renamed_commands,
      replicaTimeoutSeconds: engineKeys.replica_timeout / 1000,
      identities: new IdentityCheck(caller, servers),
      hasLeases: !isWatched,
      isWatchdogOff,
      addresses,
      isAudited: caller.home !== undefined,
      ...caller,
    }),
};
