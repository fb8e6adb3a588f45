import { EXIT } from '../../../platform/errors.js';
import type { GroupOptions } from '../../client/options.js';
import { askOnlyGroup, groupPath } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { post } from './drain.js';

/** `ts rebalance`: asks a cluster to spread its leaders over its nodes. */
export async function rebalance(io: Io, options: GroupOptions): Promise<number> {
  const done = await askMonitors(io, options, async (client) =>
    post(client, `${groupPath(await askOnlyGroup(client, options.group))}/rebalance`),
  );
  io.stdout.write(`${done}\n`);
  return EXIT.ok;
}
