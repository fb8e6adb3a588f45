// Finds configuration that would cause problems during or after a failover, for `ts check config`.

import { X509Certificate } from 'node:crypto';
import { resolve } from 'node:path';
import type { ServerId } from '../../../../sentinel/index.js';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import type { Advice } from '../../contract/engine.js';
import { listInDatabases, unloggedTables } from '../host/databases.js';
import { hazardsOf } from '../host/hazards.js';
import { queryServer } from '../host/connect.js';
import type { Site } from '../host/site.js';
import { firstValue, listOf, literal, type Session } from '../sql/session.js';
import { differences, namesText, readSettings } from '../sql/differences.js';

/** `peers` are the other reachable servers with the same system identifier. */
export async function risksOf(site: Site, session: Session, peers: readonly ServerId[]): Promise<readonly Advice[]> {
  const found = [...(await hazardsOf(site, session)), ...(await ofUnlogged(site, session))];
  for (const [query, problem, hint] of [
    ...RISKS,
    site.settings.acknowledgements > 0 ? UNCONFIRMED_COMMITS : OWN_STANDBY_NAMES,
  ]) {
    const names = await listOf(session, query);
    if (names.length > 0) found.push({ problem: `${problem}: ${names.join(', ')}`, hint });
  }
  found.push(...(await otherSettings(site, peers)));
  const [peer] = peers;
  const ofPeer = peer === undefined ? [] : await missingRules(site, session, peer);
  return [...found, ...(await missingExtensions(site, session)), ...ofPeer, ...(await ofCertificate(site, session))];
}

type Risk = readonly [query: string, problem: string, hint: string];

const NO_WAITING = 'local|off|false|no|0';

const RISKS: readonly Risk[] = [
  [
    `select slot_name from pg_replication_slots s where slot_type = 'logical' and not to_jsonb(s) @> '{"failover": true}'`,
    'has logical slots that a failover would lose',
    'their consumers would miss changes. On PostgreSQL 17 or later, create them with the failover option',
  ],
  [
    // Report the location only: the command may contain a password.
    "select coalesce(sourcefile || ', line ' || sourceline, source) from pg_settings where name = 'restore_command' and setting <> ''",
    'has a restore_command, which runs about ten times per server during a failover or switchover, while clients wait; it is set in',
    'remove it unless it is fast: replication slots retain WAL for the standbys',
  ],
  [
    "select spcname from pg_tablespace where pg_tablespace_location(oid) <> ''",
    'has tablespaces, for which a clone needs empty directories at the same paths',
    'create the directories on each host; if a rewind fails, empty them manually',
  ],
  [
    "select 'line ' || line_number || ' (' || error || ')' from pg_hba_file_rules where type is null",
    'cannot be fenced without being killed, because pg_hba.conf has errors',
    'fix them',
  ],
];

/** With `acknowledgements`, the agent replaces such names. */
const OWN_STANDBY_NAMES: Risk = [
  `select setting from pg_settings where name = 'synchronous_standby_names' and setting <> '' and setting !~ '^ANY \\d+ \\(".+:\\d+"\\)$'`,
  'waits for standby names that Quorate does not assign',
  'remove synchronous_standby_names, and set postgres.acknowledgements',
];

/** Our session overrides `synchronous_commit`, so this reads the files and the per-role and per-database settings. */
const UNCONFIRMED_COMMITS: Risk = [
  `select sourcefile from pg_file_settings where name = 'synchronous_commit' and applied and setting ~* '^(${NO_WAITING})$'
   union select concat_ws(' in ', 'role ' || nullif(setrole, 0)::regrole, 'database ' || datname)
   from pg_db_role_setting left join pg_database d on d.oid = setdatabase, unnest(setconfig) as each
   where each ~* '^synchronous_commit=(${NO_WAITING})$'`,
  'acknowledges commits that no standby has, because synchronous_commit is local or off for',
  'set it to on there; otherwise postgres.acknowledgements does not protect these commits',
];

async function ofUnlogged(site: Site, session: Session): Promise<readonly Advice[]> {
  const tables = await unloggedTables(site, session);
  const problem = `has unlogged tables, which every failover, switchover and restart empties: ${namesText(tables)}`;
  return tables.length === 0 ? [] : [{ problem, hint: 'if you need their rows, run ALTER TABLE ... SET LOGGED' }];
}

async function otherSettings(site: Site, peers: readonly ServerId[]): Promise<readonly Advice[]> {
  // Use the same role on both sides, because settings can be overridden per role.
  const read = (server: ServerId) => queryServer(site, server, readSettings).catch(() => []);
  const [local = [], ...others] = peers.length === 0 ? [] : await Promise.all([site.server, ...peers].map(read));
  const hint = 'settings are not replicated: use the same values on all servers, so that a new master behaves the same';
  return others.flatMap((other, index) => {
    const names = differences(local, other);
    return names.length === 0
      ? []
      : { problem: `has different values than ${peers[index]} for: ${namesText(names)}`, hint };
  });
}

/** The catalog is replicated, but extension files are not. */
async function missingExtensions(site: Site, session: Session): Promise<readonly Advice[]> {
  const query = 'select extname from pg_extension except select name from pg_available_extensions';
  const missing = await listInDatabases(site, session, query);
  return missing.length === 0
    ? []
    : [
        {
          problem: `is missing the files of installed extensions: ${missing.join(', ')}`,
          hint: 'install their packages on this host',
        },
      ];
}

/** A clone does not copy a `pg_hba.conf` that is outside the data directory. */
async function missingRules(site: Site, session: Session, peer: ServerId): Promise<readonly Advice[]> {
  const query = `select concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','), address, netmask, auth_method)
    from pg_hba_file_rules() where auth_method <> 'reject' and user_name <> array[${literal(site.login.user)}] and user_name <> array[${literal(site.owner)}]`;
  const local = await listOf(session, query);
  const missing = (await queryServer(site, peer, (other) => listOf(other, query))).filter(
    (rule) => !local.includes(rule),
  );
  return missing.length === 0
    ? []
    : [
        {
          problem: `would reject clients that ${peer} accepts: ${missing.join(' | ')}`,
          hint: 'add these rules to pg_hba.conf here',
        },
      ];
}

/** Skips Debian's snakeoil certificate, which covers no address and which clients do not verify. */
async function ofCertificate({ dataDir, virtualAddresses }: Site, session: Session): Promise<readonly Advice[]> {
  const file = firstValue(
    await session.query("select current_setting('ssl_cert_file') where current_setting('ssl')::bool"),
  );
  const pem = file === null || file.includes('snakeoil') ? '' : readOrEmpty(resolve(dataDir, file));
  if (pem === '') return [];
  const certificate = new X509Certificate(pem);
  const uncovered = virtualAddresses.filter(
    (address) =>
      certificate.checkIP(address) === undefined && !certificate.subject.split('\n').includes(`CN=${address}`),
  );
  return uncovered.map((address) => ({
    problem: `has a certificate that is not valid for the virtual address ${address}`,
    hint: `add it to ${file} on each host, unless clients connect by host name`,
  }));
}
