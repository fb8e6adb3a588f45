// This host's quorate.yaml: the version that the monitor started with, the one it last loaded, and the one on disk.

import { mappingAt } from '../../config/file/path.js';
import type { HostFile } from '../../config/load.js';
import { stampOf } from '../../platform/files/stamp.js';
import type { Cancel, Timers } from '../../platform/timers.js';

export interface TrackedFileOptions {
  readonly initial: HostFile;
  /** That of the file before `initial` was read. Without it, the first poll reads the file again. */
  readonly stamp?: string | null;
  /** Throws AppError if the file, or one that it refers to, is invalid. */
  readonly read: () => HostFile;
  readonly timers: Timers;
}

/** Polling works on every file system, and also when the file is replaced by a rename or a symbolic link. */
const POLL_MS = 2000;
const RETRY_FACTOR = 20;

/** The keys under `monitor` that a reload applies. `peers` counts only until the cluster has formed. */
export const RELOADED_KEYS = [
  'secret_file',
  'without_secret',
  'password',
  'password_file',
  'tls',
  'log_level',
  'peers',
  'members_file',
  'admission',
  'takeover_from',
];

export class TrackedFile {
  readonly started: HostFile;
  loaded: HostFile;
  /** Null if it is invalid. */
  onDisk: HostFile | null;
  readonly #options: TrackedFileOptions;
  /** Identifies the version in `onDisk`. */
  #stamp: string | null;
  /** When to try an invalid file again. Reading one with thousands of groups takes long. */
  #retryAtMs = 0;
  #cancelPoll: Cancel = () => undefined;
  #isClosed = false;

  constructor(options: TrackedFileOptions) {
    this.#options = options;
    this.#stamp = options.stamp ?? null;
    this.started = this.loaded = this.onDisk = options.initial;
  }

  /** The loaded file, except that the keys which need a restart have their values from the start. */
  running(): HostFile {
    const { started, loaded } = this;
    const keysOf = ({ data }: HostFile, isReloaded: boolean) =>
      Object.entries(mappingAt(data, ['monitor'])).filter(([key]) => RELOADED_KEYS.includes(key) === isReloaded);
    const monitor = Object.fromEntries([...keysOf(started, false), ...keysOf(loaded, true)]);
    const { groups, keepalived, notifications } = loaded.config;
    const peers = loaded.config.peers.filter((peer) => peer !== started.config.monitor);
    return {
      ...loaded,
      data: { ...loaded.data, monitor },
      config: { ...started.config, peers, groups, keepalived, notifications },
    };
  }

  /** Reads the file into `onDisk`. Throws AppError if it is invalid. */
  read(): HostFile {
    this.onDisk = null;
    return (this.onDisk = this.#options.read());
  }

  /** Calls `onChange` whenever `onDisk` has been read again. */
  watch(onChange: () => void): void {
    this.#cancelPoll = this.#options.timers.after(POLL_MS, () => void this.#poll(onChange));
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelPoll();
  }

  async #poll(onChange: () => void): Promise<void> {
    const stamp = (await stampOf(this.started.path)) ?? '';
    if (this.#isClosed) return;
    this.watch(onChange);
    // An invalid file may become valid through another one, such as a missing password file.
    const { timers } = this.#options;
    const startMs = timers.nowMs();
    if (stamp === this.#stamp && (this.onDisk !== null || startMs < this.#retryAtMs)) return;
    this.#stamp = stamp;
    try {
      this.read();
    } catch {
      // Whatever the error, saving a file must not end a monitor that could not start again.
      this.onDisk = null;
      this.#retryAtMs = startMs + RETRY_FACTOR * (timers.nowMs() - startMs);
    }
    onChange();
  }
}
