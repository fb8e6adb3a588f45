// A contiguous receive buffer. It grows by doubling, so input that arrives byte by byte still takes linear time, and
// it adopts a chunk without copying when it is empty.

const EMPTY = Buffer.alloc(0);
const MIN_CAPACITY_BYTES = 256;
/** A larger buffer is compacted once it is half empty, so that a few pending bytes cannot pin it in memory. */
const COMPACT_ABOVE_BYTES = 1024;

export class ByteQueue {
  #buffer: Buffer = EMPTY;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  append(chunk: Buffer): void {
    if (this.length === 0) return this.#adopt(chunk);
    if (this.#end + chunk.length > this.#buffer.length) {
      const grown = Buffer.allocUnsafe(Math.max(MIN_CAPACITY_BYTES, 2 * (this.length + chunk.length)));
      this.#buffer.copy(grown, 0, this.#start, this.#end);
      this.#adopt(grown, this.length);
    }
    this.#end += chunk.copy(this.#buffer, this.#end);
  }

  indexOf(byte: number, from: number): number {
    return this.peek(0, this.length).indexOf(byte, from);
  }

  /** The view is valid only until the next `append` or `drop`. */
  peek(from: number, to: number): Buffer {
    return this.#buffer.subarray(this.#start + from, Math.min(this.#start + to, this.#end));
  }

  drop(count: number): void {
    this.#start = Math.min(this.#start + count, this.#end);
    const capacity = this.#buffer.length;
    if (this.length === 0) this.#adopt(EMPTY);
    else if (this.length < capacity / 2 && capacity > COMPACT_ABOVE_BYTES)
      this.#adopt(Buffer.from(this.peek(0, this.length)));
  }

  #adopt(buffer: Buffer, length = buffer.length): void {
    this.#buffer = buffer;
    this.#start = 0;
    this.#end = length;
  }
}
