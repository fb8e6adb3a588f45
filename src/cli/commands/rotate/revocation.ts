// `ts remove host` and `ts replace host`. A host that leaves the cluster has its secret and the key of its certificate
// authority, so root replaces both afterwards.

import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { readHostFile } from '../../../config/read.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { listText } from '../../../texts/outcome-text.js';
import { unrevokedText } from '../../../texts/rotation-text.js';
import { fetchMembers } from '../../client/requests.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { localConfigFile } from '../host/local-config.js';
import { runOperation, type OperationOptions, type Submission } from '../operations/follow.js';
import { readAuthority } from '../setup/host.js';
import { localMonitorOf } from '../setup/invite.js';
import { rotateAuthority } from '../setup/succession.js';
import { rotateSecret } from './rotation.js';

export type RemovalOptions = OperationOptions & { readonly keepCredentials: true | undefined };

/** Returns the exit code of the removal. A revocation that cannot be made yet remains a notice of `ts status`. */
export async function removeHost(io: Io, options: RemovalOptions, request: Submission): Promise<number> {
  const code = await runOperation(io, options, request);
  if (code !== EXIT.ok || options.dryRun === true || options.keepCredentials === true) return code;
  // The monitor that was asked may be the removed one, and may have stopped since.
  const { unrevoked = [] } = (await withMonitor(io, options, fetchMembers).catch(() => null)) ?? {};
  if (unrevoked.length === 0) return code;
  // With --json, the removal has printed the only result.
  const output = options.json === true ? { ...io, stdout: io.stderr } : io;
  await revoke(output, options, unrevoked).catch((error: unknown) => {
    if (!(error instanceof AppError)) throw error;
    const { text, advice } = unrevokedText(unrevoked);
    io.stderr.write(`warning: ${text} It was not revoked: ${error.message}\n${advice}\n`);
  });
  return code;
}

/** The secret comes first, because a holder of the old one could otherwise still change the cluster. */
async function revoke(io: Io, options: RemovalOptions, hosts: readonly string[]): Promise<void> {
  const file = readHostFile(resolve(localConfigFile(io, options)), { hostName: hostname() });
  if (hosts.includes(file.config.address)) throw new AppError('E_NOT_MEMBER', 'this host is no longer a member');
  readAuthority(file);
  io.stdout.write(`Revoking the credentials of ${listText(hosts)} ...\n`);
  const local = { ...localMonitorOf(file), timeout: undefined, secretFile: undefined };
  // Its advice to save the secret does not apply: each host does so when it installs the authority.
  if ((await rotateSecret({ ...io, stdout: { write: () => true } }, local)) !== EXIT.ok)
    throw new AppError('E_NOT_READY', 'the rotation of the secret has failed');
  io.stdout.write('The cluster has a new secret.\n');
  await rotateAuthority(io, local);
  io.stdout.write(
    `The servers keep their passwords. To change those too, run: ${io.programName ?? 'ts'} rotate password\n`,
  );
}
