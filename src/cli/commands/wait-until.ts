// Parses the time given to `--at` and waits for it.

import { AppError } from '../../platform/errors.js';
import { pause, systemTimers } from '../../platform/timers.js';
import { formatAge } from '../tables/age.js';
import { localTime, readIsoTime } from '../../platform/values/times.js';
import type { Io } from '../terminal/io.js';

/**
 * Parses `03:00` (its next occurrence in local time) or an ISO 8601 time into Unix milliseconds. Throws E_USAGE for an
 * invalid or past time.
 */
export function readTime(text: string, nowUnixMs: number): number {
  const [, hours, minutes] = /^(\d\d):(\d\d)$/.exec(text) ?? [];
  const atUnixMs = hours === undefined ? readIsoTime(text) : nextTime(Number(hours), Number(minutes), nowUnixMs);
  if (atUnixMs > nowUnixMs) return atUnixMs;
  const problem = Number.isNaN(atUnixMs) ? 'is not a valid time' : 'is in the past';
  throw new AppError('E_USAGE', `--at: "${text}" ${problem}`, {
    hint: 'Use a format such as 03:00, 2027-01-15T03:00 or 2027-01-15T03:00Z.',
  });
}

function nextTime(hours: number, minutes: number, nowUnixMs: number): number {
  if (hours > 23 || minutes > 59) return Number.NaN;
  const time = new Date(nowUnixMs);
  time.setHours(hours, minutes, 0, 0);
  if (time.getTime() <= nowUnixMs) time.setDate(time.getDate() + 1);
  return time.getTime();
}

/** Shows a countdown on a terminal. */
export async function waitUntil(
  { stderr, timers = systemTimers, nowUnixMs = Date.now }: Io,
  atUnixMs: number,
): Promise<void> {
  const endMs = timers.nowMs() + atUnixMs - nowUnixMs();
  const isTerminal = stderr.columns !== undefined;
  stderr.write(`Waiting until ${localTime(new Date(atUnixMs))}. Interrupt this command to cancel.\n`);
  for (let leftMs = endMs - timers.nowMs(); leftMs > 0; leftMs = endMs - timers.nowMs()) {
    if (isTerminal) stderr.write(`\r${formatAge(leftMs / 1000)} left  `);
    await pause(timers, Math.min(leftMs, 1000));
  }
  if (isTerminal) stderr.write('\n');
}
