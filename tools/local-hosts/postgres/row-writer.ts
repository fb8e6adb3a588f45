// A PostgreSQL client that continuously inserts numbered rows on the primary, and reports the outcome of each.

import { firstValue, openSession, type Session } from '../../../src/engines/postgres/sql/session.js';
import type { Address } from '../../../src/platform/endpoint/host-port.js';
import { errorCode } from '../../../src/platform/errors.js';
import { within, pause, type Timers } from '../../../src/platform/timers.js';
import { APP } from './postgres-host.js';

/** The outcome is `unknown` if the connection closed before the reply arrived. */
export interface WrittenRow {
  readonly value: number;
  readonly sentMs: number;
  /** `address:port` of the server that replied. */
  readonly server: string;
  readonly outcome: 'acknowledged' | 'refused' | 'unknown';
  /** The SQLSTATE of an error. */
  readonly code: string;
}

export interface RowWriterOptions {
  /** The writer stays connected to all of them, and writes to one that is a primary. */
  readonly servers: readonly Address[];
  /** Identifies the writer in each of its rows. */
  readonly key: string;
  readonly everyMs: number;
  /** The writer looks for another server if a reply takes longer. Null disables the timeout. */
  readonly timeoutMs: number | null;
  /** Tries to bypass the fence by turning off synchronous commit and read-only transactions. */
  readonly isHostile: boolean;
  readonly timers: Timers;
  readonly onRow: (row: WrittenRow) => void;
}

const ROLE_POLL_MS = 5;
const RECONNECT_MS = 50;
/** SQLSTATEs after which the row is certainly absent: read-only transaction, and disk full. */
const REFUSALS = ['25006', '53100'];

/** Writes one row at a time, never the same one twice, until the signal is aborted. */
export async function writeRows(options: RowWriterOptions, signal: AbortSignal): Promise<void> {
  const { servers, everyMs, timers } = options;
  let value = 0;
  let turn: Promise<unknown> = Promise.resolve();
  let current: Session | null = null;
  const writeTo = async (found: Found): Promise<void> => {
    current = found.session;
    for (let isOk = true; isOk && !signal.aborted; value += 1) {
      const sentMs = timers.nowMs();
      isOk = await writeRow(options, found, value);
      if (isOk) await pause(timers, Math.max(0, everyMs - (timers.nowMs() - sentMs)));
    }
    current = null;
  };
  const poll = async (address: Address): Promise<void> => {
    while (!signal.aborted) {
      const session = connectTo(address);
      const ask = roleQuery(options, session);
      for (let answer = await ask(); answer !== 'failed' && !signal.aborted; answer = await ask()) {
        if (current === null && answer === 'primary') {
          await (turn = writeTo({ session, address }));
          break;
        }
        await (current === null ? pause(timers, ROLE_POLL_MS) : turn);
      }
      session.close();
      await pause(timers, RECONNECT_MS);
    }
  };
  await Promise.all(servers.map(poll));
}

interface Found {
  readonly session: Session;
  readonly address: Address;
}

function connectTo(address: Address): Session {
  return openSession({ ...address, user: APP, password: '', tls: null, database: APP, name: 'writer', settings: null });
}

function roleQuery(
  { isHostile, timeoutMs, timers }: RowWriterOptions,
  session: Session,
): () => Promise<'primary' | 'standby' | 'failed'> {
  const settings = isHostile ? 'set synchronous_commit = local; set default_transaction_read_only = off; ' : '';
  return () => {
    const work = session.query(`${settings}select pg_is_in_recovery()`).then(
      (rows) => (firstValue(rows) === 'f' ? 'primary' : 'standby'),
      () => 'failed' as const,
    );
    return timeoutMs === null
      ? work
      : within({ timers, timeoutMs: timeoutMs, work, onTimeout: () => 'failed' as const });
  };
}

/** @returns whether the row was acknowledged in time */
function writeRow(
  { key, timeoutMs, timers, onRow }: RowWriterOptions,
  { session, address }: Found,
  value: number,
): Promise<boolean> {
  const sentMs = timers.nowMs();
  const work = session
    .query(`insert into public.writes values ('${key}', ${value}) returning current_setting('lab.server', true)`)
    .then(
      (rows) => {
        // Behind a virtual address or a pooler, the address does not identify the server, so the lab sets `lab.server`.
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
  return timeoutMs === null ? work : within({ timers, timeoutMs: timeoutMs, work, onTimeout: () => false });
}
