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
  /** Overridden in tests. */
  readonly launcher?: Launcher;
}

/**
 * Provides raw frames and netlink, which Node does not support, for one interface. If the program exits, a later
 * message restarts it after a backoff.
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
      onOutput: (chunk) => this.#take(chunk),
      onEnd: (reason) => this.#end(reason),
    });
  }

  /** False if the program is not running. */
  send(channel: WireChannel, bytes: Buffer): boolean {
    return this.#program.send(wireFrame(channel, bytes));
  }

  /** Once this is false, no earlier message can still take effect. */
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

  #take(chunk: Buffer): void {
    const messages = this.#decoder.push(chunk);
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
      this.#options.log.warn({ interface: this.#options.interfaceName, reason }, 'quorate-wire exited');
  }
}

/**
 * I: interface name. F: Ethernet frame. R: netlink for addresses and routes. D: netlink for resetting connections. G:
 * watchdog command. S: program status.
 */
export type WireChannel = 'I' | 'F' | 'R' | 'D' | 'G' | 'S';

export interface WireMessage {
  readonly channel: string;
  readonly bytes: Buffer;
}

/** Larger than any single read from the kernel. */
const MAX_BYTES = 262_144;

/** Encodes length, channel and payload. */
export function wireFrame(channel: WireChannel, bytes: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(1 + bytes.length);
  head.write(channel, 4, 'latin1');
  return Buffer.concat([head, bytes]);
}

/** Reassembles messages from arbitrary chunks. */
export class WireDecoder {
  #rest: Buffer = Buffer.alloc(0);

  /** Returns the completed messages, or null on invalid input, after which the decoder is unusable. */
  push(chunk: Buffer): readonly WireMessage[] | null {
    this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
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
