// The clauses of a finding: what a cause means for the clients of some groups, and which servers have a problem.

/** The predicate for one group and for several, most severe first. */
const OUTCOMES = {
  fenced: ['has no quorum and refuses writes', 'have no quorum and refuse writes'],
  noQuorum: ['has no quorum', 'have no quorum'],
  noMaster: ['has no master', 'have no master'],
  refusing: ['refuses writes', 'refuse writes'],
  failingOver: ['is failing over', 'are failing over'],
  doubtful: ['may not accept writes', 'may not accept writes'],
  switchingOver: ['is switching over', 'are switching over'],
  failedOver: ['has failed over and accepts writes', 'have failed over and accept writes'],
  writable: ['accepts writes', 'accept writes'],
} as const;

export type Outcome = keyof typeof OUTCOMES;

/** For example `billing has no master; 3 groups accept writes`. Groups that just carry on are named only if all do. */
export function outcomesText(groups: readonly { readonly group: string; readonly outcome: Outcome }[]): string {
  const affected = groups.filter(({ outcome }) => outcome !== 'writable');
  const shown = affected.length === 0 ? groups : affected;
  const clauses = Object.entries(OUTCOMES).flatMap(([key, [one, many]]) => {
    const names = shown.filter(({ outcome }) => outcome === key).map(({ group }) => group);
    return names.length === 0 ? [] : [`${groupsText(names)} ${names.length === 1 ? one : many}`];
  });
  return clauses.join('; ');
}

/** One clause for each status, such as `its server on db6 is down`, about the servers of `groups` groups. */
export function serversText(
  servers: readonly { readonly host: string; readonly status: string }[],
  groups: number,
): readonly string[] {
  return [...new Set(servers.map(({ status }) => status))].map((status) => {
    const hosts = servers.filter((each) => each.status === status).map(({ host }) => host);
    const [noun, be, show] = groups * hosts.length === 1 ? ['server', 'is', 'shows'] : ['servers', 'are', 'show'];
    const predicate = status === 'down' ? `${be} down` : `${show} "${status}"`;
    return `${groups === 1 ? 'its' : 'their'} ${noun} on ${listText([...new Set(hosts)])} ${predicate}`;
  });
}

/** Names one or two groups, and counts more. */
export function groupsText(names: readonly string[]): string {
  return names.length > 2 ? `${names.length} groups` : listText(names);
}

/** For example `db5, db6 and db7`. */
export function listText(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
