// Polls groups until they are healthy or `--timeout` expires.

import type { FactDocument } from '../../../api/fact.js';
import type { GroupDocument } from '../../../api/group.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { withMonitor, type ChangeOptions } from '../../client/session.js';
import { fetchGroup, fetchGroups } from '../../client/requests.js';
import type { Io } from '../../terminal/io.js';

export interface WaitOptions extends ChangeOptions {
  readonly timeout: string | undefined;
}

/** What the maintenance itself causes, and is therefore no fault. */
interface Expected {
  readonly drained: readonly string[];
  readonly isPaused?: boolean;
}

/** Throws E_USAGE. */
export function readTimeoutMs({ timeout = '600' }: WaitOptions): number {
  if (/^[1-9]\d{0,6}$/.test(timeout)) return 1000 * Number(timeout);
  throw new AppError('E_USAGE', `--timeout must be a whole number of seconds, not "${timeout}"`, {
    hint: 'The default is 600.',
  });
}

/**
 * The result returns the first fault, or null if one pass over all groups has found none. While a group of the last
 * pass is still faulty, it reads only that one.
 */
export function watchFaults(io: Io, options: WaitOptions, expected: Expected): () => Promise<string | null> {
  let suspects: string[] = [];
  return async () => {
    for (let group = suspects.shift(); group !== undefined; group = suspects.shift()) {
      const name = group;
      const fault = faultOf(await withMonitor(io, options, (client) => fetchGroup(client, name)), expected);
      if (fault === null) continue;
      suspects.unshift(group);
      return fault;
    }
    const faulty = (await readGroups(io, options)).filter((each) => faultOf(each, expected) !== null);
    suspects = faulty.map(({ group }) => group);
    return faulty[0] === undefined ? null : faultOf(faulty[0], expected);
  };
}

/** A short description of the group's fault, or null if it is healthy. */
function faultOf(document: GroupDocument, expected: Expected): string | null {
  const { group, state, phase, servers } = document;
  // A failing notification channel does not endanger the service.
  const isHarmless = ({ kind, monitor }: FactDocument): boolean =>
    kind === 'channel-failing' ||
    kind === 'notice' ||
    (kind === 'paused' && expected.isPaused === true) ||
    (kind === 'host-drained' && expected.drained.includes(splitAddress(String(monitor)).host));
  const notes = document.notes.filter((note) => !isHarmless(note));
  const isOnlyNoted = state === 'degraded' && phase === 'stable' && notes.length === 0;
  const isAllUp =
    servers.every(({ status }) => status.kind === 'ok') && document.monitors.every((each) => each.is_live);
  if (state === 'ok' || (isOnlyNoted && isAllUp)) return null;
  const unhealthy = servers.filter(({ is_ok }) => !is_ok).map(({ server, status }) => `${server} ${status.text}`);
  return `${group}: ${unhealthy.length > 0 ? unhealthy.join(', ') : (notes[0]?.text ?? state)}`;
}

/** Polls until `missing` returns null, printing each new reason. Throws E_TIMEOUT after `--timeout`. */
export async function awaitAll(io: Io, options: WaitOptions, missing: () => Promise<string | null>): Promise<void> {
  const timers = io.timers ?? systemTimers;
  const untilMs = timers.nowMs() + readTimeoutMs(options);
  for (let printed = ''; ; await pause(timers, 250)) {
    const reason = await missing().catch((error: unknown) => {
      if (error instanceof AppError && error.code !== 'E_UNAUTHORIZED') return error.message.replace(/\s+/g, ' ');
      throw error;
    });
    if (reason === null) return;
    if (timers.nowMs() >= untilMs)
      throw new AppError('E_TIMEOUT', `timed out: ${reason}`, {
        hint: 'Run ts show server for details.',
      });
    if (reason !== printed)
      (options.json === true ? io.stderr : io.stdout).write(`waiting: ${printable((printed = reason))}\n`);
  }
}

/** The group selected by `--group`, or all groups. */
export function readGroups(io: Io, options: WaitOptions): Promise<readonly GroupDocument[]> {
  return withMonitor(io, options, (client) => fetchGroups(client, options.group));
}
