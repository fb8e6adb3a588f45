/** A number of bytes as people read it: `800 B`, `3.2 MB`. It is rounded up, so a size above a limit stays above it. */
export function sizeText(bytes: number): string {
  const unit = SIZES.find(([, factor]) => bytes >= factor) ?? ['B', 1];
  return `${shortened(bytes / unit[1])} ${unit[0]}`;
}

/** A duration as people read it: `250 ms`, `6.3 s`. It is rounded up. */
export function durationText(ms: number): string {
  return ms < 1000 ? `${Math.ceil(ms)} ms` : `${shortened(ms / 1000)} s`;
}

const SIZES: readonly (readonly [unit: string, factor: number])[] = [
  ['GB', 1000 ** 3],
  ['MB', 1000 ** 2],
  ['KB', 1000],
];

/** Small numbers have one decimal. */
function shortened(value: number): number {
  return value < 10 ? Math.ceil(value * 10) / 10 : Math.ceil(value);
}
