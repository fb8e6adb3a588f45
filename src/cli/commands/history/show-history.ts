import { EXIT } from '../../../platform/errors.js';
import type { HistoryOptions } from '../../client/options.js';
import { askGroupNames, askHistory } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import { renderHistory } from '../../tables/history-table.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { printable } from '../../../platform/values/printable.js';

/** `ts history`: the changes of each group, with their reasons. */
export async function showHistory(io: Io, options: HistoryOptions): Promise<number> {
  const groups = await askMonitors(io, options, async (client) => {
    const names = await askGroupNames(client, options.group);
    return Promise.all(names.map((group) => askHistory(client, group, options.last)));
  });
  if (options.json === true) {
    io.stdout.write(renderJson({ groups }));
    return EXIT.ok;
  }
  const texts = groups.map(({ group, history }) => {
    const heading = groups.length === 1 ? '' : `Group: ${printable(group)}\n`;
    return heading + renderHistory(history, styleOf(io, options));
  });
  io.stdout.write(texts.join('\n'));
  return EXIT.ok;
}
