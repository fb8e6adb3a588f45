import { splitAddress } from '../../../endpoint/host-port.js';
import type { GroupDocument } from '../../../api/documents/group.js';
import type { ServerDocument } from '../../../api/documents/server.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import type { DryRunOptions } from '../../client/options.js';
import { askGroups, askOnlyGroup, askRemoveMember } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { printable } from '../../../values/printable.js';
import { evenText } from '../../../texts/refusals.js';

export interface ResetOptions extends DryRunOptions {
  readonly yes?: boolean;
}

/**
 * `ts reset-cluster`: removes the hosts that do not answer, one by one, as `ts remove host` does. The monitors refuse what
 * would be unsafe. Ends with the first refusal.
 */
export async function resetCluster(io: Io, options: ResetOptions): Promise<number> {
  const tell = (text: string): void => void io.stdout.write(`${printable(text)}\n`);
  return askMonitors(io, options, async (client) => {
    const name = await askOnlyGroup(client, options.group);
    const findGone = async () => (await askGroups(client, name)).flatMap(goneHosts);
    const gone = await findGone();
    if (gone.length === 0) {
      tell(`Every host of ${name} answers: there is nothing to remove.`);
      return EXIT.ok;
    }
    const effects = (await askGroups(client, name)).flatMap((group) => effectsOf(gone, group));
    if (options.dryRun === true) {
      tell(`Hosts that do not answer, and would be removed one by one: ${gone.join(', ')}`);
      for (const effect of effects) tell(effect);
      return EXIT.ok;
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
    return EXIT.ok;
  });
}

/** Which refusals are certain; the monitors look for more reasons. Without any: what the removal means for the votes. */
function effectsOf(gone: readonly string[], group: GroupDocument): readonly string[] {
  const refusals: string[] = [];
  if (!group.has_quorum) refusals.push('Now each removal would be refused: too few monitors are present.');
  const master = group.servers.find(({ role, host }) => role === 'master' && gone.includes(host));
  if (master !== undefined) refusals.push(`The removal of ${master.host} would be refused: it is the master.`);
  if (refusals.length > 0) return refusals;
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
