import { findServer, type Found } from '../../client/find-server.js';
import { exitCodeOf } from '../../terminal/exit-code.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { askGroups } from '../../client/questions.js';
import { renderServerDetail } from '../../tables/server-detail.js';
import { renderServerTables } from '../../tables/server-table.js';
import { askMonitors } from '../../client/session.js';
import type { ShowOptions, ShowServerOptions } from '../../client/options.js';

/** `ts show server [ADDRESS]`: the table of every group, or all about one server. */
export async function showServer(io: Io, address: string | undefined, options: ShowServerOptions): Promise<number> {
  const groups = await askMonitors(io, options, (client) => askGroups(client, options.group));
  if (address !== undefined) return showOne(io, findServer(groups, address), options);
  const style = { ...styleOf(io, options), isWide: options.wide === true };
  io.stdout.write(options.json === true ? renderJson({ groups }) : renderServerTables(groups, style));
  return exitCodeOf(groups.map(({ state }) => state));
}

function showOne(io: Io, { group, server }: Found, options: ShowOptions): number {
  const content = { group: group.group, state: group.state, server };
  io.stdout.write(
    options.json === true ? renderJson(content) : renderServerDetail(group, server, styleOf(io, options)),
  );
  return exitCodeOf([group.state]);
}
