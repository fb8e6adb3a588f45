// `ts check replication` for PostgreSQL.

import { randomBytes } from 'node:crypto';
import type { ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { errorCode, errorMessage } from '../../platform/errors.js';
import { within, pause } from '../../platform/timers.js';
import type { ServerAccess, VerifyRequest, VerifyStep } from '../contract/engine-kind.js';
import { using } from './host/connect.js';
import { firstValue, loginOf, openSession, type Session } from './sql/session.js';

/** Per step. */
const TIMEOUT_MS = 10_000;
const READ_ONLY = '25006';

/** Creates a table on the master, checks that each standby receives it and refuses writes, then drops it. */
export async function verify(
  access: ServerAccess,
  { master, replicas, timers, resolver }: VerifyRequest,
): Promise<readonly VerifyStep[]> {
  const table = `quorate.verify_${randomBytes(6).toString('hex')}`;
  const step = async (
    server: ServerId,
    claim: string,
    run: (session: Session) => Promise<string | null>,
    late = 'timed out',
  ): Promise<VerifyStep> => {
    const session = openSession({ ...splitAddress(server), ...loginOf(access, resolver), name: 'quorate-verify' });
    const work = run(session).catch(errorMessage);
    return {
      server,
      claim,
      problem: await using(session, () => within({ timers, timeoutMs: TIMEOUT_MS, work, onTimeout: () => late })),
    };
  };
  const run = (sql: string) => (session: Session) => session.query(sql).then(() => null);
  const written = await step(master, 'accepts a write', run(`create table ${table} ()`));
  if (written.problem !== null) return [written];
  const arrives = async (session: Session): Promise<null> => {
    while (firstValue(await session.query(`select 1 from pg_class where relname = '${table.split('.')[1]}'`)) === null)
      await pause(timers, 20);
    return null;
  };
  const ofReplicas = replicas.map(async (server) => [
    await step(
      server,
      'received the write',
      arrives,
      `it did not arrive within ${TIMEOUT_MS / 1000} s: see ts show server ${server}`,
    ),
    await step(server, 'refuses writes', (session) => refuses(session, `${table}_on_standby`)),
  ]);
  const steps = (await Promise.all(ofReplicas)).flat();
  return [written, ...steps, await step(master, 'drops the test table', run(`drop table ${table}`))];
}

async function refuses(session: Session, table: string): Promise<string | null> {
  const error = await session.query(`begin; create table ${table} (); rollback`).then(
    () => null,
    (cause: unknown) => cause,
  );
  if (error === null) return 'it accepts writes, so it is not a standby';
  return errorCode(error) === READ_ONLY ? null : errorMessage(error);
}
