import { exitCodeOf } from '../../terminal/exit-code.js';
import { renderPauses } from '../../tables/pause-lines.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { renderLeaseTables } from '../../tables/lease-table.js';
import type { ShowOptions } from '../../client/options.js';
import { askGroups } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts show lease`: whether the master may take writes, for how much longer, and which monitors promised that. */
export async function showLease(io: Io, options: ShowOptions): Promise<number> {
  const groups = await askMonitors(io, options, (client) => askGroups(client, options.group));
  const content = {
    groups: groups.map(({ group, state, master, lease, asked }) => ({ group, state, master, lease, asked })),
  };
  io.stdout.write(
    options.json === true
      ? renderJson(content)
      : renderLeaseTables(groups, styleOf(io, options)) + renderPauses(groups),
  );
  return exitCodeOf(groups.map(({ state }) => state));
}
