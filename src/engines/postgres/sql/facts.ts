// Reads the role, position and replication state of a server in one query.

import * as z from 'zod/mini';
import { serverId, type ServerId } from '../../../../sentinel/index.js';
import { joinAddress, readAddress } from '../../../platform/endpoint/host-port.js';
import { firstValue, type Session } from './session.js';
import { ancestryOf, offsetOf, type WalLocation } from './timeline.js';

/**
 * The settings that stop recovery early, each with the value that disables it. A restore leaves them behind. A primary
 * ignores them, but a standby keeps receiving and acknowledging WAL that it will never replay.
 */
export const NO_RECOVERY_TARGET: Readonly<Record<string, string>> = {
  recovery_target: '',
  recovery_target_lsn: '',
  recovery_target_name: '',
  recovery_target_time: '',
  recovery_target_xid: '',
  recovery_target_timeline: 'latest',
};

/** SQL for the name of the target in effect, or null. */
const RECOVERY_TARGET_IN_FORCE = `case ${Object.entries(NO_RECOVERY_TARGET)
  .map(([name, off]) => `when current_setting('${name}', true) <> '${off}' then '${name}'`)
  .join(' ')} end`;

/** Prefix of the agent's `application_name`. */
export const AGENT_NAME = 'quorate-postgres';

/**
 * State that only the agent knows. `as-found`: no monitor has unfenced the server yet. Flags must
 * be short: PostgreSQL truncates `application_name` to 63 bytes.
 */
export type AgentFlag =
  | 'unfenced'
  | 'unfencing'
  | 'fenced'
  | 'as-found'
  | 'disk-full'
  | 'hung'
  | 'replayed'
  | 'unfit'
  | `detached-${number}`;

/** Flags are published in `application_name`, which needs no disk and disappears with the agent. */
export function agentName(flags: readonly AgentFlag[]): string {
  return [AGENT_NAME, ...flags].join(' ');
}

export function hasAgentFlag({ agent }: Facts, word: AgentFlag): boolean {
  return agent?.split(' ').includes(word) === true;
}

/** The epoch of the failover for which the agent has detached its server; null if there is none. */
export function detachedInEpoch({ agent }: Facts): number | null {
  const epoch = / detached-(\d+)/.exec(agent ?? '')?.[1];
  return epoch === undefined ? null : Number(epoch);
}

/**
 * An invalid address in `primary_conninfo` prevents a standby from connecting, even after a restart. The setting still
 * names its master, so the monitors continue to see a replica.
 */
export const DETACHED = 'hostaddr=detached-for-a-failover';

export function isDetached({ conninfo }: Pick<Facts, 'conninfo'>): boolean {
  return conninfo.endsWith(DETACHED);
}

const text = z.nullable(z.string());
const number = z.nullable(z.number());

const slotSchema = z.object({
  name: z.string(),
  type: z.string(),
  active: z.boolean(),
  restart: text,
  status: text,
  has_xmin: z.boolean(),
  /** The address of the slot's consumer, if that is a standby. */
  standby: text,
  /** A logical slot that standbys may synchronize, and one that was so created. Both are false before version 17. */
  is_failover: z.boolean(),
  is_synced: z.boolean(),
});

export type Slot = z.output<typeof slotSchema>;

const factsSchema = z.object({
  version: z.number(),
  started: z.string(),
  is_standby: z.boolean(),
  conninfo: z.string(),
  sync_names: z.string(),
  received: text,
  replayed: text,
  replay_age: number,
  startup_wait: text,
  /** Whether a process of a primary is writing WAL, or waiting for another that does. */
  is_awaiting_wal: z.boolean(),
  /** The name of the recovery target in effect on a standby. */
  recovery_target: text,
  has_apply_delay: z.boolean(),
  /** The process of a WAL receiver that has outlasted its own timeout without a message, and so must be stuck. */
  hung_receiver: number,
  agent: text,
  sender: z.nullable(z.object({ host: z.string(), port: z.number() })),
  wal_end: z.nullable(z.object({ timeline: z.number(), lsn: z.string() })),
  standbys: z.array(z.object({ name: z.string(), state: z.string(), sync_state: z.string(), reply_time: text })),
  slots: z.array(slotSchema),
  archive_mode: z.string(),
  segment_bytes: z.number(),
});

export type Facts = z.output<typeof factsSchema>;

