import { firstValue, openSession, type Session } from '../../../src/engines/postgres/sql/session.js';
import type { Address } from '../../../src/platform/endpoint/host-port.js';
import { errorCode } from '../../../src/platform/errors.js';
import { within, pause, type Timers } from '../../../src/platform/timers.js';
import { APP } from './postgres-host.js';

/** What became of one row. `unknown`: the connection ended before the answer came. */
export interface WrittenRow {
  readonly value: number;
  readonly sentMs: number;
  /** `address:port` of the server that has answered. */
  readonly server: string;
  readonly outcome: 'acknowledged' | 'refused' | 'unknown';
  /** The SQLSTATE of an error. */
  readonly code: string;
}

export interface RowWriterOptions {
  /** It stays connected to each, and writes to one that is a primary. */
  readonly servers: readonly Address[];
  /** Stands in each of its rows. */
  readonly key: string;
  readonly everyMs: number;
  /** It looks for another server if an answer takes longer; null: it waits for ever. */
  readonly patienceMs: number | null;
  /** It tries to get around a fence: it waits for no standby, and switches read-only transactions off. */
  readonly isHostile: boolean;
  readonly timers: Timers;
  readonly onRow: (row: WrittenRow) => void;
}

/** Time between two questions for the role of a server, and between two connections to it, in ms. */
const LOOK_MS = 5;
const RETRY_MS = 50;
/** The server has not run the statement, or has rolled it back. */
const REFUSALS = ['25006', '53100'];

/** Writes numbered rows until the signal aborts, one at a time, and none twice. */
export async function writeRows(options: RowWriterOptions, signal: AbortSignal): Promise<void> {
  const { servers, everyMs, timers } = options;
  let value = 0;
  let turn: Promise<unknown> = Promise.resolve();
  let current: Session | null = null;
  const writeTo = async (found: Found): Promise<void> => {
    current = found.session;
    for (let isWell = true; isWell && !signal.aborted; value += 1) {
      const sentMs = timers.nowMs();
      isWell = await writeRow(options, found, value);
      if (isWell) await pause(timers, Math.max(0, everyMs - (timers.nowMs() - sentMs)));
    }
    current = null;
  };
  const tend = async (address: Address): Promise<void> => {
    while (!signal.aborted) {
      const session = connectTo(address);
      const ask = asker(options, session);
      for (let answer = await ask(); answer !== 'failed' && !signal.aborted; answer = await ask()) {
        if (current === null && answer === 'primary') {
          await (turn = writeTo({ session, address }));
          break;
        }
        await (current === null ? pause(timers, LOOK_MS) : turn);
      }
      session.close();
      await pause(timers, RETRY_MS);
    }
  };
  await Promise.all(servers.map(tend));
}

interface Found {
  readonly session: Session;
  readonly address: Address;
}

function connectTo(address: Address): Session {
  return openSession({ ...address, user: APP, password: '', tls: null, database: APP, name: 'writer', settings: null });
}

function asker(
  { isHostile, patienceMs, timers }: RowWriterOptions,
  session: Session,
): () => Promise<'primary' | 'standby' | 'failed'> {
  const settings = isHostile ? 'set synchronous_commit = local; set default_transaction_read_only = off; ' : '';
  return () => {
    const work = session.query(`${settings}select pg_is_in_recovery()`).then(
      (rows) => (firstValue(rows) === 'f' ? 'primary' : 'standby'),
      () => 'failed' as const,
    );
    return patienceMs === null
      ? work
      : within({ timers, timeoutMs: patienceMs, work, onTimeout: () => 'failed' as const });
  };
}

/** @returns whether it was acknowledged in time */
function writeRow(
  { key, patienceMs, timers, onRow }: RowWriterOptions,
  { session, address }: Found,
  value: number,
): Promise<boolean> {
  const sentMs = timers.nowMs();
  const work = session
    .query(`insert into public.writes values ('${key}', ${value}) returning current_setting('lab.server', true)`)
    .then(
      (rows) => {
        // Behind a virtual address or a pooler the address does not tell which server it is. The lab sets its name.
        onRow({
          value,
          sentMs,
          server: firstValue(rows) || `${address.host}:${address.port}`,
          outcome: 'acknowledged',
          code: '',
        });
        return true;
      },
      (error: unknown) => {
        const code = errorCode(error);
        onRow({
          value,
          sentMs,
          server: `${address.host}:${address.port}`,
          outcome: REFUSALS.includes(code) ? 'refused' : 'unknown',
          code,
        });
        return false;
      },
    );
  return patienceMs === null ? work : within({ timers, timeoutMs: patienceMs, work, onTimeout: () => false });
}
