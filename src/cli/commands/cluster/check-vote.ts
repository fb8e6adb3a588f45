// `ts check quorum --local`: whether this host's monitor votes. The package waits for this after a restart.

import type { GroupDocument } from '../../../api/group.js';
import { EXIT } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import { fetchGroups } from '../../client/requests.js';
import { findLocalMonitor, withMonitor, type ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';

export async function checkVote(io: Io, options: ShowOptions): Promise<number> {
  const monitor = [await findLocalMonitor(io, options)];
  const groups = await withMonitor(io, { ...options, monitor }, (client) => fetchGroups(client, options.group));
  const results = groups.map((group) => ({ group: group.group, ...verdictOf(group) }));
  if (options.json === true) io.stdout.write(renderJson({ groups: results }));
  else for (const { group, text } of results) io.stdout.write(`${printable(`${group}: ${text}`)}\n`);
  return results.every(({ is_ready }) => is_ready) ? EXIT.ok : EXIT.degraded;
}

function verdictOf({ monitors, responder, has_quorum, lease }: GroupDocument): { is_ready: boolean; text: string } {
  const self = monitors.find(({ monitor }) => monitor === responder.monitor);
  const notReady = (reason: string) => ({ is_ready: false, text: `this monitor does not vote: ${reason}` });
  if (self === undefined) return { is_ready: true, text: 'this monitor is not a member' };
  if (self.muted !== null) return notReady(self.muted.text);
  if (!has_quorum) return notReady('it reaches too few monitors for a quorum');
  if (lease.abstains_ms > 0) return notReady(`it waits ${Math.ceil(lease.abstains_ms / 1000)} s for a lease to expire`);
  return { is_ready: true, text: 'this monitor votes' };
}
