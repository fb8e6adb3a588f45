// Surveys the deployment around a running server, and refuses one that Quorate could not take over without harm.

import * as z from 'zod/mini';
import { refusal } from '../../contract/setup.js';
import { MIN_HOSTS } from '../host/required-settings.js';
import type { Session } from '../sql/session.js';
import { parseSyncNames } from '../sql/sync-names.js';
import { runningSupervisors } from './installations.js';
import { placeOf, type Local } from './local.js';

const schema = z.object({
  is_standby: z.boolean(),
  settings: z.object({
    archive_command: z.string(),
    hba_file: z.string(),
    listen_addresses: z.string(),
    max_replication_slots: z.string(),
    max_wal_senders: z.string(),
    recovery_min_apply_delay: z.string(),
    restore_command: z.string(),
    shared_preload_libraries: z.string(),
    synchronous_standby_names: z.string(),
  }),
  /** All that stream its WAL. The others than standbys are archivers, backups and logical subscribers. */
  receivers: z.array(
    z.object({ name: z.string(), address: z.string(), is_standby: z.boolean(), is_awaited: z.boolean() }),
  ),
  slots: z.array(z.object({ name: z.string(), is_active: z.boolean() })),
  /** The sessions of other supervisors, which may run on other hosts. */
  supervisors: z.array(z.string()),
});

export type Survey = z.output<typeof schema>;

const QUERY = `select json_build_object('is_standby', pg_is_in_recovery(),
  'settings', (select json_object_agg(name, setting) from pg_settings),
  'receivers', (select coalesce(json_agg(json_build_object('name', application_name,
      'address', coalesce(host(client_addr), 'this host'), 'is_awaited', sync_state <> 'async',
      'is_standby', replay_lsn is not null and datid is null) order by application_name), '[]')
    from pg_stat_replication join (select pid, datid from pg_stat_activity) a using (pid) where state in ('catchup', 'streaming')),
  'slots', (select coalesce(json_agg(json_build_object('name', slot_name, 'is_active', active) order by slot_name), '[]')
    from pg_replication_slots),
  'supervisors', (select coalesce(json_agg(distinct application_name || ' (a session from ' || coalesce(host(client_addr), 'this host') || ')'), '[]')
    from pg_stat_activity where backend_type = 'client backend' and application_name ~ '^(repmgrd?|Patroni( \\w+)?)$'))`;

/** Throws AppError E_SETUP for a server that has another supervisor, or is a node of Citus. */
export async function surveyOf(local: Local, session: Session): Promise<Survey> {
  const survey = await session.json(QUERY, schema);
  const [supervisor] = [...runningSupervisors(local.owner), ...survey.supervisors].filter(
    (each) => local.isLeavingPatroni !== true || !/^patroni/i.test(each),
  );
  if (supervisor !== undefined) {
    throw refusal(
      `${local.title} is supervised by ${supervisor}, and two supervisors could each promote a server`,
      /^patroni/i.test(supervisor)
        ? "To take over from it, run ts setup --from with its file on the leader's host, and then ts join on the others: docs/start/coming-from-patroni.md"
        : supervisor.startsWith('repmgr')
          ? // systemctl ignores --now for an init script, such as Debian's.
            'Run systemctl stop repmgrd && systemctl disable repmgrd on every host, and repeat the command. Replication continues without it.'
          : 'Run PostgreSQL without it on every host, and repeat the command.',
    );
  }
  if (/\bcitus\b/.test(survey.settings.shared_preload_libraries)) {
    throw refusal(
      `${await placeOf(session, 'shared_preload_libraries')}: ${local.title} loads Citus, whose other nodes would not follow a failover`,
      'Quorate does not support Citus. If no database uses it, remove it from that line and restart the server.',
    );
  }
  return survey;
}

/** What `ts setup` says about the standbys and slots that it has found. */
export function describeDeployment({ title }: Local, { receivers, slots }: Survey): readonly string[] {
  const namesOf = (isStandby: boolean): string =>
    receivers
      .flatMap(({ name, address, is_standby }) => (is_standby === isStandby ? `${name} at ${address}` : []))
      .join(', ');
  const idle = slots.flatMap(({ name, is_active }) => (is_active ? [] : name)).join(', ');
  return [
    namesOf(true) &&
      `Check: ${title} has the standbys ${namesOf(true)}. They keep their data and keep replicating. Run ts join on their hosts; each then exchanges its slot for one of Quorate's.`,
    namesOf(false) && `Check: ${title} also streams to ${namesOf(false)}, which must find the master after a failover.`,
    idle && `Check: nothing uses the slots ${idle} of ${title} now. They are kept, and retain WAL until you drop them.`,
  ].filter((check) => check !== '');
}

