import { exitCodeOf } from '../../terminal/exit-code.js';
import { renderPauses } from '../../tables/pause-lines.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { renderMonitorTables } from '../../tables/monitor-table.js';
import type { ShowOptions } from '../../client/options.js';
import { askGroups } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts show monitor`: which monitors vote, which are heard, and for whom each one voted. */
export async function showMonitor(io: Io, options: ShowOptions): Promise<number> {
  const groups = await askMonitors(io, options, (client) => askGroups(client, options.group));
  const content = { groups: groups.map(({ group, state, monitors, asked }) => ({ group, state, monitors, asked })) };
  io.stdout.write(
    options.json === true
      ? renderJson(content)
      : renderMonitorTables(groups, styleOf(io, options)) + renderPauses(groups),
  );
  return exitCodeOf(groups.map(({ state }) => state));
}
