// `ts rotate secret` and `ts rotate password`.

import { AppError } from '../../../platform/errors.js';
import { seal } from '../../../platform/seal.js';
import { whyNotRotatable } from '../../../platform/secrets.js';
import { fetchConfig } from '../../client/cluster-config.js';
import { resolveGroup } from '../../client/requests.js';
import { findOperator, withMonitor, type ChangeOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { readValueFile } from '../../terminal/value-file.js';
import { runOperation } from '../operations/follow.js';

export function rotateSecret(io: Io, options: ChangeOptions & { readonly secretFile: string | undefined }) {
  return rotate(io, options, options.secretFile);
}

export async function rotatePassword(
  io: Io,
  options: ChangeOptions & { readonly passwordFile: string | undefined; readonly finish: true | undefined },
): Promise<number> {
  const group = await withMonitor(io, options, (client) => resolveGroup(client, options.group));
  return rotate(io, { ...options, group }, options.passwordFile);
}

/** Without a group, rotates the cluster secret. `file` holds the new value. */
async function rotate(
  io: Io,
  options: ChangeOptions & { readonly finish?: true | undefined },
  file: string | undefined,
) {
  const value =
    file === undefined ? null : await readValue(io, options, { file, isSecret: options.group === undefined });
  const { secrets } = await findOperator(io, options);
  return runOperation(io, options, async (client) => ({
    kind: 'rotate',
    finish: options.finish,
    sealed: value === null ? undefined : seal(value, (await fetchConfig(client)).public_key, secrets),
  }));
}

async function readValue(io: Io, options: ChangeOptions, { file, isSecret }: { file: string; isSecret: boolean }) {
  const value = readValueFile(file);
  const problem = whyNotRotatable(value, isSecret);
  if (problem !== null) throw new AppError('E_USAGE', `the content of ${file} ${problem}`);
  if ((await findOperator(io, options)).secrets.length > 0) return value;
  throw new AppError('E_UNAUTHORIZED', `the content of ${file} can be sent only with the cluster secret`, {
    hint: 'Run the command as root on a host of the cluster, or omit the file to generate a value.',
  });
}