/**
 * A condition on `pg_stat_wal_receiver`. The status is `streaming` also for the moment before the master refuses the
 * request, so the receiver must have had a message, or have lasted. Until the first message, both times are its start.
 */
export const IS_RECEIVING = `status = 'streaming' and sender_host is not null
  and (last_msg_send_time <> last_msg_receipt_time or last_msg_receipt_time < clock_timestamp() - interval '0.5 s')`;

/** Only a local superuser session counts as the agent. Monitors appear as WAL senders that never start streaming. */
const FACTS_QUERY = `select json_build_object(
  'version', current_setting('server_version_num')::int,
  'started', extract(epoch from pg_postmaster_start_time())::text,
  'is_standby', pg_is_in_recovery(),
  'conninfo', coalesce(current_setting('primary_conninfo', true), ''),
  'sync_names', current_setting('synchronous_standby_names'),
  'received', pg_last_wal_receive_lsn(),
  'replayed', pg_last_wal_replay_lsn(),
  'replay_age', extract(epoch from now() - pg_last_xact_replay_timestamp()),
  'startup_wait', (select min(wait_event) from pg_stat_get_activity(null) where backend_type = 'startup'),
  'is_awaiting_wal', not pg_is_in_recovery() and exists (select from pg_stat_get_activity(null)
                       where wait_event ~* '^wal(write|sync|insert|bufmapping|initwrite|initsync)$'),
  'recovery_target', case when pg_is_in_recovery() then ${RECOVERY_TARGET_IN_FORCE} end,
  'has_apply_delay', pg_is_in_recovery() and coalesce(current_setting('recovery_min_apply_delay', true), '0') <> '0',
  'hung_receiver', (select pid from pg_stat_wal_receiver where status = 'streaming' and last_msg_receipt_time <
                      now() - 1.5 * nullif(current_setting('wal_receiver_timeout'), '0')::interval),
  'agent', (select min(application_name) from pg_stat_get_activity(null) a join pg_roles r on r.oid = a.usesysid
            where application_name like '${AGENT_NAME} %' and client_port = -1 and rolsuper),
  'sender', (select json_build_object('host', sender_host, 'port', sender_port) from pg_stat_wal_receiver
             where ${IS_RECEIVING}),
  'wal_end', case when pg_is_in_recovery()
    then (select json_build_object('timeline', received_tli, 'lsn', greatest(flushed_lsn, pg_last_wal_replay_lsn()))
          from pg_stat_wal_receiver where status = 'streaming' and flushed_lsn is not null)
    else json_build_object('timeline', ('x' || left(pg_walfile_name(pg_current_wal_flush_lsn()), 8))::bit(32)::int,
                           'lsn', pg_current_wal_flush_lsn()) end,
  'standbys', (select coalesce(json_agg(json_build_object('name', application_name, 'state', state,
                 'sync_state', sync_state, 'reply_time', reply_time) order by application_name), '[]')
               from pg_stat_replication where state in ('catchup', 'streaming')),
  'slots', (select coalesce(json_agg(json_build_object('name', slot_name, 'type', slot_type, 'active', active,
              'restart', restart_lsn, 'status', j ->> 'wal_status', 'has_xmin', xmin is not null,
              'standby', (select client_addr from pg_stat_get_wal_senders() w, pg_stat_get_activity(w.pid)
                          where w.pid = active_pid and replay_lsn is not null),
              'is_failover', j @> '{"failover": true}', 'is_synced', j @> '{"synced": true}') order by slot_name), '[]')
            from pg_replication_slots s, to_jsonb(s) j where not temporary),
  'archive_mode', current_setting('archive_mode'),
  'segment_bytes', pg_size_bytes(current_setting('wal_segment_size')))`;

export interface Reader {
  facts(): Promise<Facts>;
  /** Requires a replication connection. On a standby, the offset includes WAL that is not replayed yet. */
  location(): Promise<WalLocation>;
}

