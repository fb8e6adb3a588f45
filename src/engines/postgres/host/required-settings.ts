// The PostgreSQL settings that Quorate requires, and the changes needed to reach them.

import * as z from 'zod/mini';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { listenerOf } from '../../../platform/endpoint/resolver.js';
import { NO_RECOVERY_TARGET } from '../sql/facts.js';
import type { Session } from '../sql/session.js';
import { SLOT_PREFIX, SLOT_WAL_FACTOR, type Site } from './site.js';
import { isBeingRestored } from './data-directory.js';

export interface Change {
  readonly name: string;
  readonly value: string;
  readonly needsRestart: boolean;
  readonly why: string;
  /** Remove the line from postgresql.auto.conf, where an empty recovery target would break a later restore. */
  readonly isReset?: boolean;
}

const schema = z.object({
  has_other_slots: z.boolean(),
  settings: z.record(z.string(), z.object({ value: z.string(), context: z.string(), source: z.string() })),
});

const QUERY = `select json_build_object(
  'has_other_slots', exists (select from pg_replication_slots where not temporary and not starts_with(slot_name, '${SLOT_PREFIX}')),
  'settings', (select json_object_agg(name, json_build_object('value', setting, 'context', context, 'source', source))
               from pg_settings where name ~ '^(wal_|max_|hot_standby$|listen_addresses|data_checksums|full_page|restart_after)'))`;

/** A group that is set up on one host must not need another restart when the next two join. */
const MIN_HOSTS = 3;

/** Values that are already sufficient for a group of `hosts` hosts are left alone. */
export async function missingSettings(site: Site, session: Session, hosts: number): Promise<readonly Change[]> {
  const { settings, has_other_slots: hasOtherSlots } = await session.json(QUERY, schema);
  const now = (name: string): string => settings[name]?.value ?? '';
  return rulesOf({ site, hosts: Math.max(hosts, MIN_HOSTS), hasOtherSlots, now })
    .filter(([name, isMissing]) => isMissing && settings[name]?.source !== 'command line')
    .filter(([name]) => site.settings.parameters?.[name] === undefined)
    .map(([name, , value, why]) => ({
      name,
      value: String(value),
      why,
      needsRestart: settings[name]?.context === 'postmaster',
    }));
}

interface Situation {
  readonly site: Site;
  readonly hosts: number;
  readonly hasOtherSlots: boolean;
  readonly now: (name: string) => string;
}

type Rule = readonly [name: string, isMissing: boolean, value: string | number, why: string];

function rulesOf({ site, hosts, hasOtherSlots, now }: Situation): readonly Rule[] {
  const atLeast = (name: string, min: number, why: string): Rule => [name, Number(now(name)) < min, min, why];
  const atMost = (name: string, max: number, why: string): Rule => [
    name,
    !(Number(now(name)) > 0 && Number(now(name)) <= max),
    max,
    why,
  ];
  const exactly = (name: string, value: string, why: string): Rule => [name, now(name) !== value, value, why];
  const walMegabytes = Number(now('max_wal_size'));
  const hasHints = now('wal_log_hints') === 'on' || now('data_checksums') === 'on';
  const isUnbounded = now('max_slot_wal_keep_size') === '-1' && !hasOtherSlots;
  return [
    [
      'listen_addresses',
      !listensOnRequiredAddresses(site, now('listen_addresses')),
      '*',
      'the other hosts must reach it',
    ],
    ['wal_level', now('wal_level') === 'minimal', 'replica', 'standbys need it'],
    exactly('hot_standby', 'on', 'standbys must accept probes'),
    ['wal_log_hints', !hasHints, 'on', 'without it an old master cannot be rewound, only cloned'],
    exactly('full_page_writes', 'on', 'without it an old master cannot be rewound, only cloned'),
    atLeast('max_wal_senders', 5 * hosts, 'standbys, clones and monitors each use one'),
    atLeast('max_replication_slots', 2 * hosts, 'each other server has a slot'),
    atLeast('wal_keep_size', walMegabytes, 'a rewind reads the WAL since the last common checkpoint'),
    [
      'max_slot_wal_keep_size',
      isUnbounded,
      SLOT_WAL_FACTOR * walMegabytes,
      'a standby that is down must not fill the disk',
    ],
    exactly('restart_after_crash', 'off', 'a standby takes over faster than the server recovers'),
    atMost('wal_receiver_status_interval', 1, 'the master must detect a lost standby'),
    atMost('wal_receiver_timeout', 10_000, 'a standby must detect a lost master'),
    atMost('wal_retrieve_retry_interval', 1000, 'a standby must find a new master quickly'),
  ];
}

const targetsSchema = z.object({
  is_standby: z.boolean(),
  in_force: z.record(z.string(), z.string()),
  in_files: z.record(z.string(), z.string()),
  in_own_files: z.array(z.string()),
});

/** The last entry for a setting wins. */
const TARGETS_QUERY = `select json_build_object('is_standby', pg_is_in_recovery(),
  'in_force', (select json_object_agg(name, current_setting(name)) from unnest('{${Object.keys(NO_RECOVERY_TARGET).join()}}'::text[]) as name),
  'in_files', (select coalesce(json_object_agg(lower(name), setting order by seqno), '{}') from pg_file_settings where name ~* '^recovery_target'),
  'in_own_files', (select coalesce(json_agg(lower(name)), '[]') from pg_file_settings where name ~* '^recovery_target' and sourcefile !~ 'postgresql.auto.conf$'))`;

/** Clears the recovery targets left by a restore. A primary needs no restart: it ignores them until its next start. */
export async function leftoverRecoveryTargets(site: Site, session: Session): Promise<readonly Change[]> {
  const {
    is_standby: isStandby,
    in_force: inForce,
    in_files: inFiles,
    in_own_files: inOwnFiles,
  } = await session.json(TARGETS_QUERY, targetsSchema);
  if (isStandby && isBeingRestored(site)) return [];
  return Object.entries(NO_RECOVERY_TARGET).flatMap(([name, value]) => {
    const needsRestart = isStandby && inForce[name] !== value;
    const why = 'a standby must replay all that it receives';
    const isReset = !inOwnFiles.includes(name);
    return needsRestart || (inFiles[name] ?? value) !== value ? { name, value, needsRestart, why, isReset } : [];
  });
}

/** A virtual address is not yet assigned when the server starts, so it requires a wildcard. */
export function listensOnRequiredAddresses(
  { server, virtualAddresses, readerAddresses, login }: Site,
  listenAddresses: string,
): boolean {
  const listed = listenAddresses.split(',').map((each) => each.trim());
  const hasAll = (host: string): boolean =>
    listed.includes('*') || listed.includes(host.includes(':') ? '::' : '0.0.0.0');
  const { host } = splitAddress(listenerOf(server, login.resolver?.self));
  return (hasAll(host) || listed.includes(host)) && [...virtualAddresses, ...readerAddresses].every(hasAll);
}
