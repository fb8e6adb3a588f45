// Takes a host out of service for maintenance, and returns it afterwards.

import { hostDocumentSchema, type HostDocument, type HostGroupDocument } from '../../../api/host.js';
import { joinAddress, parseAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { drainText } from '../../../texts/maintenance-text.js';
import { printable } from '../../../platform/values/printable.js';
import { parseMonitorAddress } from '../../client/monitor-address.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { withMonitor, listMonitors, type CommonOptions, type ChangeOptions } from '../../client/session.js';
import { operatorName } from '../../client/operator.js';
import { groupPath } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import type { Io } from '../../terminal/io.js';
import { renderJson, renderDone } from '../../terminal/json-output.js';
import { doneDocumentSchema } from '../../../api/change.js';
import { abridged, mapInParallel, MAX_LISTED, readParallel, type ParallelOptions } from './parallel.js';
import { countsText, fetchPlacement, printSpread, spreadMasters } from './spread.js';
import { planDrain, type Plan } from './spread-plan.js';

export interface MoveOptions extends ParallelOptions {
  readonly spread: boolean | undefined;
}

interface DrainOptions extends ChangeOptions, MoveOptions {
  readonly check: boolean | undefined;
  readonly owner: string | undefined;
  readonly reason: string | undefined;
}

interface UndrainOptions extends ChangeOptions, MoveOptions {
  readonly owner: string | undefined;
  readonly force: boolean | undefined;
}

/** Errors that a slow response or a concurrent change can cause. */
export const TRANSIENT_CODES = [
  'E_BUSY',
  'E_TIMEOUT',
  'E_ROLLED_BACK',
  'E_UNSAFE',
  'E_NOT_ELIGIBLE',
  'E_NO_REPLICA',
  'E_NO_QUORUM',
] as const;

/** How long to tolerate transient faults before the drain, during each step, and afterwards. */
const TIMEOUT_MS = { before: 2000, step: 10_000, after: 30_000 };

export interface Draining {
  readonly host: string;
  readonly claim: { readonly owner: string; readonly reason: string; readonly force: boolean };
  /** How many groups change at a time. */
  readonly parallel: number;
  readonly spreads: boolean;
  readonly log: (line: string) => void;
}

/** Proceeds only if every group can tolerate the loss of the host. */
export async function drain(io: Io, host: string, options: DrainOptions): Promise<number> {
  const draining = drainingOf(io, host, options);
  if (options.dryRun === true && options.check !== true) return previewDrain(io, host, options);
  const found = await withHostMonitor(io, host, options, (client) =>
    options.check === true ? checkHost(client) : drainHost(io, client, draining),
  );
  if (options.json === true) io.stdout.write(renderJson(found));
  else for (const line of verdictOf(host, found)) draining.log(line);
  return found.is_safe ? EXIT.ok : EXIT.failed;
}

/** The host stays drained if any group fails to readmit it. */
export async function undrain(io: Io, host: string, options: UndrainOptions): Promise<number> {
  const draining = drainingOf(io, host, options);
  return withHostMonitor(io, host, options, async (client) => {
    const isDryRun = options.dryRun === true;
    if (!isDryRun) await undrainHost(io, client, draining);
    const text = isDryRun ? previewUndrain(await checkHost(client), draining) : `${host} is back in service.`;
    // A drained host is no candidate, so there is no plan to show yet.
    if (draining.spreads && !isDryRun) {
      draining.log(text);
      return printSpread(io, options, await spreadMasters(io, client, options));
    }
    io.stdout.write(renderDone(draining.spreads ? `${text} The masters would be evened out.` : text, options));
    return EXIT.ok;
  });
}

async function previewDrain(io: Io, host: string, options: DrainOptions): Promise<number> {
  const found = await withHostMonitor(io, host, options, checkHost);
  const placement = options.spread === true ? await withHostMonitor(io, host, options, fetchPlacement) : null;
  const plan = planDrain(placement ?? [], splitAddress(found.monitor).host);
  const moves = found.groups
    .filter(({ needs_drain }) => needs_drain)
    .map(({ group }) => `${group} would move to ${plan.get(group) ?? 'another host'}.`);
  const counts = placement === null ? [] : [countsText(placement, plan, 'would be')];
  const mark = found.drain === null ? `${host} would be drained.` : `${host} is already ${drainText(found.drain)}.`;
  const lines = hasNoBlocker(found) ? [...abridged(moves), ...counts, mark] : verdictOf(host, found);
  io.stdout.write(options.json === true ? renderJson(found) : `${lines.map(printable).join('\n')}\n`);
  return hasNoBlocker(found) ? EXIT.ok : EXIT.failed;
}

function previewUndrain(found: HostDocument, { host, claim }: Draining): string {
  if (found.drain === null) return `${host} is not drained.`;
  if (claim.force || claim.owner === found.drain.owner) return `${host} would return to service.`;
  throw new AppError('E_NOT_OWNER', `${host} is ${drainText(found.drain)}`, { hint: 'Use --force to override.' });
}

function drainingOf(io: Io, host: string, options: Partial<DrainOptions & UndrainOptions>): Draining {
  const { owner, reason = '', force = false, json, spread = false } = options;
  const log = (line: string): void => void (json === true ? io.stderr : io.stdout).write(`${printable(line)}\n`);
  const claim = { owner: owner ?? operatorName(io.env), reason, force };
  return { host, claim, parallel: readParallel(options), spreads: spread, log };
}

/** Rolls back a drain that this call started if the host does not become safe to restart. */
export async function drainHost(io: Io, client: MonitorClient, draining: Draining): Promise<HostDocument> {
  const before = await awaitHost(io, client, TIMEOUT_MS.before, hasNoBlocker);
  if (!hasNoBlocker(before)) return before;
  const { host, claim, log } = draining;
  await post(client, '/api/v1/host/drain', claim);
  const owned = { ...draining, claim: { ...claim, force: false } };
  const undo = async (): Promise<boolean> => {
    if (before.is_drained) return false;
    log(`Rolling back the drain of ${host}.`);
    await undrainHost(io, client, owned);
    return true;
  };
  const found = await drainGroups(io, client, owned, before).catch(async (error: unknown) => {
    await undo();
    throw error;
  });
  if (found.is_safe || !(await undo())) return found;
  return { ...found, is_drained: false, drain: null };
}

async function undrainHost(io: Io, client: MonitorClient, draining: Draining): Promise<void> {
  const { host, claim, log } = draining;
  await undrainGroups(io, client, draining).catch((cause: unknown) => {
    if (!(cause instanceof AppError) || cause.code !== 'E_ENGINE_OPERATION') throw cause;
    if (claim.force) return log(`warning: ${cause.message}`);
    const hint = `${host} is still drained. Fix that and run ts undrain ${host} again, or skip these steps with --force.`;
    throw new AppError(cause.code, cause.message, { hint, cause });
  });
  await post(client, '/api/v1/host/undrain', claim);
}

/** Reverts each group but leaves the host marked as drained. Rejects with E_ENGINE_OPERATION if a group refuses. */
export async function undrainGroups(io: Io, client: MonitorClient, { claim, parallel, log }: Draining): Promise<void> {
  const failures: string[] = [];
  await mapInParallel((await checkHost(client)).groups, parallel, async ({ group }) => {
    const done = await retryInGroup(io, group, () => post(client, `${groupPath(group)}/undrain`, claim)).catch(
      (error: unknown) => {
        if (!(error instanceof AppError) || ['E_NOT_OWNER', 'E_UNAUTHORIZED', 'E_USAGE'].includes(error.code))
          throw error;
        failures.push(error.message);
        return null;
      },
    );
    if (done?.startsWith('Nothing') === false) log(`${group}: ${done}`);
  });
  if (failures.length > 0) throw new AppError('E_ENGINE_OPERATION', abridged(failures).join('; '));
}

/** Connects to the monitor on `host`. The port defaults to that of the configured monitors. */
export async function withHostMonitor<T>(
  io: Io,
  host: string,
  options: CommonOptions,
  request: (client: MonitorClient) => Promise<T>,
): Promise<T> {
  const given = parseAddress(host);
  const [known = ''] = await listMonitors(io, options);
  return withMonitor(
    io,
    { ...options, monitor: [joinAddress(given.host, given.port ?? parseMonitorAddress(known).port)], isBulk: true },
    request,
  );
}

/** Reports the impact of restarting the monitor's host. */
export function checkHost(client: MonitorClient): Promise<HostDocument> {
  return client.get('/api/v1/host', hostDocumentSchema);
}

/** Returns the monitor's description of the result. */
export async function post(client: MonitorClient, path: string, body: object = {}): Promise<string> {
  return (await client.change('POST', path, { body, read: doneDocumentSchema })).text;
}

function retryInGroup(io: Io, group: string, request: () => Promise<string>): Promise<string> {
  return retry(io, { codes: TRANSIENT_CODES, timeoutMs: TIMEOUT_MS.step, prefix: `${group}: ` }, request);
}

async function drainGroups(
  io: Io,
  client: MonitorClient,
  draining: Draining,
  { monitor, groups }: HostDocument,
): Promise<HostDocument> {
  const { host, claim, parallel, spreads, log } = draining;
  const timers = io.timers ?? systemTimers;
  const plan: Plan = spreads ? planDrain(await fetchPlacement(client), splitAddress(monitor).host) : new Map();
  const progress = progressOf(groups.length, log);
  await mapInParallel(groups, parallel, async (each, index) => {
    const { group, needs_drain } = each;
    const startedAtMs = timers.nowMs();
    if (needs_drain) progress.begin(each, index);
    // Only the first attempt names a successor: leaving the host matters more than an even spread.
    const targets = [plan.get(group)];
    const request = () => post(client, `${groupPath(group)}/drain`, { ...claim, to: targets.shift() });
    const done = await retryInGroup(io, group, request).catch((cause: unknown) => {
      if (!(cause instanceof AppError)) throw cause;
      const hint = `${host} is NOT safe to restart. Fix that, and run ts drain ${host} again.`;
      throw new AppError(cause.code, `${group} is not drained: ${cause.message}`, { hint, cause });
    });
    progress.end(each, index, `${done}${needs_drain ? ` (${Math.round(timers.nowMs() - startedAtMs)} ms)` : ''}`);
  });
  const found = await awaitHost(io, client, TIMEOUT_MS.after, ({ is_safe }) => is_safe);
  if (spreads) log(countsText(await fetchPlacement(client), new Map(), 'are'));
  return found;
}

/** A few groups are numbered by position. Of many, only those that have changed get a line, which counts the finished. */
function progressOf(total: number, log: Draining['log']) {
  const isBrief = total > MAX_LISTED;
  let finished = 0;
  const line = ({ group, engine }: HostGroupDocument, number: number, text: string): void =>
    log(`[${number}/${total}] ${group} (${engine}): ${text}`);
  return {
    begin: (group: HostGroupDocument, index: number): void => {
      if (!isBrief) line(group, index + 1, 'draining ...');
    },
    end: (group: HostGroupDocument, index: number, text: string): void => {
      finished += 1;
      if (!isBrief) line(group, index + 1, text);
      else if (!text.startsWith('Nothing')) line(group, finished, text);
    },
  };
}

/** On timeout, returns the last response. */
async function awaitHost(
  { timers = systemTimers }: Io,
  client: MonitorClient,
  timeoutMs: number,
  isWanted: (host: HostDocument) => boolean,
): Promise<HostDocument> {
  const untilMs = timers.nowMs() + timeoutMs;
  for (;;) {
    const found = await checkHost(client);
    if (isWanted(found) || timers.nowMs() >= untilMs) return found;
    // Each check costs the monitor time for every group.
    await pause(timers, Math.max(100, found.groups.length));
  }
}

function hasNoBlocker({ groups }: HostDocument): boolean {
  return groups.every(({ blocker }) => blocker === null);
}

export function verdictOf(host: string, found: HostDocument): readonly string[] {
  const owner = found.drain === null ? [] : [`${host} is ${drainText(found.drain)}.`];
  if (found.is_safe)
    return [...owner, `${host} is safe to restart.${found.is_drained ? ` Afterwards, run: ts undrain ${host}` : ''}`];
  // Blockers come first, because a long list is cut off.
  const lines = [
    ...found.groups.flatMap(({ group, blocker }) =>
      blocker === null ? [] : `${group} depends on this host: ${blocker}.`,
    ),
    ...found.groups.flatMap(({ group, needs_drain, blocker }) =>
      blocker === null && needs_drain ? `${group} is still active on this host.` : [],
    ),
  ];
  const advice = hasNoBlocker(found)
    ? `Run ts drain ${host} first.`
    : 'Fix the problems that ts show server reports first.';
  return [...owner, ...abridged(lines), `${host} is NOT safe to restart. ${advice}`];
}
