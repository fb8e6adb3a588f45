import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { splitAddress } from '../../../endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import type { DryRunOptions, ReplaceOptions } from '../../client/options.js';
import type { Io } from '../../terminal/io.js';
import { awaitAll, readGroups, readWaitMs, troubleOf } from './await-groups.js';
import { drain, undrain } from './drain.js';

/** `ts rolling -- COMMAND`: runs the command for each host while that host is drained. It stops at the first failure. */
export async function rolling(
  io: Io,
  command: readonly string[],
  options: ReplaceOptions & DryRunOptions,
): Promise<number> {
  readWaitMs(options);
  const groups = await readGroups(io, options);
  const [trouble] = groups.flatMap((group) => troubleOf(group) ?? []);
  if (trouble !== undefined)
    throw new AppError('E_UNSAFE', `not all is well: ${trouble}`, {
      hint: 'ts show server says what to repair first.',
    });
  const masters = groups.flatMap(({ master, servers }) => servers.filter(({ server }) => server === master));
  const countOn = (host: string): number => masters.filter((each) => each.host === host).length;
  const all = new Set(groups.flatMap(({ monitors }) => monitors.map(({ monitor }) => splitAddress(monitor).host)));
  const hosts = [...all].toSorted((a, b) => countOn(a) - countOn(b));
  for (const [place, host] of hosts.entries()) {
    const words = command.map((word) => word.replaceAll('{host}', host));
    io.stdout.write(`Host ${place + 1} of ${hosts.length}, ${host}: ${words.join(' ')}\n`);
    if (options.dryRun === true) continue;
    if ((await drain(io, host, options)) !== EXIT.ok) return EXIT.failed;
    await runFor(io, host, words);
    await awaitAll(io, options, () => undrain(io, host, options).then(() => null));
    await awaitAll(
      io,
      options,
      async () => (await readGroups(io, options)).flatMap((group) => troubleOf(group) ?? [])[0] ?? null,
    );
  }
  io.stdout.write(
    options.dryRun === true ? 'Nothing was changed.\n' : `All ${hosts.length} hosts are done, and all is well.\n`,
  );
  return EXIT.ok;
}

async function runFor({ env }: Io, host: string, [program = '', ...words]: readonly string[]): Promise<void> {
  const child = spawn(program, words, { stdio: 'inherit', env: { ...env, QUORATE_HOST: host } });
  const problem = await once(child, 'exit').then(
    () => (child.exitCode === 0 ? null : `it has ended with ${child.exitCode ?? child.signalCode}`),
    String,
  );
  if (problem === null) return;
  throw new AppError('E_UNSAFE', `the command for ${host} has failed: ${problem}`, {
    hint: `${host} is still drained, and the hosts after it are untouched. Repair it, then: ts undrain ${host}.`,
  });
}
