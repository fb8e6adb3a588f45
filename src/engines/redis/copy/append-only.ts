// Saves the tail of the append-only file of a server on this host.

import type { ServerId } from '../../../../sentinel/index.js';
import { launcherFor, launch, type RunningProgram, type Launcher } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';
import type { CopyRequest, CopySink } from '../../contract/diverged-writes.js';

export interface AppendOnlyOptions {
  readonly server: ServerId;
  /** The server's setting `appendonly`; null when it does not tell. */
  readonly appendonly: string | null;
  readonly request: CopyRequest;
  readonly timers: Timers;
}

/**
 * Copies the end of the append-only file: the last writes as commands in their order, which the data alone do not show.
 * Returns a remark when this fails. The copy goes on, because the data are complete without it.
 */
export async function copyAppendOnly(options: AppendOnlyOptions): Promise<string | null> {
  const { server, appendonly, request, timers } = options;
  if (appendonly === null) return 'the server does not tell whether it has an append-only file';
  if (appendonly !== 'yes') return null;
  if (!request.isOnThisHost) return 'the append-only file is on another host';
  const launcher = launcherFor('quorate-process');
  const problem = await copyAppendOnlyFile({ launcher, server, timers }, () => request.open('appendonly.tail'));
  return problem === null ? null : `the append-only file: ${problem}`;
}

export interface AppendOnlyCopyOptions {
  /** To `quorate-process`. */
  readonly launcher: Launcher;
  readonly server: ServerId;
  readonly timers: Timers;
}

/** How much of the end of the file is copied, in bytes. */
const MAX_BYTES = 64 * 1024 * 1024;
/** Longest time without any data, in ms. */
const STALL_MS = 30_000;
const MAX_HEAD_BYTES = 1024;

/**
 * Copies the end of the append-only file of a server on this host: its last writes as commands in their order. The
 * server's process shows which file that is, not the server. Returns null, or the reason of a failure. Errors of the
 * sink are thrown.
 */
export async function copyAppendOnlyFile(
  { launcher, server, timers }: AppendOnlyCopyOptions,
  open: () => Promise<CopySink>,
): Promise<string | null> {
  const program = launch(launcher);
  program.input.write(`tail ${server} ${MAX_BYTES}\n`);
  const pieces = piecesOf(program, timers);
  try {
    const head = await readHead(pieces);
    if (head === null) return await program.ended;
    const size = /^done (\d{1,12})$/.exec(head.line)?.[1];
    if (size === undefined) return head.line.replace(/^\w+ /, '');
    const sink = await open();
    await sink.write(head.rest);
    let left = Number(size) - head.rest.length;
    while (left > 0) {
      const piece = await pieces();
      if (piece === null) break;
      await sink.write(piece);
      left -= piece.length;
    }
    await sink.close();
    return left === 0 ? null : `its copy lacks ${left} bytes: ${await program.ended}`;
  } finally {
    program.kill();
  }
}

/** The next bytes; null when no more come. */
type Pieces = () => Promise<Buffer | null>;

function piecesOf(program: RunningProgram, timers: Timers): Pieces {
  const chunks: AsyncIterator<Buffer> = program.output[Symbol.asyncIterator]();
  return async () => {
    const cancel = timers.after(STALL_MS, () => program.kill());
    const next = await chunks.next().catch(() => null);
    cancel();
    return next === null || next.done === true ? null : next.value;
  };
}

async function readHead(pieces: Pieces): Promise<{ readonly line: string; readonly rest: Buffer } | null> {
  let head: Buffer = Buffer.alloc(0);
  while (head.length < MAX_HEAD_BYTES) {
    const piece = await pieces();
    if (piece === null) return null;
    head = Buffer.concat([head, piece]);
    const end = head.indexOf('\n');
    if (end >= 0) return { line: head.toString('latin1', 0, end), rest: head.subarray(end + 1) };
  }
  return null;
}
