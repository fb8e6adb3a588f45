// Reads the replication stream and RDB snapshots from a server, as a replica would.

import { encodeCommand } from '../../../net/resp-codec/request-encoder.js';
import type { Endpoint } from '../../../platform/endpoint/resolver.js';
import { within, type Timers } from '../../../platform/timers.js';
import { authArguments, type RedisAuth } from '../connection/greeting.js';
import { failureOfConnect } from '../connection/failure.js';
import { nameOnServer, type RenamedCommands } from '../connection/renamed.js';
import { openSocket, type PreparedTls } from '../connection/socket.js';
import type { Command } from '../connection/transaction.js';
import type { CopySink } from '../../contract/diverged-writes.js';

/** The message completes a sentence that starts with the server's address. */
export class CopyFailure extends Error {
  constructor(reason: string, options: { cause?: unknown } = {}) {
    super(reason, options);
    this.name = 'CopyFailure';
  }
}

/** A raw connection, because after PSYNC the server sends data that are not replies. Throws only CopyFailure. */
export interface ReplicationSocket {
  /** Returns the first line of the reply, including its type byte but not the line ending. */
  send(...args: readonly string[]): Promise<string>;
  /** Sends a command that returns a bulk string, such as INFO. */
  sendForText(...args: readonly string[]): Promise<string>;
  /**
   * Sends a transaction and the `next` command in one packet, and leaves the reply to that command unread. Each command
   * of the transaction must have a reply of one line.
   */
  transact(commands: readonly Command[], next: Command): Promise<void>;
  /** Skips empty lines, which a busy server sends as keepalives. */
  readLine(): Promise<string>;
  /** Returns at least one byte. */
  read(maxBytes: number): Promise<Buffer>;
  close(): void;
}

export interface ReplicationSocketOptions {
  readonly address: Endpoint;
  readonly tls: PreparedTls | null;
  readonly renamed?: RenamedCommands | undefined;
  readonly auth: RedisAuth;
  readonly timers: Timers;
}

/** The idle timeout. While preparing a snapshot, Redis sends an empty line every second. */
const STALL_MS = 30_000;
const CONNECT_MS = 5000;
const MAX_LINE_BYTES = 4096;
const MAX_TEXT_BYTES = 1024 * 1024;

/** Connects and logs in. */
export async function openReplicationSocket(options: ReplicationSocketOptions): Promise<ReplicationSocket> {
  const { address, tls, renamed, timers } = options;
  const { socket, connected } = openSocket(address, tls);
  socket.on('error', () => socket.destroy());
  const late = new Error(`did not accept a connection within ${CONNECT_MS} ms`);
  const error = await within({ timers, timeoutMs: CONNECT_MS, work: connected, onTimeout: () => late });
  if (error !== null) {
    socket.destroy();
    throw new CopyFailure(error === late ? late.message : failureOfConnect(error).why, { cause: error });
  }
  const chunks: AsyncIterator<Buffer> = socket[Symbol.asyncIterator]();
  const write: Ends['write'] = (...commands) => {
    socket.cork();
    for (const [name = '', ...args] of commands) socket.write(encodeCommand([nameOnServer(name, renamed), ...args]));
    socket.uncork();
  };
  const opened = overChunks({ chunks, timers, write, end: () => socket.destroy() });
  await logIn(opened, options);
  return opened;
}

interface Ends {
  readonly chunks: AsyncIterator<Buffer>;
  readonly timers: Timers;
  readonly write: (...commands: readonly (readonly string[])[]) => void;
  readonly end: () => void;
}

