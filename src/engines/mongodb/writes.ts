/** Whether a new client could write to a member. The role does not say that, and Quorate itself writes nothing. */
import type { Document } from 'mongodb';
import * as z from 'zod/mini';
import type { Concern, ServerId, WriteRefusal } from '../../../sentinel/index.js';
import { DirectClient, Unanswered, type Access } from './client.js';
import type { MemberView } from './documents.js';

/** What stands between a new client and its writes. */
export interface WriteObstacle extends Concern {
  /** Null if only some writes wait. */
  readonly refusal: WriteRefusal | null;
}

/** Logs in on a new connection. Rejects with `Unanswered` if the member refuses the login, or if TLS fails. */
export async function acceptsClients(server: ServerId, access: Access, timeoutMs: number): Promise<boolean> {
  const client = new DirectClient(server, access);
  try {
    await client.run({ ping: 1 }, timeoutMs);
    return true;
  } catch (error) {
    const result = error instanceof Unanswered ? error.result : null;
    if (result?.kind === 'faulty' && result.fault !== 'other-engine') throw error;
    return false;
  } finally {
    void client.close();
  }
}

/** For a member that answers only on the connection that the monitor has already. */
export function noConnections({ own }: MemberView): WriteObstacle {
  const text = `${own.name} accepts no new connections. Raise net.maxIncomingConnections and its limit of open files, or end idle clients`;
  return { refusal: 'no-connections', word: 'no connections', text };
}

const operationsSchema = z.object({ fsyncLock: z.literal(true) });
/** 1 means that writes are allowed. */
const blockSchema = z.object({ repl: z.object({ userWriteBlockMode: z.literal(2) }) });
/** Without its largest sections. */
const SERVER_STATUS = { serverStatus: 1, metrics: 0, wiredTiger: 0, tcmalloc: 0, locks: 0 };
const noopSchema = z.object({ writePeriodicNoops: z.literal(true), periodicNoopIntervalSecs: z.number() });

/** For replication, beyond the two periods in which an idle primary writes an entry to its oplog. */
const COMMIT_SECONDS = 10;

/** Null if nothing keeps the member from writing. Rejects with `Unanswered`. */
export async function writeObstacle(
  client: DirectClient,
  view: MemberView,
  timeoutMs: number,
): Promise<WriteObstacle | null> {
  const { own, status, config } = view;
  const ask = (command: Document): Promise<unknown> =>
    client
      .run(command, timeoutMs)
      .catch((error: unknown) => (error instanceof Unanswered ? Promise.reject(error) : null));
  if (operationsSchema.safeParse(await ask({ currentOp: 1, $ownOps: true })).success) {
    const text = `${own.name} is locked against writes. When the backup has ended, run db.fsyncUnlock() on it`;
    return { refusal: 'locked', word: 'locked', text };
  }
  if (own.stateStr === 'PRIMARY' && blockSchema.safeParse(await ask(SERVER_STATUS)).success) {
    const text = `${own.name} blocks the writes of users, as during a migration. To end that, run { setUserWriteBlockMode: 1, global: false } on it`;
    return { refusal: 'locked', word: 'locked', text };
  }
  const secondsSince = (time: Date | undefined): number =>
    time === undefined || status.date === undefined ? 0 : (status.date.getTime() - time.getTime()) / 1000;
  const { lastAppliedWallTime: applied, lastCommittedWallTime: committed } = status.optimes ?? {};
  if (own.stateStr !== 'PRIMARY' || secondsSince(committed) <= COMMIT_SECONDS) return null;
  // Without these entries an idle primary cannot be told from one that hangs.
  const { data: noops } = noopSchema.safeParse(
    await ask({ getParameter: 1, writePeriodicNoops: 1, periodicNoopIntervalSecs: 1 }),
  );
  const timeoutSeconds = 2 * (noops?.periodicNoopIntervalSecs ?? Number.POSITIVE_INFINITY) + COMMIT_SECONDS;
  if (secondsSince(committed) <= timeoutSeconds) return null;
  // With an arbiter the default write concern is w: 1.
  const hasArbiter = config.members.some(({ arbiterOnly }) => arbiterOnly === true);
  const isWriting = secondsSince(applied) <= timeoutSeconds;
  const text = `${own.name} has committed no write on a majority for more than ${timeoutSeconds} s. Check its disk, and start or unlock the secondaries`;
  return { refusal: hasArbiter && isWriting ? null : 'stalled', word: 'no majority writes', text };
}
