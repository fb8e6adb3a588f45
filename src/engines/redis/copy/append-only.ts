import type { ServerId } from '../../../../sentinel/index.js';
import { launcherFor } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';
import type { CopyRequest } from '../../contract/diverged-writes.js';
import { copyAppendOnlyFile } from './append-only-file.js';

export interface AppendOnlyOptions {
  readonly server: ServerId;
  /** The server's setting `appendonly`; null when it does not tell. */
  readonly appendonly: string | null;
  readonly request: CopyRequest;
  readonly timers: Timers;
}

/**
 * Copies the end of the append-only file: the last writes as commands in their order, which the data alone do not show.
 * Returns a remark when this fails. The copy goes on, because the data are complete without it.
 */
export async function copyAppendOnly(options: AppendOnlyOptions): Promise<string | null> {
  const { server, appendonly, request, timers } = options;
  if (appendonly === null) return 'the server does not tell whether it has an append-only file';
  if (appendonly !== 'yes') return null;
  if (!request.isOnThisHost) return 'the append-only file is on another host';
  const launcher = launcherFor('quorate-process');
  const problem = await copyAppendOnlyFile({ launcher, server, timers }, () => request.open('appendonly.tail'));
  return problem === null ? null : `the append-only file: ${problem}`;
}
