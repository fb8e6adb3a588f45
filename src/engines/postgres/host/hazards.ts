// Finds problems that endanger a server even without a failover, and that only the operator can fix. They appear as
// notes and in `ts check config`.

import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { addressesOf } from '../../../platform/endpoint/resolver.js';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import type { Advice } from '../../contract/engine.js';
import { listOf, literal, type Session } from '../sql/session.js';
import { SLOT_PREFIX, archiveGapFile, type Site } from './site.js';

export interface Hazard extends Advice {
  /** Replaces `ok` in the table. */
  readonly word?: string;
}

export async function hazardsOf(site: Site, session: Session): Promise<readonly Hazard[]> {
  const slots = await listOf(session, `${FOREIGN_SLOTS} and ${RETAINED_BYTES} > ${MAX_WAL_BYTES} order by 1`);
  const isUndercut = site.login.tls === null && (await listOf(session, tlsOnlyQuery(site))).length > 0;
  const isArchiverStuck = (await listOf(session, STUCK_ARCHIVER)).length > 0;
  return [
    ...(isArchiverStuck ? [ARCHIVING_FAILS] : []),
    ...archiveGaps(site),
    ...slots.map(retainsWal),
    ...(isUndercut ? [undercutsTls(site)] : []),
  ];
}

/**
 * Returns a row if a waiting file has failed, unless a former master may have archived it, or if none has been archived
 * for a minute. PostgreSQL counts no failure for a command that is empty, missing or hung.
 */
const STUCK_ARCHIVER = `with markers as (select * from pg_ls_archive_statusdir())
  select from markers, pg_stat_archiver
  where (current_setting('archive_mode') = 'always' or current_setting('archive_mode') = 'on' and not pg_is_in_recovery())
    and name like '%.ready' and (greatest(modification, last_archived_time) < now() - interval '1 minute'
      or name = last_failed_wal || '.ready' and last_failed_wal || '.inherited' not in (select name from markers))
  limit 1`;

const ARCHIVING_FAILS: Hazard = {
  word: 'archiving fails',
  problem: 'cannot archive its WAL, so its disk fills up and a restore would lack the latest commits',
  hint: 'see its log for the errors of archive_command. After the fix, it retries within a minute',
};

function archiveGaps(site: Site): readonly Hazard[] {
  const segment = readOrEmpty(archiveGapFile(site));
  const problem = `could not archive the former master's WAL file ${segment}, so older backups may not restore past it`;
  return segment === ''
    ? []
    : [{ problem, hint: `take a new backup, then run on that host: rm ${archiveGapFile(site)}` }];
}

/** SQL for the names of the slots that belong to other programs. */
const FOREIGN_SLOTS = `select slot_name from pg_replication_slots where not temporary and not starts_with(slot_name, '${SLOT_PREFIX}')`;

/** SQL for the WAL that a `pg_replication_slots` row retains. */
const RETAINED_BYTES =
  '(case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end - restart_lsn)';

/** SQL for the WAL that the server retains regardless of slots. */
const MAX_WAL_BYTES = "pg_size_bytes(current_setting('max_wal_size'))";

function retainsWal(slot: string): Advice {
  return {
    problem: `retains more WAL than max_wal_size for the replication slot ${slot}, which belongs to another program, and may fill its disk`,
    hint: `start the slot's consumer, or run on the master, and on any server that still has it 10 s later: select pg_drop_replication_slot('${slot}')`,
  };
}

function undercutsTls({ login }: Site): Advice {
  return {
    problem: `requires TLS in pg_hba.conf, but Quorate's lines there let ${login.user}, who can read all data, log in without it`,
    hint: 'set groups[].tls in quorate.yaml on all hosts, and restart the monitors and the agents',
  };
}

/** Returns a row if the operator's rules require TLS for clients at this member's address. */
function tlsOnlyQuery({ server, login }: Site): string {
  const [address = '0.0.0.0'] = addressesOf(splitAddress(server).host, login.resolver);
  const [member, user] = [`${literal(address)}::inet`, literal(login.user)];
  return `with rules as (select * from pg_hba_file_rules() with ordinality
      where not (user_name = array[${user}] and database = '{postgres,replication}'))
    select where current_setting('ssl')::bool and coalesce(
      (select auth_method = 'reject' from rules
       where (type in ('host', 'hostnossl') and auth_method <> 'reject' or type = 'hostnossl' and user_name && array['all', ${user}])
         and case when netmask is null then address in ('all', 'samenet', 'samehost')
                  when family(address::inet) = family(${member})
                  then host(address::inet & netmask::inet) = host(${member} & netmask::inet) end
       order by ordinality limit 1),
      exists (select from rules where type = 'hostssl' and auth_method <> 'reject'))`;
}
