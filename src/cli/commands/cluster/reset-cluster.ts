// `ts reset-cluster`: removes unreachable hosts, resetting the membership of groups that have lost their majority.

import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { hasSoleVoter, isWatched, type GroupDocument } from '../../../api/group.js';
import type { ServerDocument } from '../../../api/server.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { factDocumentSchema, type FactDocument } from '../../../api/fact.js';
import { fetchConfig, requestHosts } from '../../client/cluster-config.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { withMonitor, type ChangeOptions } from '../../client/session.js';
import { retry } from '../../client/retry.js';
import { renderJson } from '../../terminal/json-output.js';
import { fetchGroups, requestRemoveMember, groupPath } from '../../client/requests.js';
import type { Io } from '../../terminal/io.js';
import { printable } from '../../../platform/values/printable.js';
import { evenText } from '../../../texts/refusals.js';
import { doneDocumentSchema } from '../../../api/change.js';

interface ConfirmedOptions extends ChangeOptions {
  readonly yes: boolean | undefined;
  readonly configOnly: boolean | undefined;
}

type Log = (text: string) => void;

/** Retries are infrequent because each adds a history entry. The timeout covers the longest possible lease. */
const RETRY_POLICY = { codes: ['E_BUSY'], timeoutMs: 3_600_000, everyMs: 2000 } as const;

export async function resetCluster(io: Io, options: ConfirmedOptions): Promise<number> {
  const printed: string[] = [];
  const log = (text: string): void => {
    printed.push(text);
    (options.json === true ? io.stderr : io.stdout).write(`${printable(text)}\n`);
  };
  const previews = await withMonitor(io, options, async (client) => {
    if (options.configOnly === true) {
      await resetHosts(io, client, false, { ...options, log });
      if (printed.length === 0) log('The configuration can be changed: there is nothing to reset.');
      return [];
    }
    const found = await previewResets(client, options);
    if (found.length > 0) await reset(io, client, found, { ...options, log });
    const hasRemoved = (await removeGone(client, { ...options, log }, found.length > 0)) || found.length > 0;
    if (options.group === undefined) await resetHosts(io, client, hasRemoved, { ...options, log });
    // This comes last, because a restore that is in progress needs the cluster's quorum to give the group its master.
    for (const { group } of options.dryRun === true ? [] : found) log(await awaitMaster(io, client, group));
    return found;
  });
  const result = { done: options.dryRun !== true, text: printed.join('\n'), previews };
  if (options.json === true) io.stdout.write(renderJson(result));
  return EXIT.ok;
}

type ResetPreview = FactDocument & { readonly group: string };

/** Covers every led group without a majority. Rejects if the reset would. */
async function previewResets(client: MonitorClient, options: ConfirmedOptions): Promise<readonly ResetPreview[]> {
  const previews: ResetPreview[] = [];
  for (const { group, has_quorum } of await fetchGroups(client, options.group)) {
    if (has_quorum) continue;
    const preview = await client
      .get(`${groupPath(group)}/preview?reset`, factDocumentSchema)
      .catch((error: unknown) => {
        if (error instanceof AppError && error.code === 'E_WATCH_ONLY') return null;
        if (!(error instanceof AppError) || error.code !== 'E_NOT_ELIGIBLE') throw error;
        const hint = 'A change of settings needs a majority too. First run: ts reset-cluster --config-only --yes';
        throw new AppError(error.code, error.message, { cause: error, hint });
      });
    if (preview?.kind === 'reset') previews.push({ ...preview, group });
  }
  return previews;
}

async function reset(
  io: Io,
  client: MonitorClient,
  previews: readonly ResetPreview[],
  { dryRun, yes, log }: ConfirmedOptions & { readonly log: Log },
): Promise<void> {
  const lines = previews.map(({ group, text }) => `${group}: ${text}`);
  if (dryRun !== true && yes !== true) {
    throw new AppError('E_UNCONFIRMED', 'a majority of the monitors is unreachable', {
      hint: [...lines, 'To confirm, repeat the command with --yes.'].join('\n'),
    });
  }
  lines.forEach(log);
  if (dryRun === true) return;
  // The groups wait out their leases concurrently.
  const left = new Set(previews.map(({ group }) => group));
  await retry(io, RETRY_POLICY, async () => {
    let waiting: AppError | null = null;
    for (const group of left) {
      try {
        const path = `${groupPath(group)}/members/reset`;
        log(`${group}: ${(await client.change('POST', path, { body: {}, read: doneDocumentSchema })).text}`);
        left.delete(group);
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'E_BUSY') throw error;
        waiting ??= error;
      }
    }
    if (waiting !== null) throw waiting;
  });
}

function awaitMaster(io: Io, client: MonitorClient, name: string): Promise<string> {
  return retry(io, { codes: ['E_NO_MASTER'], timeoutMs: 60_000 }, async () => {
    const [group] = await fetchGroups(client, name);
    if (group?.state === 'ok' || group?.state === 'degraded') return `${name}: ${group.master} accepts writes.`;
    const hint = 'Run ts show server for details.';
    throw new AppError('E_NO_MASTER', `${name} has its new members, but does not accept writes yet`, { hint });
  });
}

