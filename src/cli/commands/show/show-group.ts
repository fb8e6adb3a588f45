import type { GroupSummary } from '../../../api/group.js';
import { AppError } from '../../../platform/errors.js';
import { exitCodeOf } from '../../terminal/exit-code.js';
import { renderGroupTable } from '../../tables/group-table.js';
import { renderPauses } from '../../tables/pause-lines.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import type { ShowOptions } from '../../client/options.js';
import { askGroupList, askGroups } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts show group`: one line per group. */
export async function showGroup(io: Io, options: ShowOptions): Promise<number> {
  const all = await askMonitors(io, options, askGroupList);
  const groups = all.filter(({ group }) => options.group === undefined || group === options.group);
  if (groups.length === 0 && options.group !== undefined) {
    throw new AppError('E_UNKNOWN_GROUP', `there is no group "${options.group}"`, {
      hint: `The groups are ${all.map(({ group }) => group).join(', ')}.`,
    });
  }
  io.stdout.write(options.json === true ? renderJson({ groups }) : renderGroupTable(groups, styleOf(io, options)));
  if (options.json !== true) await showPauses(io, options, groups);
  return exitCodeOf(groups.map(({ state }) => state));
}

/** A group in a pause is never `ok`. */
async function showPauses(io: Io, options: ShowOptions, groups: readonly GroupSummary[]): Promise<void> {
  const unwell = groups.filter(({ state }) => state !== 'ok');
  if (unwell.length === 0) return;
  const documents = await askMonitors(io, options, async (client) => {
    const answers = [];
    for (const { group } of unwell) answers.push(...(await askGroups(client, group)));
    return answers;
  });
  io.stdout.write(renderPauses(documents));
}
