import { EXIT } from '../../../platform/errors.js';
import type { ReplaceOptions } from '../../client/options.js';
import { askFailover, askOnlyGroup, askOrder } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { awaitAll, readGroups, readWaitMs } from './await-groups.js';

/** `ts init`: lets a failed master become a replica, waits until it has caught up, and makes it the master again. */
export async function init(io: Io, given: ReplaceOptions): Promise<number> {
  readWaitMs(given);
  const group = await askMonitors(io, given, (client) => askOnlyGroup(client, given.group));
  const options = { ...given, group };
  const say = (line: string): void => void io.stdout.write(`${line}\n`);
  const [found] = await readGroups(io, options);
  const failed = found?.servers.find(({ status }) => status.kind === 'failed')?.server;
  if (found === undefined || failed === undefined || found.master === null) {
    say('No server has failed: there is nothing to do.');
    return EXIT.ok;
  }
  const { master, order } = found;
  const setOrder = (wanted: readonly string[]) => askMonitors(io, options, (client) => askOrder(client, group, wanted));
  if (found.state === 'no-master') {
    say(await askMonitors(io, options, (client) => askFailover(client, group, 0)));
    return EXIT.ok;
  }
  // Only the first server of the order waits for an operator.
  await setOrder([master, ...order.filter((server) => server !== master)]);
  say(`${failed} may become a replica. If this command is interrupted, finish with: ts add server ${order.join(' ')}`);
  await awaitAll(io, options, async () => {
    const server = (await readGroups(io, options))[0]?.servers.find((each) => each.server === failed);
    return server?.is_ok === true ? null : `${failed} ${server?.status.text ?? 'was removed'}`;
  });
  say(await setOrder(order));
  return EXIT.ok;
}
