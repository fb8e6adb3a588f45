import { AppError, EXIT } from '../../../platform/errors.js';
import { parseAddress } from '../../../platform/endpoint/host-port.js';
import type { GroupDocument } from '../../../api/group.js';
import type { Io } from '../../terminal/io.js';
import { renderDone } from '../../terminal/json-output.js';
import type { DryRunOptions, GroupOptions, ShowOptions } from '../../client/options.js';
import { orderAdvice } from './order-advice.js';
import { askGroups, askOnlyGroup, askOrder, askOrderPreview } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts add server A B C`: sets the order; its first server becomes master. */
export async function addServer(
  io: Io,
  addresses: readonly string[],
  options: DryRunOptions & ShowOptions,
): Promise<number> {
  for (const address of addresses) parseAddress(address);
  const ask = options.dryRun === true ? askOrderPreview : askOrder;
  try {
    const done = await askMonitors(io, options, async (client) =>
      ask(client, await askOnlyGroup(client, options.group), addresses),
    );
    io.stdout.write(renderDone(done, options));
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AppError) || !EXPLAINED.has(error.code)) throw error;
    const group = await askMember(io, options);
    throw (group && orderAdvice(group, addresses, error)) ?? error;
  }
}

const EXPLAINED: ReadonlySet<string> = new Set([
  'E_UNKNOWN_SERVER',
  'E_MISSING_SERVER',
  'E_NO_QUORUM',
  'E_NOT_ELIGIBLE',
]);

/** The group as a member knows it; null when no member answers. A host that waits to be added has no table yet. */
async function askMember(io: Io, options: GroupOptions): Promise<GroupDocument | null> {
  try {
    return await askMonitors(io, options, async (client) => {
      const [group] = await askGroups(client, await askOnlyGroup(client, options.group));
      if (group !== undefined && group.last_changed_at !== null) return group;
      throw new AppError('E_NOT_MEMBER', 'this monitor has no table yet');
    });
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}
