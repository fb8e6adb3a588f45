// Changes the members of a watched group: in the list of its servers, and in their own cluster if the engine can. A
// server is listed whenever its cluster is changed, because the monitors send the group's password to no other.

import { doneDocumentSchema } from '../../api/change.js';
import { isWatched, type GroupDocument } from '../../api/group.js';
import { joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { editConfig, requestHosts } from '../client/cluster-config.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { groupPath } from '../client/requests.js';
import { retry } from '../client/retry.js';
import { withMonitor, type ChangeOptions } from '../client/session.js';
import type { Io } from '../terminal/io.js';
import { readTimeoutMs } from '../terminal/timeout.js';
import type { GroupChange } from './group-change.js';

export class WatchedMembers {
  readonly #io: Io;
  readonly #options: ChangeOptions;
  readonly #timeoutMs: number;

  constructor(io: Io, options: ChangeOptions & { readonly timeout?: string | undefined }) {
    this.#io = io;
    this.#options = options;
    this.#timeoutMs = readTimeoutMs(options.timeout);
  }

  /** Adds the server `added` unless its host has one, and removes those of the host `leaving`. */
  change(group: GroupDocument, given: { readonly added?: string; readonly leaving?: string }): GroupChange {
    const host = given.added === undefined ? undefined : splitAddress(given.added).host;
    const [added = given.added] = serversOn(group, host);
    const removed = serversOn(group, given.leaving);
    const verbs = [...(added === undefined ? [] : [`add ${added}`]), ...removed.map((server) => `remove ${server}`)];
    return {
      describe: () => `${verbs.join(' and ')} in ${group.group}`,
      send: async (client) => {
        if (host !== undefined && this.#options.group === undefined) await requestHosts(client, 'add', host);
        const add = added === undefined ? [] : [() => this.#add(client, group, added, removed[0])];
        const remove = removed.map((server) => () => this.#remove(client, group, server));
        // A cluster that grew around a dead member would need a larger majority before it has one.
        const isDead = group.servers.some((each) => each.host === given.leaving && each.status.kind === 'down');
        const isRemovalFirst = isDead && group.servers.length > removed.length;
        const texts: string[] = [];
        for (const step of isRemovalFirst ? [...remove, ...add] : [...add, ...remove]) texts.push(await step());
        return texts.join(' ');
      },
    };
  }

  /** Rejects if the cluster of one of these groups cannot do without the host. */
  async checkDeparture(groups: readonly GroupDocument[], host: string): Promise<void> {
    for (const group of groups.filter(isWatched))
      for (const server of serversOn(group, host))
        await this.#request(group, { change: 'remove', server, dry_run: true });
  }

  async #add(client: MonitorClient, group: GroupDocument, server: string, before = ''): Promise<string> {
    const { host } = splitAddress(server);
    const hasMonitor =
      this.#options.group === undefined || group.monitors.some(({ monitor }) => splitAddress(monitor).host === host);
    const local = hasMonitor ? { monitor: [joinAddress(host, client.monitor.port)] } : {};
    if (serversOn(group, host).length === 0) {
      const listed = await relist(client, group, (servers) =>
        servers.toSpliced(servers.includes(before) ? servers.indexOf(before) : servers.length, 0, server),
      );
      await this.#request(group, { change: 'add', server, dry_run: true }, local).catch(async (error: unknown) => {
        // Once its predecessor is gone, only the list tells a repeated replacement that there is work left.
        if (before === '' || listed.includes(before)) await unlist(client, group, server);
        throw error;
      });
    }
    return `Quorate now watches ${server}. ${await this.#request(group, { change: 'add', server }, local)}`;
  }

  async #remove(client: MonitorClient, group: GroupDocument, server: string): Promise<string> {
    const text = await this.#request(group, { change: 'remove', server });
    await unlist(client, group, server);
    return `Quorate no longer watches ${server}. ${text}`;
  }

  #request({ group }: GroupDocument, body: object, target: Pick<ChangeOptions, 'monitor'> = {}): Promise<string> {
    const send = async (client: MonitorClient): Promise<string> =>
      (await client.change('POST', `${groupPath(group)}/members/native`, { body, read: doneDocumentSchema })).text;
    const policy = { codes: ['E_BUSY'], timeoutMs: this.#timeoutMs, everyMs: 2000, prefix: `${group}: ` } as const;
    return retry(this.#io, policy, () => withMonitor(this.#io, { ...this.#options, ...target }, send)).catch(
      (cause: unknown) => {
        if (!(cause instanceof AppError) || cause.code !== 'E_BUSY') throw cause;
        throw new AppError('E_TIMEOUT', `timed out: ${cause.message}`, {
          hint: 'Repeat the command to continue.',
          cause,
        });
      },
    );
  }
}

function serversOn({ servers }: GroupDocument, host: string | undefined): readonly string[] {
  return servers.filter((each) => each.host === host).map((each) => joinAddress(each.host, each.port));
}

function unlist(client: MonitorClient, group: GroupDocument, server: string): Promise<unknown> {
  return relist(client, group, (servers) => servers.filter((each) => each !== server));
}

/** Returns the new list. */
async function relist(
  client: MonitorClient,
  { group: name }: GroupDocument,
  edit: (servers: readonly string[]) => readonly string[],
): Promise<readonly string[]> {
  let servers: readonly string[] = [];
  const relisted = (group: { readonly name: string; readonly servers?: unknown }) => {
    if (group.name !== name || !Array.isArray(group.servers)) return group;
    servers = [...new Set(edit(group.servers.map(String)))];
    return { ...group, servers };
  };
  await editConfig(
    client,
    ({ configuration }) => ({ configuration: { ...configuration, groups: configuration.groups.map(relisted) } }),
    {},
  );
  return servers;
}
