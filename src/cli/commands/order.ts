// `ts add server`: makes a list the servers of a group, with the first as master. Hosts are added, then removed, and
// the master moves last, so that a repeated command continues where an interrupted one stopped.

import { isWatched, requireQuorum, type GroupDocument } from '../../api/group.js';
import type { ServerDocument } from '../../api/server.js';
import { parseAddress } from '../../platform/endpoint/host-port.js';
import { AppError, EXIT, type ErrorCode } from '../../platform/errors.js';
import { printable } from '../../platform/values/printable.js';
import { fetchConfig, requestHosts } from '../client/cluster-config.js';
import {
  fetchGroup,
  previewOrder,
  requestAddMember,
  requestOrder,
  requestRemoveMember,
  resolveGroup,
} from '../client/requests.js';
import { retry } from '../client/retry.js';
import { withMonitor, type ChangeOptions } from '../client/session.js';
import { withConsent } from '../terminal/confirm.js';
import type { Io } from '../terminal/io.js';
import { renderDone } from '../terminal/json-output.js';
import { readTimeoutMs } from '../terminal/timeout.js';
import { checkOrder, isAt, namesOf, planOrder, type OrderPlan } from './order-plan.js';
import { awaitSync, type SyncWait } from './await-sync.js';

type OrderOptions = ChangeOptions & { readonly yes?: boolean | undefined };

interface Progress extends SyncWait {
  /** No group was selected, so there is only one, and its members are those of the cluster. */
  readonly isOnlyGroup: boolean;
}

/** The refusals of an order that may name other members. A host that has yet to join has no quorum. */
const OTHER_MEMBERS: readonly ErrorCode[] = ['E_UNKNOWN_SERVER', 'E_MISSING_SERVER', 'E_NO_QUORUM'];

/** The same command may be running on another host. */
const WHILE_BUSY = { codes: ['E_BUSY'], timeoutMs: 60_000 } as const;

export async function setServers(
  io: Io,
  options: OrderOptions & { readonly timeout: string | undefined },
  addresses: readonly string[],
): Promise<number> {
  for (const address of addresses) parseAddress(address);
  const timeoutMs = readTimeoutMs(options.timeout);
  return setOrder(io, addresses, options).catch(async (refusal: unknown) => {
    if (!(refusal instanceof AppError) || !OTHER_MEMBERS.includes(refusal.code)) throw refusal;
    const text = await withMonitor(io, options, async (client) => {
      const group = await fetchGroup(client, await resolveGroup(client, options.group));
      if (isWatched(group)) throw refusal;
      if (group.last_changed_at === null) throw new AppError('E_NOT_MEMBER', 'this monitor has no group state yet');
      const plan = planOrder(group, addresses);
      // The members may have changed since the refusal, as when the first monitor has removed its own host.
      const reorder = () => sendOrder({ io, client, name: group.group }, addresses, options);
      if (plan.added.length + plan.removed.length === 0) return reorder();
      requireQuorum(group);
      checkOrder(group, addresses, (await fetchConfig(client)).configuration.hosts);
      if (options.dryRun === true) return describe(plan, addresses);
      const isOnlyGroup = options.group === undefined;
      await changeMembers({ io, client, name: group.group, timeoutMs, isOnlyGroup }, plan, addresses);
      return retry(io, WHILE_BUSY, reorder);
    }).catch((error: unknown) => {
      throw error instanceof AppError && error.code === 'E_NOT_MEMBER' ? refusal : error;
    });
    io.stdout.write(renderDone(text, options));
    return EXIT.ok;
  });
}

/** Reorders the present servers. The first becomes master. */
export async function setOrder(io: Io, addresses: readonly string[], options: OrderOptions): Promise<number> {
  const text = await withMonitor(io, options, async (client) => {
    const name = await resolveGroup(client, options.group);
    return sendOrder({ io, client, name }, addresses, options).catch(async (refusal: unknown) => {
      if (!(refusal instanceof AppError) || refusal.code !== 'E_NOT_ELIGIBLE') throw refusal;
      throw withSyncAdvice(await fetchGroup(client, name), addresses, refusal);
    });
  });
  io.stdout.write(renderDone(text, options));
  return EXIT.ok;
}

function sendOrder({ io, client, name }: Omit<SyncWait, 'timeoutMs'>, order: readonly string[], options: OrderOptions) {
  if (options.dryRun === true) return previewOrder(client, name, order);
  return withConsent(io, options.yes, (yes) => requestOrder(client, name, { order, yes }));
}

function describe({ added, removed }: OrderPlan, addresses: readonly string[]): string {
  const steps = [
    ...added.map((address) => `add ${address}, whose data is replaced`),
    ...namesOf(removed).map((server) => `remove ${server}`),
    `set the order ${addresses.join(', ')}`,
  ];
  return printable(`Would request to ${steps.join('; ')}. The monitors may still refuse.`);
}

async function changeMembers(progress: Progress, plan: OrderPlan, addresses: readonly string[]): Promise<void> {
  const { io, client, name, isOnlyGroup } = progress;
  const report = (text: string) => io.stderr.write(`${printable(text)}\n`);
  for (const host of plan.added) {
    await retry(io, WHILE_BUSY, () => requestAddMember(client, name, { host }));
    report(`Added ${host}.`);
  }
  await awaitSync(progress, (server) => isAwaited(server, plan));
  await checkNewMaster(progress, addresses);
  // With a new server for each old one, the group ends as redundant as it began.
  const force = plan.added.length >= plan.removed.length;
  for (const { server, host } of plan.removed) {
    await retry(io, WHILE_BUSY, () => requestRemoveMember(client, name, { host: server, force }));
    if (isOnlyGroup) await retry(io, WHILE_BUSY, () => requestHosts(client, 'remove', host));
    report(`Removed ${server}. If that server is running, stop it.`);
  }
}

/** A switchover that the monitors would refuse must not cost a server first. */
function checkNewMaster({ io, client, name }: Progress, addresses: readonly string[]): Promise<void> {
  return retry(io, WHILE_BUSY, async () => {
    const group = await fetchGroup(client, name);
    if (group.servers.some((server) => server.role === 'master' && isAt(addresses[0] ?? '', server))) return;
    await previewOrder(client, name, [...addresses, ...namesOf(planOrder(group, addresses).removed)]);
  });
}

/** A server that is not down is given up only when all replicas that stay are healthy. */
function isAwaited(server: ServerDocument, { added, removed }: OrderPlan): boolean {
  if (server.role === 'master' || namesOf(removed).includes(server.server)) return false;
  return removed.some(({ status }) => status.kind !== 'down') || added.some((address) => isAt(address, server));
}

function withSyncAdvice({ servers }: GroupDocument, [first = '']: readonly string[], refusal: AppError): AppError {
  const server = servers.find((each) => isAt(first, each));
  if (server?.evidence.some((each) => each.is_syncing) !== true) return refusal;
  return new AppError(refusal.code, refusal.message, {
    hint: `${server.server} is still syncing from the master: wait until \`ts show server\` reports it as ok, then repeat the command.`,
    cause: refusal,
  });
}
