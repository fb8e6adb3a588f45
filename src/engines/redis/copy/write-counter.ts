// Counts the write commands in a replication stream.

import type { Span } from './housekeeping.js';

/** Commands in the stream that are not client writes. */
const NO_WRITES: ReadonlySet<string> = new Set(['PING', 'REPLCONF', 'SELECT', 'MULTI', 'EXEC']);
/** As the server spells them when it expires or evicts a key. */
const DELETIONS: ReadonlySet<string> = new Set(['DEL\r\n', 'UNLINK\r\n']);
const MAX_HEADER_CHARS = 32;

/** Accepts chunks of any size. Inspects only command names, and buffers no arguments. */
export class WriteCounter {
  #writes = 0;
  #isBroken = false;
  #argumentsLeft = 0;
  #isFirst = false;
  /** The remaining bytes of the current argument, including its line ending. */
  #bytesLeft = 0;
  #line = '';
  #name = '';
  #offset: number;
  /** Where the current command begins. */
  #start: number;
  #isDeletion = false;
  readonly #onDeletion: ((span: Span) => void) | undefined;

  /** `onDeletion` gets each command that the server itself may have issued. The stream begins at `offset`. */
  constructor(offset = 0, onDeletion?: (span: Span) => void) {
    this.#offset = offset;
    this.#start = offset;
    this.#onDeletion = onDeletion;
  }

  feed(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && !this.#isBroken; ) {
      const next = this.#bytesLeft > 0 ? this.#takeArgument(bytes, at) : this.#takeLine(bytes, at);
      this.#offset += next - at;
      at = next;
      if (this.#argumentsLeft === 0 && this.#line === '') this.#endCommand();
    }
  }

  /** Null if the stream is malformed. */
  count(): number | null {
    return this.#isBroken ? null : this.#writes;
  }

  #endCommand(): void {
    if (this.#isDeletion) this.#onDeletion?.({ start: this.#start, end: this.#offset });
    this.#isDeletion = false;
    this.#start = this.#offset;
  }

  #endLine(): void {
    const count = Number(/^[*$](\d{1,15})$/.exec(this.#line)?.[1] ?? Number.NaN);
    if (Number.isNaN(count) || this.#line.startsWith('*') !== (this.#argumentsLeft === 0)) {
      this.#isBroken = true;
    } else if (this.#line.startsWith('*')) {
      this.#argumentsLeft = count;
      this.#isFirst = true;
    } else {
      this.#bytesLeft = count + 2;
      this.#name = '';
    }
    this.#line = '';
  }

  #endArgument(): void {
    this.#argumentsLeft -= 1;
    if (this.#isFirst && !NO_WRITES.has(this.#name.trim().toUpperCase())) this.#writes += 1;
    if (this.#isFirst) this.#isDeletion = this.#argumentsLeft === 1 && DELETIONS.has(this.#name);
    this.#isFirst = false;
  }

  #takeArgument(bytes: Buffer, from: number): number {
    const end = Math.min(bytes.length, from + this.#bytesLeft);
    if (this.#isFirst && this.#name.length < MAX_HEADER_CHARS)
      this.#name += bytes.toString('latin1', from, end).slice(0, MAX_HEADER_CHARS);
    this.#bytesLeft -= end - from;
    if (this.#bytesLeft === 0) this.#endArgument();
    return end;
  }

  #takeLine(bytes: Buffer, from: number): number {
    const at = bytes.indexOf(0x0a, from);
    const end = at < 0 ? bytes.length : at;
    this.#line += bytes.toString('latin1', from, Math.min(end, from + MAX_HEADER_CHARS + 1));
    if (this.#line.length > MAX_HEADER_CHARS) this.#isBroken = true;
    if (at < 0) return end;
    this.#line = this.#line.replace(/\r$/, '');
    if (this.#line !== '') this.#endLine();
    return at + 1;
  }
}
