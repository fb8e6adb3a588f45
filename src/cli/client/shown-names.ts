// Lets an operator give a host by the name that `ts status` shows for it.

import { isIP } from 'node:net';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import type { Io } from '../terminal/io.js';
import { fetchStatus } from './requests.js';
import { withMonitor, type CommonOptions } from './session.js';

/** Replaces each shown name in a command's arguments with the host's address. The command judges all other words. */
export async function withAddressesForNames(
  io: Io,
  options: CommonOptions,
  args: readonly unknown[],
): Promise<readonly unknown[]> {
  if (args.flat().every((word) => nameIn(word) === null)) return args;
  const { hosts } = await withMonitor(io, options, fetchStatus).catch((error: unknown) => {
    // The command may ask other monitors, and otherwise reports the same failure.
    if (error instanceof AppError) return { hosts: [] };
    throw error;
  });
  const replace = (word: unknown): unknown => {
    const given = nameIn(word);
    const found = hosts.find(({ host }) => host === given?.name) ?? hosts.find(({ name }) => name === given?.name);
    if (given === null || found === undefined) return word;
    return given.port === undefined ? found.host : joinAddress(found.host, Number(given.port));
  };
  return args.map((arg) => (Array.isArray(arg) ? arg.map(replace) : replace(arg)));
}

function nameIn(word: unknown): { readonly name: string; readonly port: string | undefined } | null {
  const [, name, port] = (typeof word === 'string' && /^([\w.-]+)(?::(\d+))?$/.exec(word)) || [];
  return name === undefined || isIP(name) !== 0 ? null : { name, port };
}
