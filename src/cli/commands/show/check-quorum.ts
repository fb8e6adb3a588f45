import { EXIT } from '../../../platform/errors.js';
import type { GroupDocument } from '../../../api/group.js';
import type { Io } from '../../terminal/io.js';
import type { GroupOptions } from '../../client/options.js';
import { printable } from '../../../platform/values/printable.js';
import { askGroups } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts check quorum`: whether enough monitors are live to replace a master. */
export async function checkQuorum(io: Io, options: GroupOptions): Promise<number> {
  const groups = await askMonitors(io, options, (client) => askGroups(client, options.group));
  for (const group of groups) io.stdout.write(`${printable(verdict(group))}\n`);
  return Math.max(EXIT.ok, ...groups.map(exitCodeOfQuorum));
}

function verdict(group: GroupDocument): string {
  const live = countVoting(group);
  const needed = Math.max(group.majority, group.quorum);
  const counts = `${live} of ${group.monitors.length} monitors vote, ${needed} needed`;
  if (!group.has_quorum) return `${group.group}: no quorum: ${counts}; a lost master is not replaced`;
  const spare = live - needed;
  if (spare <= 0) return `${group.group}: quorum, but no further monitor may fail: ${counts}`;
  return `${group.group}: quorum, and ${spare} more ${spare === 1 ? 'monitor' : 'monitors'} may fail: ${counts}`;
}

function exitCodeOfQuorum(group: GroupDocument): number {
  if (!group.has_quorum) return EXIT.noQuorum;
  return countVoting(group) < group.monitors.length ? EXIT.degraded : EXIT.ok;
}

function countVoting({ monitors }: GroupDocument): number {
  return monitors.filter(({ is_live, muted }) => is_live && muted === null).length;
}
