// Runs changes that the monitors cannot preview. A dry run checks what the group document allows, and describes the
// request that would be sent.

import type { GroupDocument } from '../../api/group.js';
import { AppError, EXIT } from '../../platform/errors.js';
import { printable } from '../../platform/values/printable.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { fetchGroup, resolveGroup } from '../client/requests.js';
import { withMonitor, type ChangeOptions } from '../client/session.js';
import type { Io } from '../terminal/io.js';
import { renderDone } from '../terminal/json-output.js';

interface GroupChange {
  /** Completes "Would request to ...". Throws an AppError if the request would be refused. */
  readonly describe: (group: GroupDocument) => string;
  /** Returns the monitor's description of the result. */
  readonly send: (client: MonitorClient, group: string) => Promise<string>;
}

export async function changeGroup(io: Io, options: ChangeOptions, { describe, send }: GroupChange): Promise<number> {
  const text = await withMonitor(io, options, async (client) => {
    const name = await resolveGroup(client, options.group);
    if (options.dryRun !== true) return send(client, name);
    const group = await fetchGroup(client, name);
    const nonMember = group.notes.find(({ kind }) => kind === 'not-member');
    if (nonMember !== undefined) throw new AppError('E_NOT_MEMBER', nonMember.text);
    return printable(`Would request to ${describe(group)}. The monitors may still refuse.`);
  });
  io.stdout.write(renderDone(text, options));
  return EXIT.ok;
}

export function requireQuorum({ group, has_quorum }: GroupDocument): void {
  if (!has_quorum) throw new AppError('E_NO_QUORUM', `${group} has no quorum`, { hint: 'See ts check quorum.' });
}
