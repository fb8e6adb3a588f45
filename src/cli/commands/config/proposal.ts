// Turns a wanted configuration into a request: signs the rights that it needs, and encrypts its credential.

import { sharedPartOf } from '../../../config/file/document.js';
import type { GivenCredential } from '../../../config/cluster/stored-credentials.js';
import { rightsIn, signPermit } from '../../../config/permits.js';
import { isLoopback, type Address } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { seal } from '../../../platform/seal.js';
import type { ConfigBody, ConfigOptions } from '../../client/cluster-config.js';
import { readAuthorityKey } from '../../client/host-config.js';
import { findOperator, readNamedConfig, type CommonOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';

export interface Proposal extends Omit<ConfigBody, 'credential' | 'permit'> {
  readonly credential?: GivenCredential;
  /** Signed if this is root on a host. They must come from the operator's own input, and never from a monitor. */
  readonly rights?: readonly string[];
}

/**
 * The rights that the operator has `typed`, as far as the `wanted` configuration needs them and the `current` one does
 * not. Each is a whole or partial document.
 */
export function addedRights(typed: unknown, wanted: unknown, current: unknown): readonly string[] {
  const [own = [], needed, known] = [typed, wanted, current].map((each) => new Set(rightsIn(sharedPartOf(each))));
  return [...own].filter((right) => needed?.has(right) === true && known?.has(right) !== true);
}

/** @throws AppError E_UNAUTHORIZED if the credential cannot be sent safely */
export async function bodyOf(
  io: Io,
  options: CommonOptions & Pick<ConfigOptions, 'dryRun'>,
  { credential, rights = [], ...given }: Proposal,
  { monitor, publicKey }: { readonly monitor: Address; readonly publicKey: string },
): Promise<ConfigBody> {
  const key = rights.length === 0 ? null : await readAuthorityKey(await readNamedConfig(io, options));
  // A monitor can keep whatever root has signed, even if the change is not made.
  const permit = key && (options.dryRun === true ? { rights, signature: '' } : signPermit([key], rights));
  const signed = { ...given, ...(permit && { permit }) };
  if (credential === undefined) return signed;
  const { secrets } = await findOperator(io, options);
  // Without the secret, another machine could pose as the monitor, and substitute its own key.
  if (secrets.length === 0 && !isLoopback(monitor.host)) {
    throw new AppError('E_UNAUTHORIZED', 'a password or URL can be sent only with the cluster secret', {
      hint: 'Nothing was changed. Run the command as root on a host of the cluster.',
    });
  }
  return { ...signed, credential: seal(JSON.stringify(credential), publicKey, secrets) };
}
