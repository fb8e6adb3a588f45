// Runs `quorate-wire`, and frames the messages exchanged with it.

import type { Log } from '../../../platform/log.js';
import { Coprocess } from '../../../platform/processes/coprocess.js';
import { launcherFor, type Launcher } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';

export interface WireProgramOptions {
  readonly interfaceName: string;
  readonly timers: Timers;
  readonly log: Log;
  readonly onMessage: (message: WireMessage) => void;
  /** The program; only tests name another one. */
  readonly launcher?: Launcher;
}

/**
 * Raw frames and netlink for one interface. Node has neither, so the program `quorate-wire` is kept running for them.
 * If it ends, the next message starts it again, but not at once.
 */
export class WireProgram {
  readonly #options: WireProgramOptions;
  readonly #program: Coprocess;
  #decoder = new WireDecoder();
  #problem: string | null = null;
  #isClosed = false;

  constructor(options: WireProgramOptions) {
    this.#options = options;
    const { launcher = launcherFor('quorate-wire'), interfaceName, timers } = options;
    this.#program = new Coprocess({
      launcher,
      greeting: wireFrame('I', Buffer.from(interfaceName)),
      timers,
      onStart: () => {
        this.#decoder = new WireDecoder();
        this.#problem = null;
      },
      onOutput: (piece) => this.#take(piece),
      onEnd: (reason) => this.#end(reason),
    });
  }

  /** False when the message could not be sent, because the program does not run. */
  send(channel: WireChannel, bytes: Buffer): boolean {
    return this.#program.send(wireFrame(channel, bytes));
  }

  /** False when the program has ended or could not be started: no earlier message can take effect any more. */
  isRunning(): boolean {
    return this.#program.isRunning();
  }

  /** Why frames or netlink are not available; null when no problem is known. */
  problem(): string | null {
    return this.#problem;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (await this.#program.close()) return;
    this.#program.kill();
    await this.#program.ended();
  }

  #take(piece: Buffer): void {
    const messages = this.#decoder.push(piece);
    if (messages === null) this.#program.kill();
    for (const message of messages ?? []) this.#receive(message);
  }

  #receive(message: WireMessage): void {
    if (message.channel !== 'S') return this.#options.onMessage(message);
    const word = message.bytes.toString('utf8');
    if (word === 'ready') this.#problem = null;
    else if (word.startsWith('no frames')) this.#problem = word;
    this.#options.log.debug({ interface: this.#options.interfaceName, word }, 'wire');
  }

  #end(reason: string): void {
    this.#problem = `quorate-wire: ${reason}`;
    if (!this.#isClosed)
      this.#options.log.warn({ interface: this.#options.interfaceName, reason }, 'quorate-wire ended');
  }
}

/** What a message between this process and the program `quorate-wire` is about. */
export type WireChannel = 'I' | 'F' | 'R' | 'D' | 'G' | 'S';

/**
 * One message: the interface name (I), an Ethernet frame (F), netlink for addresses and routes (R), netlink to find and
 * reset connections (D), an order for the guard (G), or a status word of the program (S).
 */
export interface WireMessage {
  readonly channel: string;
  readonly bytes: Buffer;
}

/** Larger than anything that the kernel hands over at once. */
const MAX_BYTES = 262_144;

/** A message as it goes over the pipe: length, channel, bytes. */
export function wireFrame(channel: WireChannel, bytes: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(1 + bytes.length);
  head.write(channel, 4, 'latin1');
  return Buffer.concat([head, bytes]);
}

/**
 * Puts messages together from pieces of any size. Starts with an empty buffer.
 */
export class WireDecoder {
  #rest: Buffer = Buffer.alloc(0);

  /** The messages that are complete now; null when the bytes are no message. After that nothing more can be read. */
  push(piece: Buffer): readonly WireMessage[] | null {
    this.#rest = this.#rest.length === 0 ? piece : Buffer.concat([this.#rest, piece]);
    const messages: WireMessage[] = [];
    while (this.#rest.length >= 5) {
      const length = this.#rest.readUInt32BE(0);
      if (length < 1 || length > MAX_BYTES) return null;
      if (this.#rest.length < 4 + length) break;
      messages.push({ channel: this.#rest.toString('latin1', 4, 5), bytes: this.#rest.subarray(5, 4 + length) });
      this.#rest = this.#rest.subarray(4 + length);
    }
    return messages;
  }
}
