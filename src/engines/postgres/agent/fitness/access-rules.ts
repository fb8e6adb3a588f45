// Reads the rules of pg_hba.conf and pg_ident.conf, and compares two servers by the clients that they admit.

import { BlockList, isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { FENCE_TEST_USER, sharedRulesIn } from '../../host/hba.js';
import { firstValue, listOf, literal, type Session } from '../../sql/session.js';

export const ruleSchema = z.object({
  type: z.string(),
  databases: z.array(z.string()),
  users: z.array(z.string()),
  /** An IP address with `bits`, or a host name or keyword without. Empty for a Unix socket. */
  address: z.string(),
  bits: z.nullable(z.number()),
  method: z.string(),
  /** A digest, because options may contain passwords. */
  options: z.string(),
  map: z.nullable(z.string()),
  /** Whether every agent writes it, so that it needs no comparison. */
  isManaged: z.optional(z.boolean()),
});
export type Rule = z.output<typeof ruleSchema>;

const RULES = `select coalesce(json_agg(json_build_object('type', type, 'databases', database, 'users', user_name,
    'address', coalesce(address, ''), 'method', auth_method,
    'bits', (select min(n) from generate_series(0, case family(netmask::inet) when 4 then 32 else 128 end) n
             where host(netmask(set_masklen(netmask::inet, n))) = host(netmask::inet)),
    'options', encode(sha256(convert_to(coalesce(options::text, ''), 'UTF8')), 'hex'),
    'map', (select min(substr(each, 5)) from unnest(options) each where each like 'map=%')) order by ordinality), '[]')
  from pg_hba_file_rules() with ordinality where type is not null and error is null`;

/** Those after the fence, in order. */
export async function readRules(session: Session): Promise<readonly Rule[]> {
  const all = await session.json(RULES, z.array(ruleSchema));
  const shared = sharedRulesIn(firstValue(await session.query('show hba_file')) ?? '');
  const rules = all.slice(1 + all.findLastIndex(({ users }) => users.includes(FENCE_TEST_USER)));
  // The first admits the owner.
  return rules.map((rule, index) => ({ ...rule, isManaged: index <= shared.length }));
}

/** The lines of pg_ident.conf that these rules use. */
export async function readMappings(
  session: Session,
  rules: readonly Rule[],
  version: number,
): Promise<readonly string[]> {
  const maps = rules.flatMap(({ map }) => map ?? []);
  if (maps.length === 0) return [];
  const lines =
    version >= 150_000
      ? await listOf(session, "select concat_ws(' ', map_name, sys_name, pg_username) from pg_ident_file_mappings")
      : readOrEmpty(firstValue(await session.query('show ident_file')) ?? '')
          .split('\n')
          .map((line) => line.replace(/#.*|"/g, '').trim().replace(/\s+/g, ' '));
  return lines.filter((line) => maps.some((map) => line.startsWith(`${map} `)));
}

/** What the rules mean depends on the roles, which a standby shares with its master. */
export interface Roles {
  readonly hasMd5Passwords: boolean;
  /** The roles that can log in, by each `+group` of the rules. */
  readonly members: ReadonlyMap<string, ReadonlySet<string>>;
}

/** A superuser is a member only of the groups that it has been granted. */
const MEMBERS = `with recursive granted (root, member) as (
    select '+' || rolname, oid from pg_roles where '+' || rolname = any (array(select json_array_elements_text($1)))
    union select root, m.member from granted g join pg_auth_members m on m.roleid = g.member)
  select coalesce(json_object_agg(root, names), '{}') from (select root, json_agg(rolname) as names
    from granted join pg_roles on oid = member where rolcanlogin group by root) as each`;

export async function readRoles(session: Session, rules: readonly Rule[]): Promise<Roles> {
  const groups = rules.flatMap(({ users }) => users.filter((user) => user.startsWith('+')));
  const query = MEMBERS.replace('$1', () => literal(JSON.stringify(groups)));
  const members = groups.length === 0 ? {} : await session.json(query, z.record(z.string(), z.array(z.string())));
  return {
    hasMd5Passwords: (await session.query("select from pg_authid where rolpassword like 'md5%' limit 1")).length > 0,
    members: new Map(Object.entries(members).map(([group, names]) => [group, new Set(names)])),
  };
}

/**
 * The master's rules whose clients the standby would reject, or ask for other credentials. It may admit more. Rules for
 * physical replication name the other hosts, and so differ by nature.
 */
export function rulesNotHonored(master: readonly Rule[], own: readonly Rule[], roles: Roles): readonly string[] {
  const isHonored = (rule: Rule, earlier: readonly Rule[]): boolean => {
    if (earlier.some((each) => covers(each, rule, roles))) return true;
    for (const local of own.filter((each) => mayOverlap(each, rule, roles))) {
      const isAccepted = accepts(local, rule, roles.hasMd5Passwords);
      if (covers(local, rule, roles)) return isAccepted;
      if (!isAccepted && !local.isManaged && !earlier.some((each) => isSame(each, local))) return false;
    }
    return false;
  };
  return master.flatMap((rule, index) =>
    rule.isManaged === true ||
    rule.method === 'reject' ||
    partsOf(rule).every((part) => isHonored(part, master.slice(0, index)))
      ? []
      : textOf(rule),
  );
}

/** One rule for each database, user and kind of connection, because the standby may admit them by separate rules. */
function partsOf(rule: Rule): readonly Rule[] {
  const types = rule.type === 'host' ? ['hostssl', 'hostnossl'] : [rule.type];
  return rule.databases
    .filter((database) => database !== 'replication')
    .flatMap((database) =>
      rule.users.flatMap((user) => types.map((type) => ({ ...rule, type, databases: [database], users: [user] }))),
    );
}

function covers(wide: Rule, narrow: Rule, roles: Roles): boolean {
  return (
    hasType(wide, narrow) &&
    narrow.databases.every((name) => hasName(wide.databases, name)) &&
    narrow.users.every((name) => hasUser(wide.users, name, roles)) &&
    hasAddresses(wide, narrow)
  );
}

/** A keyword or a regular expression that depends on the client. */
const OPEN_NAME = /^(?:same(?:user|role|group)$|\/)/;

/** What cannot be decided without the client, such as a host name, is assumed to overlap. */
function mayOverlap(one: Rule, other: Rule, roles: Roles): boolean {
  const reaches = (wide: Rule, narrow: Rule) => {
    const users = narrow.users.flatMap((name) => [name, ...(roles.members.get(name) ?? [])]);
    return {
      database: narrow.databases.some(
        (name) =>
          name !== 'replication' && (hasName(wide.databases, name) || (OPEN_NAME.test(name) && !isPhysical(wide))),
      ),
      user: users.some((name) => hasUser(wide.users, name, roles) || name.startsWith('/')),
      address: hasAddresses(wide, narrow) || (wide.bits === null && wide.address !== 'samehost'),
    };
  };
  const [a, b] = [reaches(one, other), reaches(other, one)];
  return (
    (hasType(one, other) || hasType(other, one)) &&
    (a.database || b.database) &&
    (a.user || b.user) &&
    (a.address || b.address)
  );
}

function isPhysical({ databases }: Rule): boolean {
  return databases.every((name) => name === 'replication');
}

function hasUser(users: readonly string[], name: string, { members }: Roles): boolean {
  return hasName(users, name) || users.some((group) => members.get(group)?.has(name) === true);
}

function hasType(wide: Rule, narrow: Rule): boolean {
  return wide.type === narrow.type || (wide.type === 'host' && narrow.type !== 'local');
}

function hasName(names: readonly string[], name: string): boolean {
  return names.includes('all') || names.includes(name);
}

function hasAddresses(wide: Rule, narrow: Rule): boolean {
  if (wide.bits === null || narrow.bits === null) return wide.address === 'all' || wide.address === narrow.address;
  if (isIP(wide.address) !== isIP(narrow.address) || wide.bits > narrow.bits) return false;
  const [network, family] = [new BlockList(), isIP(wide.address) === 4 ? 'ipv4' : 'ipv6'] as const;
  network.addSubnet(wide.address, wide.bits, family);
  return network.check(narrow.address, family);
}

const PASSWORD_METHODS = ['md5', 'scram-sha-256', 'password'];

/** Whether the credentials that satisfy the master's rule satisfy the local one. */
function accepts(local: Rule, master: Rule, hasMd5: boolean): boolean {
  if (local.options !== master.options) return local.method === 'trust' && local.type !== 'hostssl';
  if (local.method === master.method || local.method === 'trust') return true;
  const arePasswords = PASSWORD_METHODS.includes(local.method) && PASSWORD_METHODS.includes(master.method);
  return arePasswords && !(hasMd5 && local.method === 'scram-sha-256');
}

function isSame(one: Rule, other: Rule): boolean {
  return isDeepStrictEqual({ ...one, isManaged: false }, { ...other, isManaged: false });
}

function textOf({ type, databases, users, address, bits, method }: Rule): string {
  const network = bits === null ? address : `${address}/${bits}`;
  return `"${[type, databases.join(), users.join(), network, method].filter(Boolean).join(' ')}"`;
}
