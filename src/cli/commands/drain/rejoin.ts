// Returns a failed master to service in a group with `rejoin: manual`.

import { EXIT } from '../../../platform/errors.js';
import { withGroup } from '../../../texts/advice.js';
import { withMonitor } from '../../client/session.js';
import { requestFailover, resolveGroup, requestOrder, previewFailover } from '../../client/requests.js';
import type { Io } from '../../terminal/io.js';
import { awaitAll, readGroups, readTimeoutMs, type WaitOptions } from './await-groups.js';
import { renderDone } from '../../terminal/json-output.js';

/** Demotes the failed master to a replica, waits for it to catch up, and switches back to it. */
export async function rejoin(io: Io, given: WaitOptions): Promise<number> {
  readTimeoutMs(given);
  const group = await withMonitor(io, given, (client) => resolveGroup(client, given.group));
  const options = { ...given, group };
  const log = (line: string): void => void (options.json === true ? io.stderr : io.stdout).write(`${line}\n`);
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
  const setOrder = (wanted: readonly string[]) =>
    withMonitor(io, options, (client) => requestOrder(client, group, wanted));
  if (found.state === 'no-master') {
    const request = options.dryRun === true ? previewFailover : requestFailover;
    return finish(await withMonitor(io, options, (client) => request(client, group, { accept_loss_bytes: 0 })));
  }
  if (options.dryRun === true)
    return finish(`${failed} would become a replica, catch up, and take over from ${master}.`);
  // Only the first server in the order needs an operator to rejoin.
  await setOrder([master, ...order.filter((server) => server !== master)]);
  const lastStep = withGroup(`ts add server ${order.join(' ')}`, given.group ?? null);
  log(`${failed} is rejoining as a replica. If this command is interrupted, finish with: ${lastStep}`);
  await awaitAll(io, options, async () => {
    const server = (await readGroups(io, options))[0]?.servers.find((each) => each.server === failed);
    return server?.is_ok === true ? null : `${failed} ${server?.status.text ?? 'was removed'}`;
  });
  return finish(await setOrder(order));
}