/**
 * The cluster follows its groups, so that its configuration can be changed again. `isAnnounced`: the operator has been
 * told which hosts the groups lose.
 */
async function resetHosts(
  io: Io,
  client: MonitorClient,
  isAnnounced: boolean,
  { dryRun, yes, log }: ConfirmedOptions & { readonly log: Log },
): Promise<void> {
  const { hosts, has_quorum } = await fetchConfig(client);
  const groups = (await fetchGroups(client, undefined)).filter((group) => !isWatched(group));
  const votes = (monitor: string) => groups.some(({ monitors }) => monitors.some((each) => each.monitor === monitor));
  const gone = hosts
    .filter(({ monitor, is_live }) => !is_live && !(has_quorum && votes(monitor)))
    .map(({ monitor }) => splitAddress(monitor).host);
  if (gone.length === 0 || (dryRun === true && isAnnounced)) return;
  const plan = `these hosts would be removed from the cluster: ${gone.join(', ')}`;
  if (dryRun === true) return log(`${plan[0]?.toUpperCase()}${plan.slice(1)}`);
  if (yes !== true) throw new AppError('E_UNCONFIRMED', plan, { hint: 'To confirm, repeat the command with --yes.' });
  let text = has_quorum ? '' : await retry(io, RETRY_POLICY, () => requestHosts(client, 'reset'));
  for (const host of has_quorum ? gone : []) text = await requestHosts(client, 'remove', host);
  log(text);
}

/**
 * Removes the hosts one at a time, like `ts remove host`. The monitors refuse unsafe removals.
 * @returns whether any host is gone
 */
async function removeGone(
  client: MonitorClient,
  options: ConfirmedOptions & { readonly log: Log },
  isAfterReset: boolean,
): Promise<boolean> {
  const { log } = options;
  const all = await fetchGroups(client, options.group);
  const led = all.length === 1 ? all : all.filter((group) => !isWatched(group));
  // The same loss that cost other groups their majority has left a fixed master its own.
  const groups = isAfterReset ? led.filter((group) => group.has_quorum && hasSoleVoter(group)) : led;
  const affected = groups.filter((group) => goneHosts(group).length > 0);
  if (affected.length === 0) {
    for (const { group } of groups) log(`Every host of ${group} is reachable: there is nothing to remove.`);
    return false;
  }
  const prefixOf = ({ group }: GroupDocument): string => (all.length === 1 ? '' : `${group}: `);
  const gone = [...new Set(affected.flatMap(goneHosts))].join(', ');
  const effects = affected.flatMap((group) => effectsOf(goneHosts(group), group).map((text) => prefixOf(group) + text));
  if (options.dryRun === true) {
    log(`Unreachable hosts that would be removed one at a time: ${gone}`);
    for (const effect of effects) log(effect);
    return true;
  }
  if (options.yes !== true) {
    const names = affected.map(({ group }) => group).join(', ');
    throw new AppError('E_UNCONFIRMED', `these hosts would be removed from ${names}: ${gone}`, {
      hint: [...effects, 'To confirm, repeat the command with --yes.'].join('\n'),
    });
  }
  for (const group of affected) {
    for (const host of goneHosts(group)) {
      // The host may have recovered in the meantime.
      const isStillGone = (await fetchGroups(client, group.group)).flatMap(goneHosts).includes(host);
      if (isStillGone) log(prefixOf(group) + (await requestRemoveMember(client, group.group, { host, force: true })));
    }
  }
  return true;
}

/** Predicts a certain refusal, or else the effect on voting. The monitors may refuse for other reasons. */
function effectsOf(gone: readonly string[], group: GroupDocument): readonly string[] {
  const master = group.servers.find(({ role, host }) => role === 'master' && gone.includes(host));
  if (master !== undefined) return [`The removal of ${master.host} would be refused: it is the master.`];
  const left = group.monitors.filter(({ monitor }) => !gone.includes(splitAddress(monitor).host)).length;
  const warning = evenText(left);
  return warning === null ? [] : [warning];
}

/** Hosts whose monitor is down and whose server is unreachable from every monitor. */
function goneHosts({ monitors, servers }: GroupDocument): readonly string[] {
  const known = monitors.map(({ monitor, is_live }) => ({ host: splitAddress(monitor).host, isGone: !is_live }));
  const all = [...known, ...servers.map((server) => ({ host: server.host, isGone: isUnreached(server) }))];
  const answering = new Set(all.flatMap(({ host, isGone }) => (isGone ? [] : [host])));
  return [...new Set(all.map(({ host }) => host))].filter((host) => !answering.has(host));
}

function isUnreached({ evidence }: ServerDocument): boolean {
  return evidence.every(({ status }) => status === 'silent' || status === 'refused');
}