/** Prepares the query at its first use, because planning it costs the server more than running it. */
export function readerOf(session: Session): Reader {
  let prepared: Promise<unknown> | null = null;
  let known: WalLocation['ancestry'] = ancestryOf(1, '');
  return {
    facts: async () => {
      await (prepared ??= session.query(`prepare quorate_facts as ${FACTS_QUERY}`));
      return session.json('execute quorate_facts', factsSchema);
    },
    location: async () => {
      const [row] = await session.query('IDENTIFY_SYSTEM');
      const [timeline, offset] = [Number(row?.['timeline']), offsetOf(row?.['xlogpos'] ?? '')];
      if (!(timeline >= 1 && Number.isSafeInteger(offset))) throw new Error('it did not report a valid WAL position');
      if (timeline !== known[0].number) known = ancestryOf(timeline, await historyOf(session, timeline));
      return { systemId: String(row?.['systemid']).slice(0, 20), ancestry: known, offset };
    },
  };
}

/**
 * Saves a round trip if the timeline is unchanged since an earlier location from the same session. Null if the facts do
 * not confirm that: SQL does not expose the timeline of a standby that is not streaming.
 */
export function locationSince(earlier: WalLocation | null, { wal_end: end }: Facts): WalLocation | null {
  return earlier !== null && end?.timeline === earlier.ancestry[0].number
    ? { ...earlier, offset: offsetOf(end.lsn) }
    : null;
}

/** The contents of a timeline history file. */
export async function historyOf(session: Session, timeline: number): Promise<string> {
  return (await session.query(`TIMELINE_HISTORY ${timeline}`))[0]?.['content'] ?? '';
}

/** The name of the oldest segment in `pg_wal`, without the eight digits of its timeline. */
export async function oldestWalOf(session: Session): Promise<string> {
  const query = `select min(substr(name, 9) collate "C") from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'`;
  return firstValue(await session.query(query)) ?? '';
}

/** The upstream in `primary_conninfo`; null on a primary, or if there is none. */
export function followedBy({ is_standby, conninfo }: Pick<Facts, 'is_standby' | 'conninfo'>): ServerId | null {
  if (!is_standby || conninfo === '') return null;
  const valueOf = (key: string) => new RegExp(`(?:^|\\s)${key}\\s*=\\s*'?([^\\s']+)`).exec(conninfo)?.[1];
  const id = joinAddress(valueOf('host') ?? '', valueOf('port') ?? 5432);
  return serverId(readAddress(id) === null ? 'unknown:5432' : id);
}

/** Whether a standby is receiving WAL from its configured upstream. */
export function isStreaming(facts: Facts): boolean {
  return facts.sender !== null && senderOf(facts) === followedBy(facts);
}

/** The `host:port` from which a standby is currently receiving WAL, if any. */
export function senderOf({ sender }: Facts): string | null {
  return sender === null ? null : joinAddress(sender.host, sender.port);
}

/** Whether a standby has replayed the WAL that it found at startup. Until then it under-reports its position. */
export function hasReplayedLocalWal(facts: Facts): boolean {
  const isWaiting = facts.startup_wait === 'RecoveryRetrieveRetryInterval' || hasAgentFlag(facts, 'replayed');
  return !facts.is_standby || facts.received !== null || isWaiting;
}

/** Whether a standby has WAL left to replay, other than an incomplete last record. */
export function isReplaying({ received, replayed, startup_wait }: Facts): boolean {
  if (received === null || replayed === null || offsetOf(replayed) >= offsetOf(received)) return false;
  return startup_wait !== 'RecoveryWalStream' && startup_wait !== 'RecoveryRetrieveRetryInterval';
}

/** With a larger backlog, promotion could outlast the lease, so it is postponed. */
const MAX_BACKLOG_BYTES = 32 * 1024 * 1024;

/** Whether a standby has too much WAL to replay for an immediate promotion, or is holding WAL back. */
export function hasBacklog(facts: Facts): boolean {
  const { received, replayed, startup_wait: wait } = facts;
  if (wait === 'RecoveryRetrieveRetryInterval') return false;
  const maxBytes = isPaused(facts) || wait === 'RecoveryApplyDelay' ? 0 : MAX_BACKLOG_BYTES;
  return offsetOf(received ?? '0/0') - offsetOf(replayed ?? '0/0') > maxBytes;
}

/** Whether the replay is paused: by an operator, at a recovery target, or because the master has higher limits. */
export function isPaused({ startup_wait }: Facts): boolean {
  return startup_wait === 'RecoveryPause';
}

/** The number in a `synchronous_standby_names` of the form `ANY n (...)`; 0 for any other value. */
export function awaitedStandbys(syncNames: string): number {
  return Number(/^ANY (\d+) /.exec(syncNames)?.[1] ?? 0);
}
