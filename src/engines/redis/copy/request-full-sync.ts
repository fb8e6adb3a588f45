// Gets a snapshot from a server that withholds full syncs, without letting a replica have it too.

import { pause, within, type Timers } from '../../../platform/timers.js';
import type { Command } from '../connection/transaction.js';
import { ALLOW_FULL_SYNC, FULL_SYNC, isForking, isWithholding, WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import { readReport } from '../session/probe.js';
import type { RedisPeer, Session } from '../session/session.js';
import { CopyFailure, type ReplicationSocket } from './replication-socket.js';

/**
 * Waiting replicas would receive the same snapshot, so they are disconnected. During the pause, the PSYNC that follows
 * is postponed before any other, and Redis forks as soon as it runs.
 */
const EXCEPTION: readonly Command[] = [
  ['CLIENT', 'KILL', 'TYPE', 'replica'],
  ALLOW_FULL_SYNC,
  ['CLIENT', 'PAUSE', '100'],
];

const QUERY_TIMEOUT_MS = 2000;
const POLL_MS = 200;
const WITHHOLD_TRIES = 5;

/** Returns the reply to PSYNC. On a server in service, the monitors allow the full sync as soon as that is safe. */
export async function requestFullSync(session: Session, socket: ReplicationSocket, timers: Timers): Promise<string> {
  const isStuck = async (): Promise<boolean> => (await query(session, needsException)) === true;
  let isException = await isStuck();
  while (isException && (await query(session, ({ link }) => isForking(link))) === true) {
    await Promise.all([socket.send('PING'), pause(timers, POLL_MS)]);
    isException = await isStuck();
  }
  if (isException) await makeException(session, socket);
  const work = isException ? socket.readLine() : socket.send(...FULL_SYNC);
  for (;;) {
    const reply = await within({ timers, timeoutMs: QUERY_TIMEOUT_MS, work, onTimeout: () => null });
    if (reply !== null) return reply;
    // The server was fenced, or began to save, just after the check. Nothing would end the wait.
    if (await isStuck()) throw new CopyFailure('did not start the snapshot');
  }
}

async function makeException(session: Session, socket: ReplicationSocket): Promise<void> {
  try {
    await socket.transact(EXCEPTION, FULL_SYNC);
  } finally {
    for (let tries = 0; tries < WITHHOLD_TRIES; tries++)
      if ((await query(session, ({ link }) => link.call(...WITHHOLD_FULL_SYNC))) !== null) break;
  }
}

async function needsException(peer: RedisPeer): Promise<boolean> {
  const [isWithheld, report] = await Promise.all([isWithholding(peer.link), readReport(peer)]);
  return isWithheld && report.kind !== 'failure' && report.isFenced !== false && report.upstream?.isLinked !== true;
}

/** Null if the server cannot be reached. */
export function query<T>(session: Session, task: (peer: RedisPeer) => Promise<T | null>): Promise<T | null> {
  return session.run({ kind: 'query', timeoutMs: QUERY_TIMEOUT_MS, task, otherwise: () => null });
}
