// Checks the framing of a server's bytes before the client library parses them. The library allocates whatever an array
// header announces, and builds an Error for each reply that nobody has asked for. Unchecked, one server could stall or
// crash the monitor of all groups.

/** Limits per reply: far more than any expected one needs, yet little enough to parse without delay. */
const MAX_BYTES = 256 * 1024;
const MAX_READS = 4096;
const MAX_COST = 16_384;
/** In units of a plain value. */
const [ARRAY_COST, ERROR_COST] = [8, 64];

const [LF, CR, BULK, STAR, PLUS, MINUS, ZERO, COLON] = [10, 13, 36, 42, 43, 45, 48, 58];

/** One per connection. Accepts only RESP2. */
export class ReplyGuard {
  /** Commands whose reply has not begun. */
  #awaited = 0;
  /** Values of the current reply that have not begun. */
  #missing = 0;
  /** The first byte of the current line; 0 between lines. */
  #type = 0;
  /** The length in the current header so far; -1 for a null. */
  #length = 0;
  #wasCr = false;
  /** What is left of a bulk string and its line end. */
  #bulkBytes = 0;
  #bytes = 0;
  #reads = 0;
  #cost = 0;

  /** Call for each command that is sent. */
  expect(): void {
    this.#awaited += 1;
  }

  /** How many bytes of the chunk may be parsed. If that is not all of them, the connection must be closed. */
  admit(chunk: Buffer): number {
    this.#reads += 1;
    for (let at = 0; at < chunk.length; ) {
      const skipped = Math.min(this.#bulkBytes, chunk.length - at);
      this.#bulkBytes -= skipped;
      if (skipped === 0 && !this.#take(chunk[at] ?? 0)) return at;
      this.#bytes += skipped || 1;
      if (this.#bytes + this.#bulkBytes > MAX_BYTES || this.#cost > MAX_COST || this.#reads > MAX_READS) return at;
      at += skipped || 1;
      if (this.#missing + this.#type + this.#bulkBytes === 0) this.#bytes = this.#reads = this.#cost = 0;
    }
    return chunk.length;
  }

  #take(byte: number): boolean {
    if (this.#type === 0) return this.#begin(byte);
    if (byte === LF) {
      if (this.#type === BULK && this.#length >= 0) this.#bulkBytes = this.#length + 2;
      if (this.#type === STAR && this.#length > 0) {
        this.#missing += this.#length;
        this.#cost += this.#length;
      }
      this.#type = 0;
      return this.#wasCr;
    }
    // The library takes any byte after CR for LF.
    if (this.#wasCr) return false;
    this.#wasCr = byte === CR;
    if (this.#wasCr || (this.#type !== BULK && this.#type !== STAR)) return true;
    if (byte === MINUS && this.#length === 0) this.#length = -1;
    else if (byte < ZERO || byte > ZERO + 9) return false;
    else if (this.#length >= 0) this.#length = 10 * this.#length + byte - ZERO;
    return this.#length <= (this.#type === STAR ? MAX_COST : MAX_BYTES);
  }

  #begin(type: number): boolean {
    if (this.#missing > 0) this.#missing -= 1;
    else if (this.#awaited > 0) this.#awaited -= 1;
    else return false;
    this.#type = type;
    this.#length = 0;
    this.#wasCr = false;
    this.#cost += type === MINUS ? ERROR_COST : type === STAR ? ARRAY_COST : 0;
    return type === PLUS || type === BULK || type === STAR || type === MINUS || type === COLON;
  }
}
