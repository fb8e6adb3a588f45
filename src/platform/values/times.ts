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

export function toSeconds(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms) / 1000;
}

function twoDigits(value: number): string {
  return String(value).padStart(2, '0');
}
