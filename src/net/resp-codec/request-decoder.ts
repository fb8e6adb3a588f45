// An incremental, linear-time decoder for Redis requests, both multibulk and inline. Error messages match Redis 7.0.

import { ByteQueue } from './byte-queue.js';
import { splitWords } from './words.js';

export type Decoded =
  | { readonly kind: 'command'; readonly args: readonly Buffer[] }
  /** An empty line or array. It is reported so that the caller can yield during a flood of them. */
  | { readonly kind: 'nothing' }
  /** Fatal: send `text` as an error reply, then close the connection. */
  | { readonly kind: 'protocolError'; readonly text: string; readonly isTooLarge: boolean };

type Request = Exclude<Decoded, { readonly kind: 'nothing' }>;

export interface DecoderLimits {
  /** Affects only the wording of errors, as in Redis. */
  readonly isAuthenticated: boolean;
  readonly maxArgs: number;
  readonly maxBulkBytes: number;
  /** Includes framing. */
  readonly maxRequestBytes: number;
}

/** Enough for any client library's login and for a peer's greeting. */
export const UNAUTHENTICATED_LIMITS: DecoderLimits = {
  isAuthenticated: false,
  maxArgs: 32,
  maxBulkBytes: 4096,
  maxRequestBytes: 8192,
};

/** Far above the size of any supported request. */
export const AUTHENTICATED_LIMITS: DecoderLimits = {
  isAuthenticated: true,
  maxArgs: 1024,
  maxBulkBytes: 1_048_576,
  maxRequestBytes: 4_194_304,
};

export class RequestDecoder {
  readonly #state: State;

  constructor(limits: DecoderLimits) {
    this.#state = { queue: new ByteQueue(), limits, hasFailed: false, progress: emptyProgress() };
  }

