import { isDeepStrictEqual } from 'node:util';
import type { ServerId } from '../../../sentinel/index.js';
import type { Engine, KeepLimits, WriteLimits } from '../../engines/contract/engine.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import type { LimitsFile } from './limits-file.js';

export interface MasterLimitsOptions {
  readonly limitsFile: LimitsFile;
  readonly engine: Engine;
  readonly timers: Timers;
  readonly log: Log;
}

/** The limits under which each server takes writes: the operator's own and the group's, which follow its members. */
export interface MasterLimits {
  /** How many healthy replicas the group asks for from now on. */
  require(minReplicas: number): void;
  /** The stricter of the operator's own limits and those of the group. */
  of(server: ServerId): WriteLimits;
  /** Records limits that Quorate has set: even after a restart they are not taken for the operator's own. */
  noteGiven(server: ServerId, limits: WriteLimits): void;
  /** For code that overwrites the limits of a server: the function that saves the limits found there. */
  localMonitorFor(server: ServerId, timeoutMs: number): KeepLimits;
}

/** The part of the limit that a slow disk may use. The rest is for the fence. */
const KEEP_PART = 0.1;

/** Requires no replica until `require` is called. */
export function createMasterLimits(options: MasterLimitsOptions): MasterLimits {
  const { engine, limitsFile, log, timers } = options;
  let required = 0;
  const limitsOf = (server: ServerId): WriteLimits => engine.limitsWith(required, limitsFile.own.of(server));
  return {
    require: (minReplicas) => {
      required = minReplicas;
    },
    of: limitsOf,
    noteGiven: (server, limits) => {
      // The caller does not wait for this: a slow disk would keep clients from writing.
      limitsFile.given.keep(server, limits).catch((error: unknown) => {
        log.warn({ server, limits, err: error }, 'the limits that the server was given are not on disk');
      });
    },
    localMonitorFor: (server, timeoutMs) => (limits) => {
      const known = [limitsFile.given.of(server), limitsOf(server)];
      if (known.some((each) => isDeepStrictEqual(each, limits))) return Promise.resolve();
      const work = limitsFile.own.keep(server, limits).catch((error: unknown) => {
        log.warn({ server, limits, err: error }, 'the limits of the operator are not on disk');
      });
      return within({ timers, timeoutMs: KEEP_PART * timeoutMs, work, onTimeout: () => undefined });
    },
  };
}
