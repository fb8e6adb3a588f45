// `ts restart`: the replicas one at a time, and then the master by a switchover, which restarts it as a replica. A limit
// that standbys must match can be lowered only by a restart of the master itself, after which the replicas follow.

import type { ServerDocument } from '../../../api/server.js';
import { errorCode } from '../../../platform/errors.js';
import { previewFailover } from '../../client/requests.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { Operation, isInService, withAdvice, type OperationOptions } from './operation.js';

export async function restart(io: Io, options: OperationOptions, address: string | undefined): Promise<number> {
  const [operation, only] =
    address === undefined ? [await Operation.open(io, options)] : await Operation.at(io, options, address);
  const { servers } = await operation.read();
  const selected = only === undefined ? servers : [only];
  for (const { host } of selected)
    await operation.check(host, { kind: 'restart', force: options.force }).catch((error: unknown) => {
      throw errorCode(error) === 'E_UNREACHABLE'
        ? withAdvice(error, 'To restart another server: ts restart ADDRESS')
        : error;
    });
  const [master, replicas] = [
    selected.find(({ role }) => role === 'master'),
    selected.filter(({ role }) => role !== 'master'),
  ];
  const switchover = master === undefined ? null : await previewSwitchover(operation);
  const canSwitch = switchover !== null;
  if (options.dryRun === true) {
    for (const { server } of replicas) operation.say(`${server} would be restarted.`);
    const how = canSwitch
      ? 'by a switchover, or in place if a limit such as max_connections was lowered'
      : 'in place, which stops writes';
    if (master !== undefined) operation.say(`The master ${master.server} would be restarted ${how}.`);
    operation.say(switchover ?? '');
    return operation.finish(false);
  }
  if (canSwitch) operation.say(`Forecast for the last step: ${switchover}`);
  let waiting = await restartEach(operation, replicas);
  if (canSwitch && waiting.length === 0) {
    operation.say(await operation.change('/failover', { planned: true }, ['E_NO_REPLICA']));
    await operation.awaitServers(servers.filter(isInService).map(({ host }) => host));
  } else if (master !== undefined) {
    await whilePaused(operation, () => restartEach(operation, [master]));
    await operation.awaitServers(replicas.map(({ host }) => host));
    waiting = await restartEach(operation, waiting);
  }
  for (const { server } of waiting)
    operation.say(
      `warning: ${server} runs with a higher limit than it is configured for, because the master does. Lower it on all servers, and run ts restart.`,
    );
  operation.say(`Restarted ${selected.map(({ server }) => server).join(', ')}.`);
  return operation.finish(true);
}

/** Null if there is no successor. */
async function previewSwitchover({ io, options }: Operation): Promise<string | null> {
  try {
    return await withMonitor(io, options, (client) => previewFailover(client, options.group, { planned: true }));
  } catch (error) {
    if (errorCode(error) === 'E_NO_REPLICA') return null;
    throw error;
  }
}

/** Stops at the first failure. Returns the servers whose settings wait for the master. */
async function restartEach(
  operation: Operation,
  servers: readonly ServerDocument[],
): Promise<readonly ServerDocument[]> {
  const waiting = [];
  for (const each of servers) {
    const request = { kind: 'restart', force: operation.options.force } as const;
    const job = await operation.run(each.host, request, `Restarting ${each.server}`).catch((error: unknown) => {
      throw withAdvice(error, 'No further server was restarted. Correct the cause, and repeat the command.');
    });
    if (job.awaits_master) waiting.push(each);
    await operation.awaitServers([each.host]);
  }
  return waiting;
}

/** An operator's own pause is left as it is. */
async function whilePaused(operation: Operation, work: () => Promise<unknown>): Promise<void> {
  const isPaused = (await operation.read()).notes.some(({ kind }) => kind === 'paused');
  if (!isPaused) await operation.change('/pause', { for: '5m', reason: 'restart of the master' });
  try {
    await work();
  } finally {
    if (!isPaused) await operation.change('/resume', {});
  }
}
