// Persists who drained this host and what to undo afterwards. A change takes effect only once it is on disk.

import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod/mini';
import type { DrainDocument } from '../../api/host.js';
import type { DrainClaim } from '../../api/supervisor.js';
import { AppError } from '../../platform/errors.js';
import { DurableFile } from '../../platform/files/durable-file.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { createMutex } from '../../platform/mutex.js';
import { listSchema, serverSchema } from '../../platform/values/schemas.js';
import { isoTime } from '../../platform/values/times.js';
import { drainText } from '../../texts/maintenance-text.js';

const reorderSchema = z.object({
  group: z.string(),
  before: listSchema(serverSchema),
  during: listSchema(serverSchema),
});

const recordSchema = z.object({
  drain: z.object({ id: z.string(), owner: z.string(), reason: z.string(), since: z.string() }),
  reorders: z.array(reorderSchema),
});

/** A group's server order before and during the drain. */
export type Reorder = z.output<typeof reorderSchema>;

type Stored = z.output<typeof recordSchema>;

export interface DrainRecordOptions {
  readonly fs: FileSystem;
  readonly nowUnixMs: () => number;
}

export class DrainRecord {
  readonly #file: string;
  readonly #options: DrainRecordOptions;
  readonly #inOrder = createMutex();
  /** By group: the reorders that wait for a write. The next one stores them all. */
  readonly #unsaved = new Map<string, Reorder>();
  #stored: Stored | null;

  constructor(file: string, options: DrainRecordOptions) {
    this.#file = file;
    this.#options = options;
    this.#stored = existsSync(file) ? read(file) : null;
  }

  /** Null while the host is in service. */
  get drain(): DrainDocument | null {
    return this.#stored?.drain ?? null;
  }

  /** Throws AppError E_NOT_OWNER. */
  requireOwner({ owner, isForced }: DrainClaim): void {
    const { drain } = this;
    if (drain === null || drain.owner === owner || isForced) return;
    throw new AppError('E_NOT_OWNER', `the host is ${drainText(drain)}`, {
      hint: 'Only the owner can end a drain. If the maintenance is finished, run: ts undrain HOST --force',
    });
  }

  /** Idempotent for the same owner. A new owner inherits the changes to undo. */
  begin(claim: DrainClaim): Promise<void> {
    return this.#inOrder(async () => {
      this.requireOwner(claim);
      const { owner, reason } = claim;
      if (this.drain?.owner === owner) return;
      const drain = { id: randomBytes(4).toString('hex'), owner, reason, since: isoTime(this.#options.nowUnixMs()) };
      await this.#store({ drain, reorders: this.#stored?.reorders ?? [] });
    });
  }

  end(claim: DrainClaim): Promise<void> {
    return this.#inOrder(async () => {
      this.requireOwner(claim);
      const { fs } = this.#options;
      await fs.remove(this.#file);
      if (this.#stored !== null) await fs.syncDirectory(dirname(this.#file));
      this.#stored = null;
    });
  }

  reorderOf(group: string): Reorder | null {
    return this.#stored?.reorders.find((each) => each.group === group) ?? null;
  }

  /** Rejects with AppError E_UNSAFE outside a drain, because nothing would undo the change. */
  noteReorder(reorder: Reorder): Promise<void> {
    this.#unsaved.set(reorder.group, reorder);
    return this.#inOrder(async () => {
      if (this.reorderOf(reorder.group) === reorder) return;
      const batch = new Map(this.#unsaved).set(reorder.group, reorder);
      this.#unsaved.clear();
      if (this.#stored === null) throw new AppError('E_UNSAFE', 'mark the host as drained first');
      const others = this.#stored.reorders.filter(({ group }) => !batch.has(group));
      await this.#store({ ...this.#stored, reorders: [...others, ...batch.values()] });
    });
  }

  async #store(stored: Stored): Promise<void> {
    const file = new DurableFile({ fs: this.#options.fs, file: this.#file });
    await file.prepare();
    await file.replace(JSON.stringify(stored));
    this.#stored = stored;
  }
}

/** A damaged file still means that the host is drained. */
function read(file: string): Stored {
  try {
    return recordSchema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    return {
      drain: { id: '?', owner: 'an unknown owner', reason: `${file} cannot be read`, since: '?' },
      reorders: [],
    };
  }
}
