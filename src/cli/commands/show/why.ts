import type { ShowOptions } from '../../client/options.js';
import { askGroups, askWhy } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import { renderWhy } from '../../tables/why-tables.js';
import { exitCodeOf } from '../../terminal/exit-code.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { printable } from '../../../platform/values/printable.js';

/** `ts why`: what happened last to the master of each group, and what would happen next. */
export async function showWhy(io: Io, options: ShowOptions): Promise<number> {
  const groups = await askMonitors(io, options, async (client) => {
    const documents = await askGroups(client, options.group);
    return Promise.all(
      documents.map(async ({ group, state, notes }) => ({ state, notes, ...(await askWhy(client, group)) })),
    );
  });
  const texts = groups.map(
    (each) => (groups.length === 1 ? '' : `Group: ${printable(each.group)}\n`) + renderWhy(each, styleOf(io, options)),
  );
  io.stdout.write(options.json === true ? renderJson({ groups }) : texts.join('\n'));
  return exitCodeOf(groups.map(({ state }) => state));
}
