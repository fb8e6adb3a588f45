// Polls groups until they are healthy or `--timeout` expires.

import type { FactDocument } from '../../../api/fact.js';
import type { GroupDocument } from '../../../api/group.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { askMonitors, type ChangeOptions } from '../../client/session.js';
import { askGroups } from '../../client/questions.js';
import type { Io } from '../../terminal/io.js';

export interface WaitOptions extends ChangeOptions {
  readonly timeout: string | undefined;
}

/** The value of `--timeout`, in ms. Throws AppError E_USAGE. */
export function readWaitMs({ timeout = '600' }: WaitOptions): number {
  if (/^[1-9]\d{0,6}$/.test(timeout)) return 1000 * Number(timeout);
  throw new AppError('E_USAGE', `--timeout needs a whole number of seconds, not "${timeout}"`, {
    hint: 'Leave it out to wait for 600 s.',
  });
}

/** What is not well in the group, in few words; null if all is. `drained`: a host whose drain does not count. */
export function troubleOf(document: GroupDocument, drained: string | null): string | null {
  const { group, state, phase, servers } = document;
  // A receiver of notifications that is down endangers no service.
  const isHarmless = ({ kind, monitor }: FactDocument): boolean =>
    kind === 'channel-failing' || (kind === 'host-drained' && splitAddress(String(monitor)).host === drained);
  const notes = document.notes.filter((note) => !isHarmless(note));
  const isOnlyNoted = state === 'degraded' && phase === 'stable' && notes.length === 0;
  const isWhole =
    servers.every(({ status }) => status.kind === 'ok') && document.monitors.every((each) => each.is_live);
  if (state === 'ok' || (isOnlyNoted && isWhole)) return null;
  const ill = servers.filter(({ is_ok }) => !is_ok).map(({ server, status }) => `${server} ${status.text}`);
  return `${group}: ${ill.length > 0 ? ill.join(', ') : (notes[0]?.text ?? state)}`;
}

/** Waits until nothing is missing, and prints each new reason. Throws AppError E_TIMEOUT after `--timeout`. */
export async function awaitAll(io: Io, options: WaitOptions, missing: () => Promise<string | null>): Promise<void> {
  const timers = io.timers ?? systemTimers;
  const untilMs = timers.nowMs() + readWaitMs(options);
  for (let told = ''; ; await pause(timers, 250)) {
    const reason = await missing().catch((error: unknown) => {
      if (error instanceof AppError && error.code !== 'E_UNAUTHORIZED') return error.message.replace(/\s+/g, ' ');
      throw error;
    });
    if (reason === null) return;
    if (timers.nowMs() >= untilMs)
      throw new AppError('E_TIMEOUT', `timed out: ${reason}`, {
        hint: 'ts show server says what to repair.',
      });
    if (reason !== told)
      (options.json === true ? io.stderr : io.stdout).write(`waiting: ${printable((told = reason))}\n`);
  }
}

/** The groups that `--group` names, or all. */
export function readGroups(io: Io, options: WaitOptions): Promise<readonly GroupDocument[]> {
  return askMonitors(io, options, (client) => askGroups(client, options.group));
}
