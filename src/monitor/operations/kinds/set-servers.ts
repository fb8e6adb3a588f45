// Makes a list the servers of a led group, with the first as master. Hosts are added, then removed, and the master moves
// last, so that the same request continues one that has failed.

import * as z from 'zod/mini';
import { hostOf, type PreviewedChange } from '../../../../sentinel/index.js';
import { isAt } from '../../../api/find-server.js';
import { isWatched, requireQuorum } from '../../../api/group.js';
import { addChange, hostChange, isOn, removeChange, resolveServer } from '../../../api/member-changes.js';
import { parseAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { managedByHelm } from '../../../texts/pod-text.js';
import { textOf } from '../../../texts/refusals.js';
import { switchoverLosses } from '../../cluster/consequences.js';
import { change, monitorsSchema, switchOver, type Context } from './actions.js';
import { BRIEF_MS, defineKind } from './kind.js';
import { isLost } from './members.js';
import { required, selectGroup, type Services } from './parts.js';
import { planServers } from './server-list.js';
import { forecastOf, orderWith } from './switchover.js';

const addresses = z.readonly(z.array(z.string()));
const argsSchema = z.object({
  group: z.string(),
  servers: addresses,
  added: addresses,
  /** The hosts of the servers that leave. */
  removed: addresses,
  /** No group was selected, so there is only one, and its members are those of the cluster. */
  isOnlyGroup: z.boolean(),
  /** The voters that stay. */
  hosts: monitorsSchema,
});
type Args = z.output<typeof argsSchema>;

export const SET_SERVERS = defineKind<Args>({
  role: 'admin',
  fields: ['group', 'servers'],
  args: argsSchema,
  async plan({ group: name, servers: given }, services) {
    const { supervisor, snapshotOf } = services;
    const [document, servers] = [selectGroup(services, name), required(given, 'servers')];
    const { group } = document;
    if (isWatched(document)) throw new AppError('E_WATCH_ONLY', `Quorate only watches ${group}`);
    requireQuorum(document);
    const { added, removed: leaving } = planServers(document, servers, services.hosts());
    const removed = leaving.map(({ host }) => host);
    const hosts = snapshotOf(group).monitors.flatMap(({ monitor }) =>
      removed.includes(hostOf(monitor)) ? [] : monitor,
    );
    const args = { group, servers, added, removed, isOnlyGroup: name === undefined, hosts };
    for (const host of removed) requireDispensable(services, args, host);
    const lines = [
      ...added.map((address) => `${address} will be added, and its data is replaced.`),
      ...leaving.map(({ server }) => `${server} will be removed.`),
      `The order will be ${servers.join(', ')}.`,
    ];
    const losses = added.includes(servers[0] ?? '')
      ? []
      : await switchoverLosses(supervisor, group, newMaster(services, args));
    return { title: `set the servers of ${group}`, group, args, lines, losses };
  },
  steps(args) {
    const { group, servers, hosts } = args;
    const common = { hosts, leaves: 'What is complete stays. To continue, repeat the command.' };
    const reorder = (context: Context): Promise<string> => {
      const order = servers.map((address) => resolveServer(address, context.snapshotOf(group).order));
      return switchOver(context, group, { kind: 'order', order });
    };
    return [
      { ...common, title: `Changing the members of ${group}`, run: (context) => changeMembers(context, args) },
      {
        ...common,
        title: `Setting the order of ${group}`,
        run: async (context) => context.say(await context.retry(() => reorder(context), BRIEF_MS)),
      },
    ];
  },
});

/** With a new server for each old one, the group ends as redundant as it began. */
function requireDispensable({ supervisor }: Services, { group, added, removed }: Args, host: string): void {
  const risks = removed.indexOf(host) < added.length ? [] : supervisor.cluster.departureRisks(group, host);
  if (risks.length === 0) return;
  if (supervisor.namespace !== undefined) throw managedByHelm();
  throw new AppError('E_UNSAFE', risks.join('\n'), { hint: `To accept this: ts remove host ${host} --force` });
}

function newMaster(services: Services, { group, servers: [first = ''] }: Args): PreviewedChange {
  return orderWith(services, group, resolveServer(first, services.snapshotOf(group).order));
}

async function changeMembers(context: Context, args: Args): Promise<void> {
  const [{ snapshotOf, documentOf, retry, say, waitFor }, { group, added, removed }] = [context, args];
  const lost = removed.filter((host) => isLost(documentOf(group), host)).slice(0, added.length);
  for (const [index, host] of added.entries()) {
    await retry(() => change(context, group, addChange({ host }, snapshotOf(group))), BRIEF_MS);
    say(`Added ${host}.`);
    for (const each of lost.slice(index, index + 1)) await remove(context, args, each);
  }
  // A server that is not down is given up only when all replicas that stay are healthy.
  await waitFor(() => {
    const { servers } = documentOf(group);
    const isGivingUp = servers.some(({ host, status }) => removed.includes(host) && status.kind !== 'down');
    const late = servers
      .filter(({ host, role, is_ok }) => !is_ok && role !== 'master' && !removed.includes(host))
      .find((server) => isGivingUp || added.some((address) => isAt(address, server)));
    return late === undefined ? null : `${late.server} is not ready: ${late.status.text}`;
  });
  // A switchover that would be refused must not cost a server first.
  if (!isOn(parseAddress(args.servers[0] ?? '').host, snapshotOf(group).master)) {
    await retry(() => forecastOf(context, group, newMaster(context, args)), BRIEF_MS);
    await context.judge(group, newMaster(context, args));
  }
  for (const host of removed.filter((each) => !lost.includes(each))) {
    requireDispensable(context, args, host);
    await remove(context, args, host);
  }
}

async function remove(context: Context, { group, isOnlyGroup }: Args, host: string): Promise<void> {
  const { supervisor, snapshotOf, retry, say } = context;
  await retry(() => change(context, group, removeChange(host, snapshotOf(group))), BRIEF_MS);
  const leave = async () => textOf(await supervisor.cluster.changeHosts(hostChange('remove', host, supervisor)));
  if (isOnlyGroup) await retry(leave, BRIEF_MS);
  say(`Removed ${host}. If its server is running, stop it.`);
}
