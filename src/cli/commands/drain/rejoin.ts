// Returns a failed master to service in a group with `rejoin: manual`.

import { EXIT } from '../../../platform/errors.js';
import { askMonitors } from '../../client/session.js';
import { askFailover, askOnlyGroup, askOrder, askFailoverPreview } from '../../client/questions.js';
import type { Io } from '../../terminal/io.js';
import { awaitAll, readGroups, readWaitMs, type WaitOptions } from './await-groups.js';
import { renderDone } from '../../terminal/json-output.js';

/** `ts rejoin`: lets a failed master become a replica, waits until it has caught up, and makes it the master again. */
export async function rejoin(io: Io, given: WaitOptions): Promise<number> {
  readWaitMs(given);
  const group = await askMonitors(io, given, (client) => askOnlyGroup(client, given.group));
  const options = { ...given, group };
  const say = (line: string): void => void (options.json === true ? io.stderr : io.stdout).write(`${line}\n`);
  const finish = (text: string): number => {
    io.stdout.write(renderDone(text, options));
    return EXIT.ok;
  };
  const [found] = await readGroups(io, options);
  const failed = found?.servers.find(({ status }) => status.kind === 'failed')?.server;
  if (found === undefined || failed === undefined || found.master === null) {
    return finish('No server has failed: there is nothing to do.');
  }
  const { master, order } = found;
  const setOrder = (wanted: readonly string[]) => askMonitors(io, options, (client) => askOrder(client, group, wanted));
  if (found.state === 'no-master') {
    const ask = options.dryRun === true ? askFailoverPreview : askFailover;
    return finish(await askMonitors(io, options, (client) => ask(client, group, { accept_loss_bytes: 0 })));
  }
  if (options.dryRun === true)
    return finish(`${failed} would become a replica, catch up, and take over from ${master}.`);
  // Only the first server of the order waits for an operator.
  await setOrder([master, ...order.filter((server) => server !== master)]);
  say(`${failed} may become a replica. If this command is interrupted, finish with: ts add server ${order.join(' ')}`);
  await awaitAll(io, options, async () => {
    const server = (await readGroups(io, options))[0]?.servers.find((each) => each.server === failed);
    return server?.is_ok === true ? null : `${failed} ${server?.status.text ?? 'was removed'}`;
  });
  return finish(await setOrder(order));
}
