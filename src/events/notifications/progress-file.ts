// Persists which events have been sent, so that a restart neither repeats nor skips them.

import * as z from 'zod/mini';
import { errorCode } from '../../platform/errors.js';
import { DurableFile } from '../../platform/files/durable-file.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { CoalescingWriter } from '../../platform/files/coalescing-writer.js';
import type { Log } from '../../platform/log.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { countSchema } from '../../platform/values/schemas.js';
import type { Done } from './pending.js';

/** By group, then by channel name. */
export type AllDone = Readonly<Record<string, Readonly<Record<string, Done>>>>;

export interface ProgressFile {
  /** As read when the file was opened. */
  readonly done: AllDone;
  /** Schedules a write. */
  save(done: () => AllDone): void;
  /** Flushes any scheduled write. */
  close(): Promise<void>;
}

export interface ProgressFileOptions {
  readonly file: string;
  readonly log: Pick<Log, 'warn'>;
  readonly timers: Timers;
  readonly fs: FileSystem;
}

/** Writes are infrequent so that they do not delay votes. After a crash, events from this window may be resent. */
const DELAY_MS = 5000;
const READ_LIMIT_BYTES = 16 * 1024 * 1024;

/** The format on disk and between monitors. */
export const doneSchema: z.ZodMiniType<Done> = z.object({
  upTo: z.record(z.string(), countSchema),
  since: countSchema,
});
const fileSchema: z.ZodMiniType<AllDone> = z.record(z.string(), z.record(z.string(), doneSchema));

/** If the file is corrupt, only new events are sent. */
export async function openProgressFile(options: ProgressFileOptions): Promise<ProgressFile> {
  const { file, log, timers, fs } = options;
  const limitedLog = new RateLimitedLog({ log, timers });
  const durable = new DurableFile({ fs, file });
  const writer = new CoalescingWriter(async (done: AllDone) => {
    await durable.prepare();
    await durable.replace(`${JSON.stringify(done)}\n`);
  });
  let unsaved: (() => AllDone) | null = null;
  let cancel: Cancel = () => undefined;
  const write = async (): Promise<void> => {
    if (unsaved === null) return;
    const done = unsaved();
    unsaved = null;
    await writer
      .write(done)
      .catch((err: unknown) =>
        limitedLog.warnOnceAMinute('write', { file, err }, 'cannot save the notification progress'),
      );
  };
  return {
    done: await readDone(fs, file, log),
    save: (done) => {
      if (unsaved === null) cancel = timers.after(DELAY_MS, () => void write());
      unsaved = done;
    },
    close: async () => {
      cancel();
      await write();
      await writer.close();
    },
  };
}

async function readDone(fs: FileSystem, file: string, log: Pick<Log, 'warn'>): Promise<AllDone> {
  try {
    return fileSchema.parse(JSON.parse(await fs.readText(file, READ_LIMIT_BYTES)));
  } catch (err) {
    if (errorCode(err) !== 'ENOENT') log.warn({ file, err }, 'cannot read the notification progress');
    return {};
  }
}
