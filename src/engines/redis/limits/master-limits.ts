// Chooses a master's write limits: the stricter of the operator's and the group's. A fence overwrites the operator's
// limits, so they are saved first, and distinguished from limits that Quorate has applied.

import { isDeepStrictEqual } from 'node:util';
import type { ServerId } from '../../../../sentinel/index.js';
import { within, type Timers } from '../../../platform/timers.js';
import type { Home } from '../../contract/engine-kind.js';
import { FoundSettings } from './found-settings.js';
import { createLimitsFile, type LimitsFile, type LimitsFileOptions } from './limits-file.js';
import { stricter, type WriteLimits } from './write-limits.js';

export interface MasterLimitsOptions {
  /** A replica is healthy if it has responded to the master within this time. */
  readonly replicaTimeoutSeconds: number;
  /** Absent where the servers are only probed. */
  readonly home?: LimitsFileOptions & Partial<Pick<Home, 'group' | 'shared'>>;
  readonly timers: Timers;
}

/** Receives the limits found on a server before they are overwritten. Never rejects. */
export type SaveLimits = (found: WriteLimits) => Promise<void>;

export class MasterLimits {
  /** How many healthy replicas the group currently requires. */
  minReplicas = 0;
  replicaTimeoutSeconds: number;
  /** Undefined before `load`, and where the servers are only probed. */
  found: FoundSettings | undefined;
  readonly #options: MasterLimitsOptions;
  #file: LimitsFile | undefined;

  constructor(options: MasterLimitsOptions) {
    this.#options = options;
    this.replicaTimeoutSeconds = options.replicaTimeoutSeconds;
  }

  async load(): Promise<void> {
    const { home } = this.#options;
    if (home === undefined) return;
    const open = async () => ({ file: await createLimitsFile(home), found: new FoundSettings(home) });
    ({ file: this.#file, found: this.found } = await (home.shared?.('redis', open) ?? open()));
  }

  /** The operator's limits, and those that Quorate last set; null if unknown. */
  saved(server: ServerId): Readonly<Record<'own' | 'given', WriteLimits | null>> {
    return { own: this.#file?.own.of(server) ?? null, given: this.#file?.given.of(server) ?? null };
  }

  of(server: ServerId, waivedReplicas = 0): WriteLimits {
    return stricter(this.#file?.own.of(server) ?? null, {
      min_replicas_to_write: Math.max(0, this.minReplicas - waivedReplicas),
      min_replicas_max_lag: this.replicaTimeoutSeconds,
    });
  }

  /** Records limits that Quorate has set. Does not wait: a slow disk would keep clients from writing. */
  noteGiven(server: ServerId, limits: WriteLimits): void {
    this.#file?.given.save(server, limits).catch((error: unknown) => {
      this.#options.home?.log.warn({ server, limits, err: error }, 'cannot save the applied write limits');
    });
  }

  /** Saves limits as the operator's unless Quorate has set them, and waits at most `timeoutMs` for the disk. */
  saver(server: ServerId, timeoutMs: number): SaveLimits {
    const { home, timers } = this.#options;
    return (limits) => {
      const known = [this.#file?.given.of(server), this.of(server)];
      if (this.#file === undefined || known.some((each) => isDeepStrictEqual(each, limits))) return Promise.resolve();
      const work = this.#file.own.save(server, limits).catch((error: unknown) => {
        home?.log.warn({ server, limits, err: error }, 'cannot save the original write limits');
      });
      return within({ timers, timeoutMs, work, onTimeout: () => undefined });
    };
  }

  async close(): Promise<void> {
    await Promise.all([this.#file?.settled(), this.found?.settled()]);
  }
}
