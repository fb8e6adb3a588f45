// Periodically logs in to an unfenced primary as a client would. Probes cannot test this, because they reuse a
// replication connection. Nothing is written, so an idle server stays idle.

import * as z from 'zod/mini';
import type { Concern, ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import { within, type Timers } from '../../../platform/timers.js';
import { openSession, type Login } from './session.js';
import { isManagedSyncNames, parseSyncNames, syncNamesAdvice } from './sync-names.js';
import { offsetOf } from './timeline.js';

export interface ClientCheckOptions {
  readonly server: ServerId;
  readonly login: Login;
  readonly timers: Timers;
}

/** Both the interval and the timeout of a check. */
const PERIOD_MS = 5000;
/** The interval after a clean check. A login costs as much as a second of probes. */
const QUIET_PERIOD_MS = 10_000;
const TOO_MANY_CONNECTIONS = '53300';
const WRONG_PASSWORD = '28P01';
/** PostgreSQL stops assigning transaction IDs when three million are left. */
const MAX_XID_AGE = 2 ** 31 - 1 - 3_000_000;

const schema = z.object({
  is_read_only: z.boolean(),
  are_databases_read_only: z.boolean(),
  xid_age: z.number(),
  awaited_lsn: z.nullable(z.string()),
  flushed_lsn: z.string(),
  sync_names: z.string(),
  /** Whether commits wait for the synchronous standbys unless a client says otherwise. */
  is_sync_default: z.boolean(),
  /** How far each synchronous standby has acknowledged. */
  acknowledged_lsns: z.array(z.string()),
  /** Identifies each commit that is waiting for an acknowledgement. */
  waiting_commits: z.array(z.string()),
});

export type ClientFacts = z.output<typeof schema>;

/**
 * Overrides for the `postgres` database or for our role do not affect other clients, and an individual database may be
 * read-only on purpose.
 */
const QUERY = `set search_path = pg_catalog; select json_build_object(
  'is_read_only', exists (select from pg_settings where name = 'default_transaction_read_only'
                          and setting = 'on' and source in ('configuration file', 'command line', 'global')),
  'are_databases_read_only', (select coalesce(bool_and(exists (
      select from pg_db_role_setting, unnest(setconfig) as line where setdatabase = pg_database.oid and setrole = 0
      and line ~* '^default_transaction_read_only=(on|t|y|1)')), false)
    from pg_database where datallowconn and not datistemplate and datname <> 'postgres'),
  'xid_age', (select max(age(datfrozenxid)) from pg_database),
  'flushed_lsn', pg_current_wal_flush_lsn(),
  'sync_names', current_setting('synchronous_standby_names'),
  'is_sync_default', current_setting('synchronous_commit') not in ('local', 'off'),
  'acknowledged_lsns', array(select case current_setting('synchronous_commit') when 'remote_write' then write_lsn
      when 'remote_apply' then coalesce(replay_lsn, '0/0') else flush_lsn end
    from pg_stat_replication where sync_state in ('sync', 'quorum') and flush_lsn is not null),
  'waiting_commits', array(select concat(pid, ' ', backend_xid, ' ', query_start) from pg_stat_get_activity(null)
                           where wait_event = 'SyncRep' and wait_event_type = 'IPC' order by query_start limit 20),
  'awaited_lsn', (select pg_current_wal_flush_lsn() from pg_stat_get_activity(null)
                  where wait_event ~* '^wal(write|sync|insert|bufmapping)$' limit 1))`;

export class ClientCheck {
  /** The result of the latest check. */
  concern: Concern | null = null;
  readonly #options: ClientCheckOptions;
  #dueAtMs: number | null = null;
  #before: ClientFacts | null = null;
  /** Incremented to invalidate a check in progress. */
  #round = 0;

  constructor(options: ClientCheckOptions) {
    this.#options = options;
  }

  /** Call it with each report; it never blocks. The first check is delayed by one interval, to let clients in first. */
  note(isUnfencedPrimary: boolean): void {
    const nowMs = this.#options.timers.nowMs();
    if (!isUnfencedPrimary) {
      [this.concern, this.#dueAtMs, this.#before] = [null, null, null];
      this.#round += 1;
    } else if (nowMs >= (this.#dueAtMs ??= nowMs + PERIOD_MS)) {
      this.#dueAtMs = nowMs + PERIOD_MS;
      void this.#check();
    }
  }

  async #check(): Promise<void> {
    const { server, login, timers } = this.#options;
    const round = this.#round;
    const session = openSession({ ...splitAddress(server), ...login, name: 'quorate-check', settings: null });
    const onTimeout = (): Promise<ClientFacts> => Promise.reject(new Error(`no response within ${PERIOD_MS / 1000} s`));
    const [facts, concern] = await within({
      timers,
      timeoutMs: PERIOD_MS,
      work: session.json(QUERY, schema),
      onTimeout,
    })
      .then((found) => [found, writeConcern(server, found, this.#before)] as const)
      .catch((error: unknown) => [null, loginConcern(server, error)] as const);
    session.close();
    if (round !== this.#round) return;
    [this.#before, this.concern] = [facts, concern];
    if (concern === null && facts?.awaited_lsn === null && !isAwaitingStandbys(facts))
      this.#dueAtMs = timers.nowMs() + QUIET_PERIOD_MS;
  }
}

/** Why a connected client could not write; null if there is no known reason. */
export function writeConcern(server: ServerId, facts: ClientFacts, before: ClientFacts | null): Concern | null {
  if (facts.is_read_only) {
    const text = `${server} has default_transaction_read_only = on, so clients cannot write. Set it to off, and reload the server.`;
    return { word: 'read-only', text, stopsWrites: true };
  }
  if (facts.are_databases_read_only) {
    const text = `Each database on ${server} has default_transaction_read_only = on, so clients cannot write. Run: begin read write; alter database NAME reset default_transaction_read_only; commit`;
    return { word: 'read-only', text, stopsWrites: true };
  }
  if (facts.xid_age >= MAX_XID_AGE) {
    const text = `${server} refuses writes to avoid a transaction ID wraparound. End old transactions, and run VACUUM in every database.`;
    return { word: 'wraparound', text, stopsWrites: true };
  }
  if (facts.awaited_lsn === null || facts.awaited_lsn !== before?.awaited_lsn)
    return syncConcern(server, facts, before);
  const text = `${server} has flushed no WAL for ${PERIOD_MS / 1000} s, although sessions are waiting for it. Check the disk that holds pg_wal.`;
  return { word: 'writes stalled', text, stopsWrites: true };
}

/** Commits hang if too few standbys match the list, or if those that match acknowledge nothing. */
function syncConcern(server: ServerId, facts: ClientFacts, before: ClientFacts | null): Concern | null {
  const { sync_names: names, acknowledged_lsns: standbys, waiting_commits: commits } = facts;
  const isShort = standbys.length < parseSyncNames(names).needed;
  const isStuck =
    before !== null &&
    (commits.some((commit) => before.waiting_commits.includes(commit)) ||
      (isAwaitingStandbys(before) && isAwaitingStandbys(facts) && confirmedBy(before) === confirmedBy(facts)));
  if (!isStuck) return null;
  const advice = !isShort
    ? 'its synchronous standbys are connected, but acknowledge nothing. Check their disks and their replay, or restart them.'
    : isManagedSyncNames(names)
      ? 'too few of its synchronous standbys are connected. Start them.'
      : `too few standbys match synchronous_standby_names = '${names.slice(0, 200)}'. ${syncNamesAdvice(names)}`;
  return { word: 'commits hang', text: `Commits on ${server} do not finish: ${advice}`, stopsWrites: true };
}

/** Whether a commit is waiting for standbys, or the next one would have to wait for earlier WAL. */
function isAwaitingStandbys(facts: ClientFacts): boolean {
  return (
    facts.waiting_commits.length > 0 || (facts.is_sync_default && confirmedBy(facts) < offsetOf(facts.flushed_lsn))
  );
}

/** The offset up to which commits have all the acknowledgements that they need. */
function confirmedBy({ sync_names: names, acknowledged_lsns: lsns }: ClientFacts): number {
  const { needed } = parseSyncNames(names);
  return needed === 0 ? Number.POSITIVE_INFINITY : (lsns.map(offsetOf).toSorted((a, b) => b - a)[needed - 1] ?? 0);
}

function loginConcern(server: ServerId, error: unknown): Concern {
  const advice =
    errorCode(error) === TOO_MANY_CONNECTIONS
      ? 'all connections are in use. Close idle sessions, or raise max_connections.'
      : `${errorMessage(error).slice(0, 300)}. See the server log.`;
  const text = `A new client cannot log in to ${server}: ${advice}`;
  // A wrong password does not affect other clients.
  return { word: 'no new connections', text, ...(errorCode(error) === WRONG_PASSWORD ? {} : { stopsWrites: true }) };
}
