// `ts reinit`: rebuilds one replica.

import type { Io } from '../../terminal/io.js';
import { Operation, withAdvice, type OperationOptions } from './operation.js';

export async function reinit(io: Io, options: OperationOptions, address: string): Promise<number> {
  const [operation, { server, host, master }] = await Operation.at(io, options, address);
  const request = { kind: 'reinit', force: options.force } as const;
  await operation.check(host, request);
  const plan = `The data of ${server} will be discarded, with any writes that only it has, and copied from ${master}.`;
  if (!(await operation.confirm([plan]))) return operation.finish(false);
  operation.say((await operation.run(host, request, `Reinitializing ${server}`)).text);
  await operation.awaitServers([host]).catch((error: unknown) => {
    throw withAdvice(error, 'The copy continues.');
  });
  operation.say(`${server} is a healthy replica again.`);
  return operation.finish(true);
}
