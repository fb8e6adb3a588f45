// Backups of Redis. The server writes its snapshot to a replication connection, so Quorate needs no access to its files.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import type { ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { errorMessage } from '../../../platform/errors.js';
import type { CopySink } from '../../contract/diverged-writes.js';
import type { ServerAccess } from '../../contract/engine-kind.js';
import type { BackupTool, BackupToolOptions, JobControl } from '../../contract/jobs.js';
import type { RenamedCommands } from '../connection/renamed.js';
import { settingOf } from '../connection/reply.js';
import { prepareTls, redisTlsOf } from '../connection/socket.js';
import { FULL_SYNC } from '../session/full-sync.js';
import { copyData, syncContextOf, type SyncContext } from '../copy/copy-diverged-writes.js';
import { openReplicationSocket } from '../copy/replication-socket.js';
import { createSession, type RedisPeer, type SessionOptions } from '../session/session.js';
import { loadSnapshot } from './load-snapshot.js';
import { countKeys } from './scratch-server.js';

const SNAPSHOT = 'dump.rdb';

interface Settings extends ServerAccess {
  readonly engineKeys: { readonly renamed_commands: RenamedCommands; readonly scratch_server: readonly string[] };
}

export function redisBackupTool({ auth, tls, engineKeys }: Settings, options: BackupToolOptions): BackupTool {
  const { local, resolver, timers } = options;
  const accessTo = (server: ServerId): SessionOptions => ({
    address: { ...splitAddress(server), resolver },
    auth: auth ?? { user: null, password: null },
    tls: tls && prepareTls(redisTlsOf(tls)),
    renamed: engineKeys.renamed_commands,
    clientName: 'quorate-backup',
    hasLeases: true,
    timers,
  });
  return {
    take: (directory, { kind, source }) =>
      takeSnapshot(accessTo(source), join(directory, SNAPSHOT), kind === 'save', options),
    verify: async (directory) => {
      const databases = local && (await countDatabases(accessTo(local)));
      return countKeys(join(directory, SNAPSHOT), { program: engineKeys.scratch_server, databases }, options);
    },
    ...(local && { load: (directory) => loadSnapshot(accessTo(local), join(directory, SNAPSHOT), options) }),
  };
}

/** A server exits if a snapshot has more. Null if it does not say. */
async function countDatabases(access: SessionOptions): Promise<string | null> {
  const session = createSession(access);
  const task = async ({ link }: RedisPeer) => settingOf(await link.call('CONFIG', 'GET', 'databases'));
  const count = await session.run({ kind: 'query', timeoutMs: 2000, task, otherwise: () => null });
  await session.close();
  return count;
}

const WRITE_BUFFER_BYTES = 4 * 1024 * 1024;

/** Only before a restore may the server be changed to make it send one. */
async function takeSnapshot(
  access: SessionOptions,
  file: string,
  mayChange: boolean,
  { signal, onPercent }: JobControl,
) {
  const socket = await openReplicationSocket(access);
  const [session, hash] = [createSession(access), createHash('sha256')];
  const output = createWriteStream(file, { highWaterMark: WRITE_BUFFER_BYTES, signal }).on('error', () =>
    socket.close(),
  );
  const sink: CopySink = {
    write: async (bytes) => {
      hash.update(bytes);
      if (output.errored !== null) throw output.errored;
      if (!output.write(bytes)) await once(output, 'drain');
    },
    close: () => finished(output.end()),
  };
  const unchanged: Partial<SyncContext> = {
    detach: async () => ({ isDone: false, reason: 'has lost its master' }),
    requestFullSync: (socket) => socket.send(...FULL_SYNC),
  };
  try {
    // Otherwise the server buffers all later writes for this connection, and closes it when they reach a limit.
    await socket.send('REPLCONF', 'rdb-only', '1');
    const context = { ...syncContextOf(session, access), ...(!mayChange && unchanged) };
    await copyData(context, socket, { open: async () => sink, onProgress: (percent) => onPercent(percent ?? 0) });
    return new Map([[SNAPSHOT, hash.digest('hex')]]);
  } catch (cause) {
    throw output.errored ?? new Error(`the server ${errorMessage(cause)}`, { cause });
  } finally {
    output.destroy();
    socket.close();
    await session.close();
  }
}
