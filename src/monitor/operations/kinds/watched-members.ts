// Changes the members of a watched group: in the list of its servers, and in their own cluster if the engine can. A
// server is listed whenever its cluster is changed, because the monitors send the group's password to no other.

import { hostOf, serverId, type ServerId } from '../../../../sentinel/index.js';
import type { GroupDocument } from '../../../api/group.js';
import { hostChange } from '../../../api/member-changes.js';
import { serversIn } from '../../../config/file/document.js';
import { AppError } from '../../../platform/errors.js';
import { textOf } from '../../../texts/refusals.js';
import { BRIEF_MS } from './kind.js';
import type { Services } from './parts.js';
import { idOf, type Context } from './actions.js';

export interface WatchedChange {
  /** The server to add, or to finish adding; null if there is none. */
  readonly added: string | null;
  readonly removed: readonly ServerId[];
  /** Whether the host of the added server becomes a host of the cluster. */
  readonly joinsCluster: boolean;
}

export function serversOn({ servers }: GroupDocument, host: string | null): readonly ServerId[] {
  return servers.filter((each) => each.host === host).map(idOf);
}

/** Rejects if the group's own cluster cannot do without the host. */
export async function checkWatchedDeparture({ host: control }: Services, document: GroupDocument, host: string) {
  for (const server of serversOn(document, host))
    textOf(await control.changeMembers(document.group, { kind: 'remove', server }, true));
}

/** Returns a sentence or two for each server. */
export async function changeWatched(context: Context, document: GroupDocument, change: WatchedChange) {
  const [{ supervisor, retry }, { removed }] = [context, change];
  const added = change.added === null ? [] : [serverId(change.added)];
  for (const server of change.joinsCluster ? added : [])
    await retry(
      async () => textOf(await supervisor.cluster.changeHosts(hostChange('add', hostOf(server), supervisor))),
      0,
    );
  const adding = added.map((server) => () => add(context, document, server, removed[0]));
  const removing = removed.map((server) => () => remove(context, document.group, server));
  // A cluster that grew around a dead member would need a larger majority before it has one.
  const hasChoice = added.length > 0 && document.servers.length > removed.length;
  const isRemovalFirst = hasChoice && (await isAnyDead(context, document.group, removed));
  const texts: string[] = [];
  for (const step of isRemovalFirst ? [...removing, ...adding] : [...adding, ...removing]) texts.push(await step());
  return texts;
}

/** Waits for the verdict, because a new host of the cluster reopens it in every group. */
async function isAnyDead({ supervisor, documentOf, retry, waitFor }: Context, group: string, ids: readonly ServerId[]) {
  const findWith = (...kinds: readonly string[]) =>
    documentOf(group).servers.find((each) => ids.includes(idOf(each)) && kinds.includes(each.status.kind));
  const missingVerdict = (): string | null => {
    const doubtful = findWith('unknown', 'suspect');
    return doubtful === undefined
      ? null
      : `${group}: the monitors have yet to agree whether ${doubtful.server} is down`;
  };
  await waitFor(missingVerdict, (supervisor.settings(group)?.downAfterMs ?? 0) + BRIEF_MS).catch((error: unknown) => {
    // Without agreement the server counts as alive: the addition comes first, and an engine may refuse that.
    if (!(error instanceof AppError) || error.code !== 'E_TIMEOUT') throw error;
  });
  return retry(() => findWith('down') !== undefined);
}

async function add(context: Context, document: GroupDocument, server: ServerId, before = ''): Promise<string> {
  const [{ supervisor, hosts, remote, retry }, { group }] = [context, document];
  // Some engines can join a node only from its own host.
  const monitor = hosts().find((each) => hostOf(each) === hostOf(server)) ?? supervisor.monitor;
  const ask = (isDryRun: boolean) =>
    retry(() => remote.changeMembers(monitor, { group, kind: 'add', server, isDryRun }));
  if (serversOn(document, hostOf(server)).length === 0) {
    const listed = await relist(context, group, (servers) =>
      servers.toSpliced(servers.includes(before) ? servers.indexOf(before) : servers.length, 0, server),
    );
    await ask(true).catch(async (error: unknown) => {
      // Once its predecessor is gone, only the list tells a repeated replacement that there is work left.
      if (before === '' || listed.includes(before)) await unlist(context, group, server);
      throw error;
    });
  }
  return `Quorate now watches ${server}. ${await ask(false)}`;
}

async function remove(context: Context, group: string, server: ServerId): Promise<string> {
  const text = await context.retry(async () =>
    textOf(await context.host.changeMembers(group, { kind: 'remove', server }, false)),
  );
  await unlist(context, group, server);
  return `Quorate no longer watches ${server}. ${text}`;
}

function unlist(context: Context, group: string, server: string): Promise<unknown> {
  return relist(context, group, (servers) => servers.filter((each) => each !== server));
}

/** Returns the new list. */
function relist(
  { supervisor: { cluster }, retry }: Context,
  name: string,
  edit: (servers: readonly string[]) => readonly string[],
) {
  return retry(async () => {
    const { revision: baseRevision, configuration: current } = cluster.describe();
    const servers = [...new Set(edit(serversIn(current.groups.find((group) => group.name === name))))];
    const configuration = {
      ...current,
      groups: current.groups.map((group) => (group.name === name ? { ...group, servers } : group)),
    };
    const author = { by: 'quorated', reason: 'change of members' };
    await cluster.apply({
      ...author,
      baseRevision,
      configuration,
      isForced: false,
      confirmation: false,
      isDryRun: false,
    });
    return servers;
  }, BRIEF_MS);
}