function overChunks({ chunks, timers, write, end }: Ends): ReplicationSocket {
  let rest: Buffer = Buffer.alloc(0);

  const more = async (): Promise<Buffer> => {
    const work = chunks.next().catch((cause: unknown) => {
      throw new CopyFailure('closed the connection', { cause });
    });
    const next = await within({ timers, timeoutMs: STALL_MS, work, onTimeout: () => null });
    if (next === null) {
      end();
      throw new CopyFailure(`sent nothing for ${STALL_MS / 1000} s`);
    }
    if (next.done === true) throw new CopyFailure('closed the connection');
    return next.value;
  };
  const read = async (maxBytes: number): Promise<Buffer> => {
    if (rest.length === 0) rest = await more();
    const bytes = rest.subarray(0, maxBytes);
    rest = rest.subarray(bytes.length);
    return bytes;
  };
  const readOneLine = async (): Promise<string> => {
    for (;;) {
      const at = rest.indexOf(0x0a);
      if (at >= 0) {
        const line = rest.subarray(0, at).toString('latin1').replace(/\r$/, '');
        rest = rest.subarray(at + 1);
        return line;
      }
      if (rest.length > MAX_LINE_BYTES) throw new CopyFailure('does not speak the Redis protocol');
      rest = Buffer.concat([rest, await more()]);
    }
  };
  const readLine = async (): Promise<string> => {
    for (;;) {
      const line = await readOneLine();
      if (line !== '') return line;
    }
  };
  const send = async (...args: readonly string[]): Promise<string> => {
    write(args);
    return readLine();
  };
  const sendForText = async (...args: readonly string[]): Promise<string> => {
    const head = await send(...args);
    const length = Number(/^\$(\d{1,7})$/.exec(head)?.[1] ?? Number.NaN);
    if (!(length <= MAX_TEXT_BYTES)) throw new CopyFailure(`answered ${args[0]} with "${head.slice(0, 200)}"`);
    const parts: Buffer[] = [];
    for (let left = length + 2; left > 0; left -= parts.at(-1)?.length ?? 0) parts.push(await read(left));
    return Buffer.concat(parts).toString('utf8', 0, length);
  };
  const transact = async (commands: readonly Command[], next: Command): Promise<void> => {
    const all: readonly Command[] = [['MULTI'], ...commands, ['EXEC']];
    write(...all, next);
    for (const command of [...all, ...commands]) {
      const reply = await readLine();
      if (!reply.startsWith('-')) continue;
      throw new CopyFailure(`answered ${command.slice(0, 2).join(' ')} with "${reply.slice(0, 200)}"`);
    }
  };
  return { send, sendForText, transact, readLine, read, close: end };
}

async function logIn(socket: ReplicationSocket, { auth }: ReplicationSocketOptions): Promise<void> {
  const login = authArguments(auth);
  if (login === null) return;
  const reply = await socket.send('AUTH', ...login);
  if (!reply.startsWith('-WRONGPASS')) return;
  socket.close();
  throw new CopyFailure('rejected the user name or password');
}

/** Reports progress in bytes after each chunk; `total` is null if unknown. */
export type OnBytes = (done: number, total: number | null) => Promise<void>;

const CHUNK_BYTES = 1024 * 1024;
const MARK_CHARS = 40;
/** An RDB file ends with this opcode and an eight-byte checksum. */
const END_CODE = 0xff;
const END_BYTES = 9;

/**
 * Receives an RDB snapshot in either framing: `$LENGTH` and the data, or `$EOF:MARK`, the data and the mark again
 * (https://redis.io/docs/latest/operate/oss_and_stack/management/replication/).
 */
export async function transferRdb(socket: ReplicationSocket, sink: CopySink, onBytes: OnBytes): Promise<void> {
  const head = await socket.readLine();
  const length = /^\$(\d{1,15})$/.exec(head)?.[1];
  const mark = /^\$EOF:(.{40})$/.exec(head)?.[1];
  const checked = checkFraming(sink);
  if (length !== undefined) await takeCounted(socket, checked, Number(length), onBytes);
  else if (mark !== undefined) await takeMarked(socket, checked, Buffer.from(mark, 'latin1'), onBytes);
  else throw new CopyFailure(`announced its data with "${head.slice(0, 200)}"`);
  if (!checked.isComplete()) throw new CopyFailure('sent an incomplete or invalid RDB file');
  await sink.close();
}

async function takeCounted(
  socket: ReplicationSocket,
  sink: CheckedSink,
  length: number,
  onBytes: OnBytes,
): Promise<void> {
  for (let done = 0; done < length; ) {
    const bytes = await socket.read(Math.min(CHUNK_BYTES, length - done));
    await sink.write(bytes);
    done += bytes.length;
    await onBytes(done, length);
  }
}

async function takeMarked(socket: ReplicationSocket, sink: CheckedSink, mark: Buffer, onBytes: OnBytes): Promise<void> {
  let held: Buffer = Buffer.alloc(0);
  for (let done = 0; ; ) {
    held = Buffer.concat([held, await socket.read(CHUNK_BYTES)]);
    if (held.length < MARK_CHARS) continue;
    const bytes = held.subarray(0, held.length - MARK_CHARS);
    held = held.subarray(bytes.length);
    await sink.write(bytes);
    done += bytes.length;
    await onBytes(done, null);
    if (held.equals(mark)) return;
  }
}

interface CheckedSink {
  write(bytes: Buffer): Promise<void>;
  /** Whether the data has an RDB header and trailer. */
  isComplete(): boolean;
}

function checkFraming(sink: CopySink): CheckedSink {
  let first: Buffer = Buffer.alloc(0);
  let last: Buffer = Buffer.alloc(0);
  return {
    write: async (bytes) => {
      if (first.length < 5) first = Buffer.concat([first, bytes.subarray(0, 5 - first.length)]);
      last = Buffer.concat([last, bytes.subarray(-END_BYTES)]).subarray(-END_BYTES);
      await sink.write(bytes);
    },
    isComplete: () =>
      ['REDIS', 'VALKE'].includes(first.toString('latin1')) && last.length === END_BYTES && last[0] === END_CODE,
  };
}
