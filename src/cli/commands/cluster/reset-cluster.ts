import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { GroupDocument } from '../../../api/group.js';
import type { ServerDocument } from '../../../api/server.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { factDocumentSchema, type FactDocument } from '../../../api/fact.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { askMonitors, type ChangeOptions } from '../../client/session.js';
import { retry } from '../../client/retry.js';
import { renderJson } from '../../terminal/json-output.js';
import { askGroups, askOnlyGroup, askRemoveMember, groupPath } from '../../client/questions.js';
import type { Io } from '../../terminal/io.js';
import { printable } from '../../../platform/values/printable.js';
import { evenText } from '../../../texts/refusals.js';
import { doneDocumentSchema } from '../../../api/change.js';

interface ConfirmedOptions extends ChangeOptions {
  readonly yes: boolean | undefined;
}

type Tell = (text: string) => void;

/** Every request is an entry in the history, so it is not repeated often. No lease lasts longer than the limit. */
const PATIENCE = { codes: ['E_BUSY'], timeoutMs: 3_600_000, everyMs: 2000 } as const;

/** `ts reset-cluster`: removes the hosts that do not answer; by a reset in the groups that have lost their majority. */
export async function resetCluster(io: Io, options: ConfirmedOptions): Promise<number> {
  const told: string[] = [];
  const tell = (text: string): void => {
    told.push(text);
    (options.json === true ? io.stderr : io.stdout).write(`${printable(text)}\n`);
  };
  const previews = await askMonitors(io, options, async (client) => {
    const found = await previewResets(client, options);
    if (found.length > 0) await reset(io, client, found, { ...options, tell });
    else await removeGone(client, options, tell);
    return found;
  });
  const result = { done: options.dryRun !== true, text: told.join('\n'), previews };
  if (options.json === true) io.stdout.write(renderJson(result));
  return EXIT.ok;
}

type ResetPreview = FactDocument & { readonly group: string };

/** What a reset would do in each group that the monitors lead and that has no majority. Rejects as the reset would. */
async function previewResets(client: MonitorClient, options: ConfirmedOptions): Promise<readonly ResetPreview[]> {
  const previews: ResetPreview[] = [];
  for (const { group, has_quorum } of await askGroups(client, options.group)) {
    if (has_quorum) continue;
    const preview = await client
      .get(`${groupPath(group)}/preview?reset`, factDocumentSchema)
      .catch((error: unknown) => {
        if (error instanceof AppError && error.code === 'E_ONLY_WATCHED') return null;
        throw error;
      });
    if (preview?.kind === 'reset') previews.push({ ...preview, group });
  }
  return previews;
}

async function reset(
  io: Io,
  client: MonitorClient,
  previews: readonly ResetPreview[],
  { dryRun, yes, tell }: ConfirmedOptions & { readonly tell: Tell },
): Promise<void> {
  const lines = previews.map(({ group, text }) => `${group}: ${text}`);
  if (dryRun !== true && yes !== true) {
    throw new AppError('E_USAGE', 'the majority of the monitors does not answer', {
      hint: [...lines, 'To confirm, repeat the command with --yes.'].join('\n'),
    });
  }
  lines.forEach(tell);
  if (dryRun === true) return;
  // All groups wait at the same time.
  const left = new Set(previews.map(({ group }) => group));
  await retry(io, PATIENCE, async () => {
    let waiting: AppError | null = null;
    for (const group of left) {
      try {
        const path = `${groupPath(group)}/members/reset`;
        tell(`${group}: ${(await client.change('POST', path, { body: {}, read: doneDocumentSchema })).text}`);
        left.delete(group);
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'E_BUSY') throw error;
        waiting ??= error;
      }
    }
    if (waiting !== null) throw waiting;
  });
  for (const { group } of previews) tell(await awaitMaster(io, client, group));
}

function awaitMaster(io: Io, client: MonitorClient, name: string): Promise<string> {
  return retry(io, { codes: ['E_NO_MASTER'], timeoutMs: 60_000 }, async () => {
    const [group] = await askGroups(client, name);
    if (group?.state === 'ok' || group?.state === 'degraded') return `${name}: ${group.master} takes writes.`;
    const hint = 'ts show server says why.';
    throw new AppError('E_NO_MASTER', `${name} has its new members, but takes no writes yet`, { hint });
  });
}

/** Removes the hosts one by one, as `ts remove host` does. The monitors refuse what would be unsafe. */
async function removeGone(client: MonitorClient, options: ConfirmedOptions, tell: Tell): Promise<void> {
  const name = await askOnlyGroup(client, options.group);
  const findGone = async () => (await askGroups(client, name)).flatMap(goneHosts);
  const gone = await findGone();
  if (gone.length === 0) {
    tell(`Every host of ${name} answers: there is nothing to remove.`);
    return;
  }
  const effects = (await askGroups(client, name)).flatMap((group) => effectsOf(gone, group));
  if (options.dryRun === true) {
    tell(`Hosts that do not answer, and would be removed one by one: ${gone.join(', ')}`);
    for (const effect of effects) tell(effect);
    return;
  }
  if (options.yes !== true) {
    throw new AppError('E_USAGE', `these hosts would be removed from ${name}: ${gone.join(', ')}`, {
      hint: [...effects, 'To confirm, repeat the command with --yes.'].join('\n'),
    });
  }
  for (const host of gone) {
    // A host may have come back in the meantime.
    if ((await findGone()).includes(host)) tell(await askRemoveMember(client, name, host));
  }
}

/** Which refusals are certain; the monitors look for more reasons. Without any: what the removal means for the votes. */
function effectsOf(gone: readonly string[], group: GroupDocument): readonly string[] {
  const master = group.servers.find(({ role, host }) => role === 'master' && gone.includes(host));
  if (master !== undefined) return [`The removal of ${master.host} would be refused: it is the master.`];
  const left = group.monitors.filter(({ monitor }) => !gone.includes(splitAddress(monitor).host)).length;
  const warning = evenText(left);
  return warning === null ? [] : [warning];
}

/** Hosts whose monitor is silent, and whose server no monitor reaches. */
function goneHosts({ monitors, servers }: GroupDocument): readonly string[] {
  const known = monitors.map(({ monitor, is_live }) => ({ host: splitAddress(monitor).host, isGone: !is_live }));
  const all = [...known, ...servers.map((server) => ({ host: server.host, isGone: isUnreached(server) }))];
  const answering = new Set(all.flatMap(({ host, isGone }) => (isGone ? [] : [host])));
  return [...new Set(all.map(({ host }) => host))].filter((host) => !answering.has(host));
}

function isUnreached({ evidence }: ServerDocument): boolean {
  return evidence.every(({ sees }) => sees === 'silent' || sees === 'refused');
}
