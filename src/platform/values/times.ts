// Timestamp formatting.

/** The maximum value of a Date (ECMA-262, 21.4.1.1). */
export const LAST_UNIX_MS = 8.64e15;

/** An out-of-range time, as from corrupt state, is shown as the maximum instead of throwing. */
export function isoTime(unixMs: number): string {
  const time = new Date(unixMs);
  return (Number.isNaN(time.getTime()) ? new Date(LAST_UNIX_MS) : time).toISOString();
}

/** For example `2027-01-15 08:00:00`. */
export function localTime(time: Date): string {
  const day = [time.getFullYear(), twoDigits(time.getMonth() + 1), twoDigits(time.getDate())].join('-');
  return `${day} ${[time.getHours(), time.getMinutes(), time.getSeconds()].map(twoDigits).join(':')}`;
}

/** For example `2027-01-15 09:00:00 UTC+01:00`. */
export function zonedTime(unixMs: number): string {
  const time = new Date(isoTime(unixMs));
  const minutes = -time.getTimezoneOffset();
  const size = Math.abs(minutes);
  const offset = `${minutes < 0 ? '-' : '+'}${twoDigits(Math.floor(size / 60))}:${twoDigits(size % 60)}`;
  return `${localTime(time)} UTC${minutes === 0 ? '' : offset}`;
}

/** Replaces each ISO 8601 time in a text with the local time, such as `03:12`, and the date unless it is today. */
export function withLocalTimes(text: string, nowUnixMs: number): string {
  return text.replace(/\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3}Z/g, (iso) => {
    const today = localTime(new Date(nowUnixMs)).replace(/ .*/, ' ');
    return localTime(new Date(iso))
      .replace(today, '')
      .replace(/:\d\d$/, '');
  });
}

export function toSeconds(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms) / 1000;
}

function twoDigits(value: number): string {
  return String(value).padStart(2, '0');
}

/** Returns NaN if invalid. The time zone defaults to the local one. */
export function readIsoTime(text: string): number {
  const [, date = '', day] = /^(\d{4}-\d\d-(\d\d))T\d\d:\d\d/.exec(text) ?? [];
  // Date turns 30 February into a day in March.
  return new Date(date).getUTCDate() === Number(day) ? Date.parse(text) : Number.NaN;
}
