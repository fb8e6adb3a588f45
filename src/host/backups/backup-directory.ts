// One group's backups as files. Each is a directory with a manifest, which gets its name only when it is complete.

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, readFile, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import * as z from 'zod/mini';
import type { Backup, BackupTool, JobOf } from '../../engines/contract/jobs.js';
import { errorCode, errorMessage } from '../../platform/errors.js';
import { filesIn, requireSpace } from '../../platform/disk/space.js';
import { parseJson } from '../../platform/json.js';
import { isoTime } from '../../platform/values/times.js';

const MANIFEST = 'manifest.json';
const CONFIGURATION = 'configuration.json';
const INCOMPLETE = '.incomplete';
const ID = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d)(\d{3})Z$/;

const manifestSchema = z.object({
  format: z.literal('quorate-backup'),
  group: z.string(),
  engine: z.string(),
  run_id: z.string(),
  server: z.string(),
  type: z.enum(['full', 'saved']),
  finished_at: z.iso.datetime(),
  files: z.array(z.object({ name: z.string(), bytes: z.number(), sha256: z.string() })),
});
type Manifest = z.output<typeof manifestSchema>;

export interface BackupDirectoryOptions {
  readonly directory: string;
  readonly group: string;
  readonly engine: string;
  /** Identifies the monitor. It never removes the backups of another, such as one that was copied to a new cluster. */
  readonly runId: string;
}

export class BackupDirectory {
  readonly #options: BackupDirectoryOptions;

  constructor(options: BackupDirectoryOptions) {
    this.#options = options;
  }

  pathOf(id: string): string {
    return join(this.#options.directory, id);
  }

  /** Oldest first. Does not compute checksums. */
  async list(): Promise<Backup[]> {
    const backups: Backup[] = [];
    for (const id of (await this.#names()).filter((name) => ID.test(name))) {
      const startedUnixMs = Date.parse(id.replace(ID, '$1-$2-$3:$4:$5.$6Z')) || 0;
      const found = await this.#inspect(id).then(
        ({ type, finished_at, files }) => ({ type, finishedUnixMs: Date.parse(finished_at), bytes: sizeOf(files) }),
        (error: unknown) => ({ problem: errorMessage(error) }),
      );
      backups.push({
        id,
        startedUnixMs,
        type: 'full',
        finishedUnixMs: startedUnixMs,
        bytes: 0,
        problem: null,
        ...found,
      });
    }
    return backups;
  }

  /** After a failure nothing is left of the new backup, and all others are as they were. */
  async create(
    job: JobOf<'backup' | 'save'>,
    take: (directory: string) => ReturnType<BackupTool['take']>,
  ): Promise<{ readonly id: string; readonly bytes: number }> {
    const { directory, group, engine, runId } = this.#options;
    const [id, staging] = [isoTime(Date.now()).replace(/[-:.]/g, ''), this.pathOf(runId + INCOMPLETE)];
    await rm(staging, { recursive: true, force: true });
    await mkdir(staging, { recursive: true, mode: 0o700 });
    try {
      await requireSpace(directory, (await this.list()).at(-1)?.bytes ?? 0);
      const known = await take(staging);
      if (![...(await filesIn(staging)).values()].some((bytes) => bytes > 0)) throw new Error('the backup is empty');
      await writeFile(join(staging, CONFIGURATION), job.configuration, { flag: 'wx' });
      const files = [];
      for (const [name, bytes] of await filesIn(staging))
        files.push({ name, bytes, sha256: known.get(name) ?? (await checksumOf(join(staging, name))) });
      const origin = { group, engine, run_id: runId, server: job.source, type: job.kind === 'save' ? 'saved' : 'full' };
      const manifest = { format: 'quorate-backup', ...origin, finished_at: isoTime(Date.now()), files };
      await writeFile(join(staging, MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`, { flag: 'wx' });
      for (const name of [...(await readdir(staging, { recursive: true })), '.']) await sync(join(staging, name));
      await rename(staging, this.pathOf(id));
      await sync(directory);
      return { id, bytes: sizeOf(files) };
    } finally {
      await rm(staging, { recursive: true, force: true });
    }
  }

  /** Rejects unless the backup belongs to this group, and each file is as it was written. */
  async check(id: string): Promise<void> {
    for (const { name, sha256 } of (await this.#inspect(id)).files)
      if ((await checksumOf(join(this.pathOf(id), name))) !== sha256)
        throw new Error(`it is damaged: ${name} has a wrong checksum`);
  }

  configurationOf(id: string): Promise<string> {
    return readFile(join(this.pathOf(id), CONFIGURATION), 'utf8');
  }

  async expire(id: string): Promise<void> {
    const { runId } = this.#options;
    if ((await this.#manifestOf(id))?.run_id !== runId) return;
    const doomed = this.pathOf(runId + INCOMPLETE);
    await rm(doomed, { recursive: true, force: true });
    await rename(this.pathOf(id), doomed);
    await rm(doomed, { recursive: true });
  }

  async #names(): Promise<readonly string[]> {
    try {
      return (await readdir(this.#options.directory)).toSorted();
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return [];
      throw error;
    }
  }

  async #manifestOf(id: string): Promise<Manifest | undefined> {
    const text = await readFile(join(this.pathOf(id), MANIFEST), 'utf8').catch(() => '');
    return manifestSchema.safeParse(parseJson(text)).data;
  }

  async #inspect(id: string): Promise<Manifest> {
    const manifest = await this.#manifestOf(id);
    if (manifest === undefined)
      throw new Error(`its ${MANIFEST} is missing, damaged, or not readable for the monitor's user`);
    if (manifest.group !== this.#options.group || manifest.engine !== this.#options.engine)
      throw new Error(`it belongs to the ${manifest.engine} group ${manifest.group}`);
    for (const { name, bytes } of manifest.files) {
      const found = await stat(join(this.pathOf(id), name)).catch(() => null);
      if (found?.size !== bytes) throw new Error(`it is damaged: ${name} has ${found?.size ?? 0} of ${bytes} bytes`);
    }
    return manifest;
  }
}

function sizeOf(files: Manifest['files']): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}

async function checksumOf(file: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(file, { highWaterMark: 1 << 20 }), hash);
  return hash.digest('hex');
}

async function sync(path: string): Promise<void> {
  const handle = await open(path);
  await handle.sync().finally(() => void handle.close());
}
