// Batches the writes to sockets. Replies go first, because redis-sentinel repeats a request ten times a second until it
// has one: with each PUBLISH delivered up to nine times, a burst of them would otherwise never end.

import type { Socket } from 'node:net';
import type { Timers } from '../../../../src/platform/timers.js';

const MESSAGES_PER_TURN = 50;

export class Outbox {
  readonly #replies = new Map<Socket, string>();
  /** In the order in which they are due. */
  readonly #messages = new Map<Socket, { readonly dueMs: number; text: string }>();
  readonly #timers: Timers;
  readonly #holdMs: number;

  constructor(timers: Timers, holdMs: number) {
    this.#timers = timers;
    this.#holdMs = holdMs;
  }

  /** At the end of this turn of the event loop. */
  write(socket: Socket, text: string): void {
    if (this.#replies.size === 0) setImmediate(() => this.#sendReplies());
    this.#replies.set(socket, (this.#replies.get(socket) ?? '') + text);
  }

  /** After at most `holdMs`, unless the process is overloaded. */
  deliver(socket: Socket, text: string): void {
    if (this.#messages.size === 0) this.#timers.after(this.#holdMs, () => this.#sendMessages());
    const held = this.#messages.get(socket);
    if (held === undefined) this.#messages.set(socket, { dueMs: this.#timers.nowMs() + this.#holdMs, text });
    else held.text += text;
  }

  #sendReplies(): void {
    for (const [socket, text] of this.#replies) if (socket.writable) socket.write(text, 'latin1');
    this.#replies.clear();
  }

  #sendMessages(): void {
    let count = 0;
    for (const [socket, { dueMs, text }] of this.#messages) {
      const waitMs = dueMs - this.#timers.nowMs();
      if (waitMs > 0 || count++ === MESSAGES_PER_TURN)
        return void this.#timers.after(Math.max(0, waitMs), () => this.#sendMessages());
      this.#messages.delete(socket);
      if (socket.writable) socket.write(text, 'latin1');
    }
  }
}
