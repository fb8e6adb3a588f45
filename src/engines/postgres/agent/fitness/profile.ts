// What a host adds to the replicated data, and how a standby's host falls short of its master's.

import * as z from 'zod/mini';
import { parseSyncNames, syncNamesAdvice } from '../../sql/sync-names.js';
import { ruleSchema, rulesNotHonored, type Roles } from './access-rules.js';

export const profileSchema = z.object({
  /** What the data needs and this host does not have, as noun phrases. */
  missing: z.array(z.string()),
  /** What is in effect for clients here, as noun phrases. */
  provided: z.array(z.string()),
  /** The same, without what is configured to end at the next restart. A standby may be the first to drop that. */
  expected: z.array(z.string()),
  /** A digest of each setting of the application's own; null if only its presence counts. */
  custom: z.record(z.string(), z.nullable(z.string())),
  /** The version in this host's libraries of each collation that is in use. */
  collations: z.record(z.string(), z.string()),
  rules: z.array(ruleSchema),
  /** The names of the connected standbys that are not members. */
  outsiders: z.array(z.string()),
});
export type Profile = z.output<typeof profileSchema>;

export interface Standby {
  readonly profile: Profile;
  /** Its `synchronous_standby_names`, if that is the operator's and stays after a promotion; otherwise empty. */
  readonly syncNames: string;
  /** The other servers of the group. */
  readonly others: readonly string[];
  readonly roles: Roles;
}

/**
 * Each completes "cannot be promoted: ...". What the master lacks too is no difference: a failover would make nothing
 * worse, and must remain possible.
 */
export function shortfalls(standby: Standby, master: Profile): readonly string[] {
  const { profile: own } = standby;
  const missing = own.missing.filter((each) => !master.missing.includes(each));
  const unprovided = master.expected.filter((each) => !own.provided.includes(each));
  const custom = Object.keys(master.custom);
  const unset = custom.flatMap((name) => (own.custom[name] === undefined ? `the setting ${name}` : []));
  const unlike = custom.filter((name) => name in own.custom && ![null, own.custom[name]].includes(master.custom[name]));
  const collations = Object.entries(master.collations).flatMap(([name, version]) =>
    (own.collations[name] ?? version) === version ? [] : `${name} (${own.collations[name]} instead of ${version})`,
  );
  const found = [
    [missing, 'unlike the master, it lacks', 'Provide the same on its host'],
    [
      [...unprovided, ...unset],
      'unlike the master, it runs without',
      'Configure it like the master, and reload or restart it',
    ],
    [
      unlike,
      'it has another value than the master for',
      'Configure it like the master, or list a parameter that differs on purpose in the setting postgres.per_host_parameters',
    ],
    [
      collations,
      'its indexes could give wrong results, because it has other versions of',
      "Install the master's versions of the C library and ICU",
    ],
    [
      rulesNotHonored(master.rules, own.rules, standby.roles),
      "its pg_hba.conf does not admit the same clients as the master's rules",
      'Copy the rules to its file, or share them in the setting postgres.pg_hba',
    ],
  ] as const;
  return [
    ...found.flatMap(([items, what, hint]) => (items.length === 0 ? [] : `${what} ${listText(items)}. ${hint}.`)),
    ...unmatchedSyncNames(standby, master),
  ];
}

/** A change of master gives the members Quorate's names, whatever they are called now. */
function unmatchedSyncNames({ syncNames, others }: Standby, { outsiders }: Profile): readonly string[] {
  const { needed, names } = parseSyncNames(syncNames);
  const matching = [...others, ...outsiders].filter(
    (name) => names.includes('*') || names.some((each) => each.toLowerCase() === name.toLowerCase()),
  );
  return matching.length >= needed
    ? []
    : [
        `its commits would hang, because too few standbys would match synchronous_standby_names = '${syncNames.slice(0, 200)}'. ${syncNamesAdvice(syncNames)}`,
      ];
}

const MAX_LISTED = 4;
const MAX_ITEM_LENGTH = 160;

function listText(items: readonly string[]): string {
  const listed = items.slice(0, MAX_LISTED).map((item) => item.slice(0, MAX_ITEM_LENGTH));
  return `${listed.join('; ')}${items.length > MAX_LISTED ? `; and ${items.length - MAX_LISTED} more` : ''}`;
}
