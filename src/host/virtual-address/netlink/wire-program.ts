import type { Log } from '../../../platform/log.js';
import { Coprocess } from '../../../platform/processes/coprocess.js';
import { launcherFor, type Launcher } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';
import { createWireDecoder, wireFrame, type WireChannel, type WireMessage } from './wire-frames.js';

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
export interface WireProgram {
  /** False when the message could not be sent, because the program does not run. */
  send(channel: WireChannel, bytes: Buffer): boolean;
  /** False when the program has ended or could not be started: no earlier message can take effect any more. */
  isRunning(): boolean;
  /** Why frames or netlink are not available; null when no problem is known. */
  problem(): string | null;
  close(): Promise<void>;
}

/** Starts the program. */
export function openWireProgram(options: WireProgramOptions): WireProgram {
  return new HeldWire(options);
}

class HeldWire implements WireProgram {
  readonly #options: WireProgramOptions;
  readonly #program: Coprocess;
  #decoder = createWireDecoder();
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
        this.#decoder = createWireDecoder();
        this.#problem = null;
      },
      onOutput: (piece) => this.#take(piece),
      onEnd: (reason) => this.#end(reason),
    });
  }

  send(channel: WireChannel, bytes: Buffer): boolean {
    return this.#program.send(wireFrame(channel, bytes));
  }

  isRunning(): boolean {
    return this.#program.isRunning();
  }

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