  /** Buffers input without decoding it. */
  append(chunk: Buffer): void {
    if (!this.#state.hasFailed) this.#state.queue.append(chunk);
  }

  /** Decodes one request under the current limits. Returns null if more input is needed. */
  next(): Decoded | null {
    let result = step(this.#state);
    while (result === AGAIN) result = step(this.#state);
    return result;
  }

  /** Appends a chunk and returns every complete, non-empty request. */
  push(chunk: Buffer): Request[] {
    this.append(chunk);
    const requests: Request[] = [];
    for (let next = this.next(); next !== null; next = this.next()) if (next.kind !== 'nothing') requests.push(next);
    return requests;
  }

  setLimits(limits: DecoderLimits): void {
    this.#state.limits = limits;
  }

  get heldBytes(): number {
    return this.#state.queue.length;
  }
}

interface State {
  readonly queue: ByteQueue;
  limits: DecoderLimits;
  hasFailed: boolean;
  progress: Progress;
}

/** Offsets are relative to the start of the current request. */
interface Progress {
  cursor: number;
  /** Where the search for a line terminator resumes, so that no byte is scanned twice. */
  scanned: number;
  /** Arguments still expected; 0 until the array header has been read. */
  missing: number;
  /** The length of the argument at the cursor, once its header has been read. */
  bulkLength: number | null;
  readonly args: Buffer[];
}

function emptyProgress(): Progress {
  return { cursor: 0, scanned: 0, missing: 0, bulkLength: null, args: [] };
}

const AGAIN = 'again';

/** Null means that more input is needed. */
type Step = Decoded | typeof AGAIN | null;

function step(state: State): Step {
  const { queue, progress } = state;
  if (queue.length === 0 || state.hasFailed) return null;
  if (progress.bulkLength !== null) return decodeBulk(state, progress.bulkLength);
  if (progress.missing > 0) return decodeBulkLength(state);
  return queue.peek(0, 1)[0] === STAR ? decodeCount(state) : decodeInline(state);
}

function decodeInline(state: State): Step {
  const line = readLine(state, LF);
  if (line === null) return null;
  if (line === TOO_BIG) return fail(state, 'too big inline request', true);
  const args = splitInlineRequest(line.bytes);
  return args === null ? fail(state, 'unbalanced quotes in request') : finish(state, line.end + 1, args);
}

function decodeCount(state: State): Step {
  const line = readLine(state, CR);
  if (line === null) return null;
  if (line === TOO_BIG) return fail(state, 'too big mbulk count string', true);
  const count = readInteger(line.bytes.subarray(1));
  const problem = countProblem(count, state.limits);
  if (problem !== null) return fail(state, problem, !Number.isNaN(count));
  if (count <= 0) return finish(state, line.end + 2, []);
  state.progress.cursor = line.end + 2;
  state.progress.missing = count;
  return AGAIN;
}

function decodeBulkLength(state: State): Step {
  const line = readLine(state, CR);
  if (line === null) return null;
  if (line === TOO_BIG) return fail(state, 'too big bulk count string', true);
  const sign = line.bytes.subarray(0, 1).toString('latin1');
  if (sign !== '$') return fail(state, `expected '$', got '${sign === '' ? ' ' : sign}'`);
  const length = readInteger(line.bytes.subarray(1));
  const problem = lengthProblem(length, line.end + length, state.limits);
  if (problem !== null) return fail(state, problem, length >= 0);
  state.progress.cursor = line.end + 2;
  state.progress.bulkLength = length;
  return AGAIN;
}

function decodeBulk(state: State, length: number): Step {
  const { queue, progress } = state;
  const end = progress.cursor + length;
  if (queue.length < end + 2) return null;
  progress.args.push(Buffer.from(queue.peek(progress.cursor, end)));
  progress.cursor = end + 2;
  progress.bulkLength = null;
  progress.missing -= 1;
  return progress.missing === 0 ? finish(state, progress.cursor, progress.args) : AGAIN;
}

function finish(state: State, length: number, args: readonly Buffer[]): Step {
  state.queue.drop(length);
  state.progress = emptyProgress();
  return args.length === 0 ? { kind: 'nothing' } : { kind: 'command', args };
}

function fail(state: State, text: string, isTooLarge = false): Step {
  state.hasFailed = true;
  return { kind: 'protocolError', text: `ERR Protocol error: ${text}`, isTooLarge };
}

function readLine(state: State, endByte: number): Line | typeof TOO_BIG | null {
  const { queue, progress, limits } = state;
  const found = queue.indexOf(endByte, Math.max(progress.scanned, progress.cursor));
  const end = found < 0 ? queue.length : found;
  if (end - progress.cursor > Math.min(MAX_LINE_BYTES, limits.maxRequestBytes)) return TOO_BIG;
  progress.scanned = end;
  if (found < 0 || (endByte === CR && found + 1 >= queue.length)) return null;
  return { end: found, bytes: queue.peek(progress.cursor, found) };
}

interface Line {
  /** The offset of the terminator. */
  readonly end: number;
  readonly bytes: Buffer;
}

const TOO_BIG = 'too big';
const CR = 13;
const LF = 10;
const STAR = 42;
const MAX_LINE_BYTES = 65_536;

/** As strict as Redis: a plus sign, whitespace or a leading zero yields NaN. */
function readInteger(bytes: Buffer): number {
  const text = bytes.length > 20 ? '' : bytes.toString('latin1');
  return /^(0|-?[1-9][0-9]*)$/.test(text) ? Number(text) : Number.NaN;
}

function countProblem(count: number, limits: DecoderLimits): string | null {
  if (Number.isNaN(count) || count > MAX_COUNT) return 'invalid multibulk length';
  if (count <= limits.maxArgs) return null;
  return limits.isAuthenticated ? 'invalid multibulk length' : 'unauthenticated multibulk length';
}

function lengthProblem(length: number, requestBytes: number, limits: DecoderLimits): string | null {
  if (Number.isNaN(length) || length < 0 || length > MAX_BULK_BYTES) return 'invalid bulk length';
  if (length <= limits.maxBulkBytes && requestBytes <= limits.maxRequestBytes) return null;
  return limits.isAuthenticated ? 'invalid bulk length' : 'unauthenticated bulk length';
}

const MAX_COUNT = 2_147_483_647;
/** Redis's default `proto-max-bulk-len`. */
const MAX_BULK_BYTES = 536_870_912;

/** Returns null for unbalanced quotes. As in C, a NUL byte ends the line. */
function splitInlineRequest(line: Buffer): Buffer[] | null {
  const end = line.indexOf(0);
  const text = (end < 0 ? line : line.subarray(0, end)).toString('latin1');
  return splitWords(text)?.map((word) => Buffer.from(word, 'latin1')) ?? null;
}
