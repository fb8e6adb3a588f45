// Chooses the limits under which a master takes writes: the stricter of the operator's and the group's. Fences overwrite
// the operator's limits, so these are saved first, and told apart from the limits that Quorate has set itself.

import { isDeepStrictEqual } from 'node:util';
import type { ServerId } from '../../../../sentinel/index.js';
import { within, type Timers } from '../../../platform/timers.js';
import { createLimitsFile, type LimitsFile, type LimitsFileOptions } from './limits-file.js';
import { stricter, type WriteLimits } from './write-limits.js';

export interface MasterLimitsOptions {
  /** How long ago a replica may have answered the master to count as healthy. */
  readonly replicaTimeoutSeconds: number;
  /** Absent where the servers are only probed. */
  readonly home?: LimitsFileOptions;
  readonly timers: Timers;
}

/** Receives the limits found on a server before they are overwritten. Never rejects. */
export type SaveLimits = (found: WriteLimits) => Promise<void>;

export class MasterLimits {
  /** How many healthy replicas the group currently requires. */
  minReplicas = 0;
  readonly #options: MasterLimitsOptions;
  #file: LimitsFile | undefined;

  constructor(options: MasterLimitsOptions) {
    this.#options = options;
  }

  async load(): Promise<void> {
    const { home } = this.#options;
    if (home !== undefined) this.#file = await createLimitsFile(home);
  }

  of(server: ServerId): WriteLimits {
    return stricter(this.#file?.own.of(server) ?? null, {
      min_replicas_to_write: this.minReplicas,
      min_replicas_max_lag: this.#options.replicaTimeoutSeconds,
    });
  }

  /** Records limits that Quorate has set. Does not wait: a slow disk would keep clients from writing. */
  noteGiven(server: ServerId, limits: WriteLimits): void {
    this.#file?.given.keep(server, limits).catch((error: unknown) => {
      this.#options.home?.log.warn(
        { server, limits, err: error },
        'the limits that the server was given are not on disk',
      );
    });
  }

  /** Saves limits as the operator's unless Quorate has set them, and waits at most `timeoutMs` for the disk. */
  saver(server: ServerId, timeoutMs: number): SaveLimits {
    const { home, timers } = this.#options;
    return (limits) => {
      const known = [this.#file?.given.of(server), this.of(server)];
      if (this.#file === undefined || known.some((each) => isDeepStrictEqual(each, limits))) return Promise.resolve();
      const work = this.#file.own.keep(server, limits).catch((error: unknown) => {
        home?.log.warn({ server, limits, err: error }, 'the limits of the operator are not on disk');
      });
      return within({ timers, timeoutMs, work, onTimeout: () => undefined });
    };
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}
