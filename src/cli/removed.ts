// Commands and options that no longer exist, and their replacements.

import { AppError } from '../platform/errors.js';

const REPLACEMENTS: readonly (readonly [removed: string, replacement: string])[] = [
  ['init', 'ts rejoin'],
  ['log', 'ts history --all'],
  ['verify', 'ts check replication'],
  ['test events', 'ts check notifications'],
  ['show events', 'ts show notifications'],
  ['lost give-up', 'ts lost discard'],
  ['lost discard --yes-lose-history', '--yes'],
  ['failover --here', 'ts switchover --local'],
  ['failover --at', 'ts switchover --at'],
  ...['rejoin', 'replace host', 'rolling'].map((name) => [`${name} --wait`, '--timeout'] as const),
  ['simulate', 'npm run simulate in a source checkout'],
];

/** Explains a rejected command line, given without its global options; null if it uses nothing that was removed. */
export function removalError(program: string, args: readonly string[]): AppError | null {
  const isGiven = (arg: string, index: number): boolean =>
    arg.startsWith('--') ? args.some((each) => each.split('=')[0] === arg) : args[index] === arg;
  const found = REPLACEMENTS.find(([removed]) => removed.split(' ').every(isGiven));
  if (found === undefined) return null;
  const [removed, replacement] = found;
  return new AppError('E_USAGE', `"${program} ${removed}" has been removed`, {
    hint: `Use ${replacement.replace(/^ts/, program)} instead.`,
  });
}
