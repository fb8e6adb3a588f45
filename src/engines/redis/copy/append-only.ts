// Saves the tail of the append-only file of a server on this host.

import type { ServerId } from '../../../../sentinel/index.js';
import { launcherFor, launch, type RunningProgram, type Launcher } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';
import type { CopyRequest, CopySink } from '../../contract/diverged-writes.js';

export interface AppendOnlyOptions {
  /** As `quorate-process` knows it. */
  readonly server: ServerId;
  /** The server's `appendonly` setting; null if unreadable. */
  readonly appendonly: string | null;
  readonly request: CopyRequest;
  readonly timers: Timers;
}

/**
 * The tail shows the last writes in order, which an RDB snapshot does not. A failure only returns a remark, because the
 * snapshot is complete without it.
 */
export async function copyAppendOnly(options: AppendOnlyOptions): Promise<string | null> {
  const { server, appendonly, request, timers } = options;
  if (appendonly === null) return 'the server does not report whether it has an append-only file';
  if (appendonly !== 'yes') return null;
  if (!request.isOnThisHost) return 'the append-only file is on another host';
  const launcher = launcherFor('quorate-process');
  const problem = await copyAppendOnlyFile({ launcher, server, timers }, () => request.open('appendonly.tail'));
  return problem === null ? null : `the append-only file: ${problem}`;
}

export interface AppendOnlyCopyOptions {
  /** Launches `quorate-process`. */
  readonly launcher: Launcher;
  readonly server: ServerId;
  readonly timers: Timers;
}

/** The maximum length of the tail. */
const MAX_BYTES = 64 * 1024 * 1024;
/** The idle timeout. */
const STALL_MS = 30_000;
const MAX_HEAD_BYTES = 1024;

/**
 * The file is identified from the server's process, not from its replies. Returns the reason for a failure, or null.
 * Throws errors from the sink.
 */
export async function copyAppendOnlyFile(
  { launcher, server, timers }: AppendOnlyCopyOptions,
  open: () => Promise<CopySink>,
): Promise<string | null> {
  const program = launch(launcher);
  program.input.write(`tail ${server} ${MAX_BYTES}\n`);
  const nextChunk = chunkReader(program, timers);
  try {
    const head = await readHead(nextChunk);
    if (head === null) return await program.ended;
    const size = /^done (\d{1,12})$/.exec(head.line)?.[1];
    if (size === undefined) return head.line.replace(/^\w+ /, '');
    const sink = await open();
    await sink.write(head.rest);
    let left = Number(size) - head.rest.length;
    while (left > 0) {
      const chunk = await nextChunk();
      if (chunk === null) break;
      await sink.write(chunk);
      left -= chunk.length;
    }
    await sink.close();
    return left === 0 ? null : `its copy is missing ${left} bytes: ${await program.ended}`;
  } finally {
    program.kill();
  }
}

/** Resolves with null at the end of the stream. */
type ChunkReader = () => Promise<Buffer | null>;

function chunkReader(program: RunningProgram, timers: Timers): ChunkReader {
  const chunks: AsyncIterator<Buffer> = program.output[Symbol.asyncIterator]();
  return async () => {
    const cancel = timers.after(STALL_MS, () => program.kill());
    const next = await chunks.next().catch(() => null);
    cancel();
    return next === null || next.done === true ? null : next.value;
  };
}

async function readHead(nextChunk: ChunkReader): Promise<{ readonly line: string; readonly rest: Buffer } | null> {
  let head: Buffer = Buffer.alloc(0);
  while (head.length < MAX_HEAD_BYTES) {
    const chunk = await nextChunk();
    if (chunk === null) return null;
    head = Buffer.concat([head, chunk]);
    const end = head.indexOf('\n');
    if (end >= 0) return { line: head.toString('latin1', 0, end), rest: head.subarray(end + 1) };
  }
  return null;
}
