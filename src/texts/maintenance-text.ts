// Describes what holds back automatic failover: pauses, backoff and drained hosts.

import type { Backoff, PauseNotice, Restore } from '../../sentinel/index.js';
import { durationText } from '../platform/values/measure-text.js';
import { zonedTime } from '../platform/values/times.js';

/** A sentence without a full stop. */
export function pauseText({ untilUnixMs, reason }: PauseNotice): string {
  return `Automatic failovers are paused until ${zonedTime(untilUnixMs)}: ${reason}`;
}

/** Why the next automatic failover waits, and for how long; without a full stop. */
export function backoffText({ successor, failovers, delayMs }: Backoff): string {
  return `The last ${failovers} failovers did not help, and ${successor} has also failed as master. The next one is delayed until ${durationText(delayMs)} after the last`;
}

/** Completes "HOST is ...". */
export function drainText({ id, owner, reason, since }: Record<'id' | 'owner' | 'reason' | 'since', string>): string {
  return `drained by ${owner} since ${since} (drain ${id}${reason === '' ? '' : `: ${reason}`})`;
}

export function restoreText({ server, saved, backup, step }: Restore): string {
  const subject =
    backup === null ? `The data of ${server} is being adopted` : `The group is being restored to ${backup}`;
  const activity = {
    saving: `writes are refused while the present data of ${saved} is saved`,
    loading: `writes are refused while ${server} loads the data`,
    loaded: `writes are refused until ${server} has become master`,
    rebuilding: 'nothing fails over until the replicas have begun to copy it',
  }[step];
  return `${subject}: ${activity}. See ts operation show.`;
}

/** Beyond this many groups, lists are abridged. */
const MAX_LISTED = 20;

/** Takes one line for each group. */
export function abridged(lines: readonly string[]): readonly string[] {
  if (lines.length <= MAX_LISTED) return lines;
  const shown = lines.slice(0, MAX_LISTED - 1);
  return [...shown, `... and ${lines.length - shown.length} more groups.`];
}
