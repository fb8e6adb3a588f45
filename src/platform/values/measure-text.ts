// Human-readable counts, sizes and durations. Values are rounded up, so that one above a limit never appears to be within it.

/** For example `800 B` or `3.2 MB`. */
export function sizeText(bytes: number): string {
  const unit = SIZES.find(([, factor]) => bytes >= factor) ?? ['B', 1];
  return `${shortened(bytes / unit[1])} ${unit[0]}`;
}

/** For example `250 ms` or `6.3 s`. */
export function durationText(ms: number): string {
  return ms < 1000 ? `${Math.ceil(ms)} ms` : `${shortened(ms / 1000)} s`;
}

/** For example `1 voter` or `3 voters`. */
export function countText(count: number, one: string, many = `${one}s`): string {
  return count === 1 ? `1 ${one}` : `${count} ${many}`;
}

const SIZES: readonly (readonly [unit: string, factor: number])[] = [
  ['GB', 1000 ** 3],
  ['MB', 1000 ** 2],
  ['KB', 1000],
];

function shortened(value: number): number {
  return value < 10 ? Math.ceil(value * 10) / 10 : Math.ceil(value);
}
