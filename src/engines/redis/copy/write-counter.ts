/** Commands that a master sends without a write by a client. */
const NO_WRITES: ReadonlySet<string> = new Set(['PING', 'REPLCONF', 'SELECT', 'MULTI', 'EXEC']);
const LONGEST_HEAD = 32;

/**
 * Counts the commands in a stream of replication that change data; the stream may come in pieces of any size. Only the
 * first word of each command is looked at; nothing is kept.
 */
export class WriteCounter {
  #writes = 0;
  #isBroken = false;
  /** Words of the command that are still to come. */
  #wordsLeft = 0;
  #isFirst = false;
  /** Bytes of a word, with its line end, that are still to come. */
  #bytesLeft = 0;
  #line = '';
  #name = '';

  feed(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && !this.#isBroken; )
      at = this.#bytesLeft > 0 ? this.#takeWord(bytes, at) : this.#takeLine(bytes, at);
  }

  /** Null when the stream is not what a Redis server sends. */
  count(): number | null {
    return this.#isBroken ? null : this.#writes;
  }

  #endLine(): void {
    const count = Number(/^[*$](\d{1,15})$/.exec(this.#line)?.[1] ?? Number.NaN);
    if (Number.isNaN(count) || this.#line.startsWith('*') !== (this.#wordsLeft === 0)) {
      this.#isBroken = true;
    } else if (this.#line.startsWith('*')) {
      this.#wordsLeft = count;
      this.#isFirst = true;
    } else {
      this.#bytesLeft = count + 2;
      this.#name = '';
    }
    this.#line = '';
  }

  #endWord(): void {
    this.#wordsLeft -= 1;
    if (this.#isFirst && !NO_WRITES.has(this.#name.trim().toUpperCase())) this.#writes += 1;
    this.#isFirst = false;
  }

  #takeWord(bytes: Buffer, from: number): number {
    const end = Math.min(bytes.length, from + this.#bytesLeft);
    if (this.#isFirst && this.#name.length < LONGEST_HEAD)
      this.#name += bytes.toString('latin1', from, end).slice(0, LONGEST_HEAD);
    this.#bytesLeft -= end - from;
    if (this.#bytesLeft === 0) this.#endWord();
    return end;
  }

  #takeLine(bytes: Buffer, from: number): number {
    const at = bytes.indexOf(0x0a, from);
    const end = at < 0 ? bytes.length : at;
    this.#line += bytes.toString('latin1', from, Math.min(end, from + LONGEST_HEAD + 1));
    if (this.#line.length > LONGEST_HEAD) this.#isBroken = true;
    if (at < 0) return end;
    this.#line = this.#line.replace(/\r$/, '');
    if (this.#line !== '') this.#endLine();
    return at + 1;
  }
}
