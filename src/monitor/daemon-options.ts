import type { MonitorConfig } from '../config/config.js';
import type { Credentials } from './credentials.js';
import type { Log } from '../platform/log.js';
import type { Channel } from '../events/notifications/channels/channel.js';
import type { ProgressFile } from '../events/notifications/progress-file.js';
import type { Store } from '../store/store.js';
import type { Timers } from '../platform/timers.js';
import type { EventFile } from '../events/history/event-file.js';

/** Everything that a monitor is made of. */
export interface DaemonOptions {
  readonly config: MonitorConfig;
  readonly credentials: Credentials;
  readonly version: string;
  readonly store: Store;
  readonly eventFile: EventFile;
  readonly progressFile: ProgressFile;
  readonly channels: readonly Channel[];
  readonly runId: string;
  readonly timers: Timers;
  readonly log: Log;
  readonly random: () => number;
  /** Unix time in ms. */
  readonly nowUnixMs: () => number;
  /** Ends the process at once, as a crash would. */
  readonly crash: () => void;
}
