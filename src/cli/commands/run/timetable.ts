// Reads the options of `ts run` that say when a job runs.

import { Cron } from 'croner';
import { every, type NextSlot, type Schedule } from 'quorate-client';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { duration } from '../../../platform/values/quantity.js';

export interface TimetableOptions {
  readonly every?: string | undefined;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
  readonly catchUp?: string | undefined;
  readonly rerun?: boolean | undefined;
}

export type Timetable = Pick<Schedule, 'next' | 'expression' | 'catchUpMs' | 'reruns'>;

/** Null if the program is not a job. */
export function timetableOf({ every: period, cron, timeZone, catchUp, rerun }: TimetableOptions): Timetable | null {
  if (timeZone !== undefined && cron === undefined) throw usage('--time-zone needs --cron', CRON_EXAMPLE);
  const periodMs = durationOf('--every', period, '1s');
  // Not the host's zone: members in different zones would each run the job at their own hour.
  const zone = timeZone ?? 'UTC';
  const policy = { catchUpMs: durationOf('--catch-up', catchUp, '0s'), reruns: rerun };
  if (cron !== undefined) return { ...policy, expression: `${cron} ${zone}`, next: cronSlots(cron, zone) };
  if (periodMs !== undefined) return { ...policy, expression: `${periodMs}ms`, next: every(periodMs) };
  if (catchUp === undefined && rerun === undefined) return null;
  throw usage('--catch-up and --rerun need --cron or --every', CRON_EXAMPLE);
}

const CRON_EXAMPLE = "For example, at 02:30 on weekdays: --cron '30 2 * * MON-FRI' --time-zone Europe/Berlin";

function durationOf(option: string, text: string | undefined, min: string): number | undefined {
  if (text === undefined) return undefined;
  const read = duration(min, '365d').read(text);
  if ('value' in read) return read.value;
  throw usage(`${option}: "${text}" ${read.problem}`, 'For example: 30s, 5m or 1h.');
}

function cronSlots(pattern: string, timezone: string): NextSlot {
  try {
    Intl.DateTimeFormat('en', { timeZone: timezone });
  } catch {
    throw usage(`--time-zone: "${timezone}" is unknown`, 'List the names with: timedatectl list-timezones');
  }
  try {
    // The library would take this for a single date.
    if (pattern.includes(':')) throw new Error('it is not a cron expression');
    const cron = new Cron(pattern, { timezone, domAndDow: needsBothDays(pattern) });
    if (cron.nextRun() === null) throw new Error('it is never due');
    return (afterUnixMs) => cron.nextRun(new Date(afterUnixMs))?.getTime() ?? Number.POSITIVE_INFINITY;
  } catch (error) {
    throw usage(`--cron: "${pattern}" is invalid: ${errorMessage(error).replace(/^CronPattern: /, '')}`, CRON_EXAMPLE);
  }
}

/** In a crontab either the day of the month or that of the week must match, but both if one begins with a star. */
function needsBothDays(pattern: string): boolean {
  const fields = pattern.trim().split(/\s+/);
  const [ofMonth = '', , ofWeek = ''] = fields.slice(fields.length > 5 ? 3 : 2);
  return ofMonth.startsWith('*') || ofWeek.startsWith('*');
}

function usage(problem: string, hint: string): AppError {
  return new AppError('E_USAGE', problem, { hint });
}
