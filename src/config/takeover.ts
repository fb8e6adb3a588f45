// The key `monitor.takeover_from`, which marks a host from when it replaces its Sentinel until all hosts have.

import { valueAt } from './file/path.js';
import type { HostFile } from './load.js';

export const TAKEOVER_KEY = ['monitor', 'takeover_from'];

/** The sentinel.conf that a parsed quorate.yaml names, if any. */
export function takeoverSource(data: unknown): string | null {
  const file = valueAt(data, TAKEOVER_KEY);
  return typeof file === 'string' ? file : null;
}

/** Whether the key must go: a monitor that later loses its state must not assume that a Sentinel is in charge. */
export function isTakeoverOver({ data, config }: HostFile, formed: readonly string[]): boolean {
  return (
    takeoverSource(data) !== null && config.groups.every(({ name, isWatched }) => isWatched || formed.includes(name))
  );
}
