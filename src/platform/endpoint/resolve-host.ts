// DNS lookup with a timeout, for use at startup only.

import { lookup } from 'node:dns/promises';
import { systemTimers } from '../timers.js';

const RESOLVE_TIMEOUT_MS = 5000;

/** Returns null on failure or timeout. */
export function resolveHost(name: string): Promise<string | null> {
  return new Promise((resolve) => {
    const cancel = systemTimers.after(RESOLVE_TIMEOUT_MS, () => resolve(null));
    const end = (address: string | null): void => {
      cancel();
      resolve(address);
    };
    lookup(name).then(
      ({ address }) => end(address),
      () => end(null),
    );
  });
}
