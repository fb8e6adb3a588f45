// Parses the times given to `--at` and `--time`.

import { AppError } from '../../platform/errors.js';
import { isoTime, readIsoTime } from '../../platform/values/times.js';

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

/** Returns the time in ISO 8601. Also accepts one as PostgreSQL prints it. Throws E_USAGE for an invalid or future time. */
export function readPastTime(text: string, nowUnixMs: number): string {
  const unixMs = readIsoTime(
    text
      .replace(' ', 'T')
      .replace(/ ?UTC$/, 'Z')
      .replace(/(T.*[+-]\d\d)$/, '$1:00'),
  );
  if (unixMs <= nowUnixMs) return isoTime(unixMs);
  throw new AppError('E_USAGE', `--time: "${text}" is ${Number.isNaN(unixMs) ? 'not a valid time' : 'in the future'}`, {
    hint: 'Use a format such as 2027-01-15T03:00:00 for the local time, or 2027-01-15T03:00:00Z.',
  });
}