/** For a server that will run in the sandbox of the agent's unit from its next start. */
export function describeSandbox({ title }: Local, { settings }: Survey): readonly string[] {
  return (['archive_command', 'restore_command'] as const)
    .filter((name) => /\b(?:sudo|su)\s|(?:^|[\s'"=])\/(?:home|root)\//.test(settings[name]))
    .map(
      (name) =>
        `Check: from its next start, ${title} can neither gain privileges nor see home directories, which its ${name} seems to need. See docs/reference/postgres.md#the-servers-environment`,
    );
}

/** A primary with standbys is not restarted, so the limits that it runs with must last until they have joined. */
export async function requireCapacity({ title }: Local, session: Session, survey: Survey): Promise<void> {
  const hosts = Math.max(MIN_HOSTS, 1 + survey.receivers.filter(({ is_standby }) => is_standby).length);
  const needs = [
    // Each monitor has one, and the agents share another.
    ['max_wal_senders', survey.receivers.length + hosts + 1],
    ['max_replication_slots', survey.slots.length + hosts - 1],
  ] as const;
  for (const [name, min] of needs.filter(([each, least]) => Number(survey.settings[each]) < least)) {
    throw refusal(
      `${await placeOf(session, name)}: ${title} has ${name} = ${survey.settings[name]}, but needs ${min} while its standbys join`,
      'Raise it and restart, first on each standby and last on the primary. Then repeat the command.',
    );
  }
}

export interface Conversion {
  readonly groupKeys: Readonly<Record<string, unknown>>;
  readonly checks: readonly string[];
}

/** Turns a primary's `synchronous_standby_names` into `postgres.acknowledgements`. Throws AppError E_SETUP. */
export async function convertSyncNames(session: Session, { settings, receivers }: Survey): Promise<Conversion> {
  const value = settings.synchronous_standby_names;
  const { needed: count, names } = parseSyncNames(value);
  if (count === 0) return { groupKeys: {}, checks: [] };
  const place = await placeOf(session, 'synchronous_standby_names');
  const refuse = (problem: string, remedy: string) =>
    refusal(`${place}: synchronous_standby_names = '${value}' ${problem}`, remedy);
  const awaited = receivers.filter(({ is_awaited }) => is_awaited);
  const other = awaited.find(({ is_standby }) => !is_standby);
  if (place === 'command line')
    throw refuse('cannot be changed while the server runs', 'Move it to postgresql.conf, and restart the server.');
  if (other !== undefined) {
    throw refuse(
      `counts ${other.name}, which is not a standby that could join the group`,
      'List only standbys there, reload the server, and repeat the command.',
    );
  }
  if (awaited.length < count)
    throw refuse(
      awaited.length === 0 ? 'names no standby that is connected' : 'names too few standbys that are connected',
      'Start them, or change the setting and reload the server. Then repeat the command.',
    );
  const listed = names.join(', ');
  return {
    groupKeys: { 'postgres.acknowledgements': count },
    checks: [
      `Check: ${place}: synchronous_standby_names becomes postgres.acknowledgements: ${count}. Commits wait for ${count} of ${listed} until as many standbys have joined, and then for any ${count} of those that have joined, without priorities. To exclude one, use postgres.never_synchronous.`,
    ],
  };
}

/** A standby's own list would take effect at its promotion, when no standby has those names any more. */
export async function requireNoSyncNames({ title }: Local, session: Session, { settings }: Survey): Promise<void> {
  if (settings.synchronous_standby_names === '') return;
  throw refusal(
    `${await placeOf(session, 'synchronous_standby_names')}: ${title} sets synchronous_standby_names, but the group is asynchronous, so commits would hang after its promotion`,
    'Remove that line, reload the server, and repeat the command. For synchronous replication, run afterwards: ts config set postgres.acknowledgements 1',
  );
}

/** A new upstream would take effect only after the delay, and until then the standby would receive nothing. */
export async function requireNoDelay(
  { title, isLeavingPatroni }: Local,
  session: Session,
  { settings }: Survey,
): Promise<void> {
  if (settings.recovery_min_apply_delay === '0') return;
  // Patroni would overwrite an edit of the server's files.
  const [ending, leaving] =
    isLeavingPatroni === true
      ? [
          "remove it from recovery_conf in Patroni's file, reload Patroni",
          'stop and disable the paused Patroni of this host',
        ]
      : ['set recovery_min_apply_delay to 0, reload the server', 'leave this server outside the group'];
  throw refusal(
    `${await placeOf(session, 'recovery_min_apply_delay')}: ${title} is a delayed standby, which cannot be a server of a group`,
    `To end the delay, ${ending}, and repeat the command. To keep the delay, ${leaving}, and list all hosts in the server's primary_conninfo with target_session_attrs=read-write. This host can still join with --arbiter.`,
  );
}
