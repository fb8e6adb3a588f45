// The monitor's connection to `quorate-fence`, which all groups share. It finds the guard of a previous run again.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { basename, dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Guard, Refusal } from '../../../engines/contract/guard.js';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import { packageFile } from '../../../platform/files/package-file.js';
import { pause, within, type Timers } from '../../../platform/timers.js';
import { onEachMessage, responseSchema, type GuardRequest } from './protocol.js';

export interface GuardLinkOptions {
  readonly socket: string;
  /** Whether another program starts the guard. In a container, a child would die with the monitor. */
  readonly isExternal: boolean;
  readonly timers: Timers;
}

const REQUEST_MS = 2000;
/** systemd starts the guard for the first connection, which takes seconds on a busy host. No lease waits for this. */
const FORGET_MS = 8000;
const CONNECT_EVERY_MS = 15;
/** A guard that cannot start is not tried more often. */
const START_EVERY_MS = 1000;

export class GuardLink {
  readonly #options: GuardLinkOptions;
  /** Resolves with the reason if there is no guard. Null while there is no connection and no attempt. */
  #connection: Promise<Socket | string> | null = null;
  #lastId = 0;
  readonly #waiting = new Map<number, (failure: string | null) => void>();
  /** By server: whom to tell when the guard exits. */
  readonly #listeners = new Map<string, (reason: string) => void>();
  /** The servers for which the current guard has carried out an order. */
  readonly #known = new Set<string>();
  #startedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: GuardLinkOptions) {
    this.#options = options;
  }

  /** `server` is the address as `quorate-process` knows it. */
  guardOf(server: string, refusal: () => Refusal): Guard {
    return {
      arm: (deadline, onLost) => {
        this.#listeners.set(server, onLost);
        return this.#send(server, { deadline, refusal: refusal() });
      },
      start: async () => (this.#known.has(server) ? null : this.#send(server, { refusal: refusal() })),
    };
  }

  /** Disarms a server that has no watchdog any more. Starts no guard for that, and succeeds if none is running. */
  async forget(server: string): Promise<string | null> {
    this.#listeners.delete(server);
    this.#known.delete(server);
    const found = await open(this.#options.socket);
    if (typeof found === 'string') return null;
    const failure = await this.#ask(this.#adopt(found), server, null, FORGET_MS);
    found.destroy();
    return failure;
  }

  async #send(server: string, order: GuardRequest['order']): Promise<string | null> {
    const socket = await (this.#connection ??= this.#connect());
    if (typeof socket === 'string') {
      this.#connection = null;
      return socket;
    }
    const failure = await this.#ask(socket, server, order);
    if (failure === null) this.#known.add(server);
    return failure;
  }

  #ask(socket: Socket, server: string, order: GuardRequest['order'], timeoutMs = REQUEST_MS): Promise<string | null> {
    if (!socket.writable) return Promise.resolve(EXITED);
    // A guard that hangs must not fill the monitor's memory.
    if (socket.writableLength > MAX_WAITING_BYTES) return Promise.resolve(SILENT);
    const id = ++this.#lastId;
    const work = new Promise<string | null>((resolve) => void this.#waiting.set(id, resolve));
    socket.write(`${JSON.stringify({ id, server, order } satisfies GuardRequest)}\n`);
    return within({ timers: this.#options.timers, timeoutMs, work, onTimeout: () => SILENT }).finally(
      () => void this.#waiting.delete(id),
    );
  }

  async #connect(): Promise<Socket | string> {
    const { socket: path, isExternal, timers } = this.#options;
    const untilMs = timers.nowMs() + REQUEST_MS;
    let found = await open(path);
    while (typeof found === 'string' && !isExternal && timers.nowMs() < untilMs) {
      this.#maybeStart();
      await pause(timers, CONNECT_EVERY_MS);
      found = await open(path);
    }
    if (typeof found === 'string') return `quorate-fence is not listening on ${path}: ${found}`;
    return this.#adopt(found).once('close', () => this.#onClose());
  }

  #adopt(socket: Socket): Socket {
    onEachMessage(socket, responseSchema, ({ id, failure }) => this.#waiting.get(id)?.(failure));
    return socket.on('error', () => socket.destroy()).unref();
  }

  #onClose(): void {
    const listeners = [...this.#listeners.values()];
    this.#connection = null;
    this.#listeners.clear();
    this.#known.clear();
    for (const resolve of this.#waiting.values()) resolve(EXITED);
    for (const listener of listeners) listener(EXITED);
  }

  /** The guard gets its own session, so that no signal to the monitor's process group reaches it. */
  #maybeStart(): void {
    const { socket, timers } = this.#options;
    if (timers.nowMs() - this.#startedAtMs < START_EVERY_MS) return;
    this.#startedAtMs = timers.nowMs();
    const args = [fileURLToPath(packageFile('bin/quorate-fence')), '--transient', socket];
    const child = spawn(process.execPath, args, { detached: true, stdio: 'ignore' });
    // The missing socket reports a failure.
    child.on('error', () => undefined).unref();
    // A slow start is no reason for a second one.
    if (child.pid !== undefined) this.#startedAtMs = Number.POSITIVE_INFINITY;
    const startedAtMs = timers.nowMs();
    child.once('exit', () => void (this.#startedAtMs = startedAtMs));
  }
}

const EXITED = 'quorate-fence has exited';
const SILENT = 'quorate-fence does not answer';
const MAX_WAITING_BYTES = 32 * 1024 * 1024;

/** Goes through a descriptor of the directory, because the path of a socket is limited to 107 bytes. */
async function open(path: string): Promise<Socket | string> {
  let directory: number | null = null;
  try {
    directory = openSync(dirname(path), 'r');
    const socket = connect(`/proc/self/fd/${directory}/${basename(path)}`);
    await once(socket, 'connect');
    return socket;
  } catch (error) {
    return errorCode(error) || errorMessage(error);
  } finally {
    if (directory !== null) closeSync(directory);
  }
}
