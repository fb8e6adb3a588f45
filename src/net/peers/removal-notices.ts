// Tells a removed host of its removal when no link to it is possible any more, because the secret or the feature level
// has changed since. The handshake authenticates the notice with the notice key of the secret that the removed host
// still has, so every monitor keeps the notice keys of its earlier secrets.

import * as z from 'zod/mini';
import type { MonitorId } from '../../../sentinel/index.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { JsonFile } from '../../platform/files/json-file.js';
import type { Log } from '../../platform/log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { monitorSchema } from '../../platform/values/schemas.js';
import { noticeKeyOf } from './handshake/keys.js';

export interface RemovalNoticesOptions {
  readonly file: string;
  readonly fs: FileSystem;
  /** Called when `removedAtUnixMs` has changed. */
  readonly onChange: () => void;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'warn'>;
}

const MAX_KEYS = 64;
/** After this time on a link, the sender of a notice has also sent the group states that say the same, or more. */
const CATCH_UP_MS = 5000;

export const noticeKeysSchema = z.array(z.string().check(z.length(64))).check(z.maxLength(MAX_KEYS));
const fileSchema = z.object({
  keys: noticeKeysSchema,
  notice: z.nullable(z.object({ from: monitorSchema, atUnixMs: z.number() })),
});
type Stored = z.output<typeof fileSchema>;

export class RemovalNotices {
  readonly #options: RemovalNoticesOptions;
  readonly #file: JsonFile<Stored>;
  #stored: Stored;
  #cancelExpiry: Cancel = () => undefined;
  #isClosed = false;

  constructor(options: RemovalNoticesOptions) {
    this.#options = options;
    const onError = (err: unknown) => options.log.warn({ file: options.file, err }, 'cannot save the removal notices');
    this.#file = new JsonFile({ ...options, schema: fileSchema, onError });
    this.#stored = this.#file.read() ?? { keys: [], notice: null };
  }

  /** The notice keys of the present and of earlier secrets, oldest first. They grant no access. */
  get keys(): readonly string[] {
    return this.#stored.keys;
  }

  /** When this host received a notice that is still in force; otherwise null. */
  get removedAtUnixMs(): number | null {
    return this.#stored.notice?.atUnixMs ?? null;
  }

  /** Call at the start, and whenever the secrets have changed. */
  noteSecrets(secrets: readonly string[]): void {
    const keys = [...new Set([...this.keys, ...secrets.map(noticeKeyOf)])];
    if (keys.length > this.keys.length) this.#save({ keys: keys.slice(-MAX_KEYS) });
  }

  /** Adds the keys of another host, as long as there is room. A host that was installed after a rotation lacks them. */
  noteKeys(theirs: readonly string[]): void {
    const keys = [...new Set([...theirs.filter((key) => !this.keys.includes(key)), ...this.keys])].slice(-MAX_KEYS);
    if (keys.length > this.keys.length) this.#save({ keys });
  }

  /** A voter has proven that this host was removed. */
  receive(from: MonitorId): void {
    if (this.#stored.notice !== null) return;
    this.#options.log.warn({ peer: from }, 'this host was removed from the cluster');
    this.#save({ notice: { from, atUnixMs: this.#options.nowUnixMs() } });
    this.#options.onChange();
  }

  /** A lasting link to the sender of the notice ends the notice, so that the host can be added again. */
  noteLink(peer: MonitorId, isLinked: boolean): void {
    if (peer !== this.#stored.notice?.from) return;
    this.#cancelExpiry();
    if (!isLinked) return;
    this.#cancelExpiry = this.#options.timers.after(CATCH_UP_MS, () => {
      this.#save({ notice: null });
      this.#options.onChange();
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelExpiry();
    return this.#file.close();
  }

  #save(changes: Partial<Stored>): void {
    this.#stored = { ...this.#stored, ...changes };
    if (!this.#isClosed) this.#file.save(this.#stored);
  }
}
