import type { Socket } from 'node:net';
import type { Cancel, Timers } from '../../../platform/timers.js';
import type { RepeatedAnswers } from './repeated-answers.js';

/** New connections, until their first bytes come. Most are probes, which get a repeated answer and need nothing else. */
export interface Arrivals {
  add(socket: Socket): void;
  /** Cuts the connections that wait here. */
  close(): void;
}

export interface ArrivalsOptions {
  readonly answers: Pick<RepeatedAnswers, 'find'>;
  readonly timers: Timers;
  /** Takes every other connection, with the bytes that were read from it. */
  readonly admit: (socket: Socket, firstBytes: Buffer | null) => void;
}

/** The limits for clients begin with the admission. So only this many connections wait, and only for so long. */
const MAX_WAITING = 16;
const WAIT_MS = 250;

/** Starts empty. */
export function createArrivals({ answers, timers, admit }: ArrivalsOptions): Arrivals {
  const waiting: Socket[] = [];
  let cancel: Cancel | null = null;
  function onFirstBytes(this: Socket, bytes: Buffer): void {
    waiting.splice(waiting.indexOf(this), 1);
    this.off('data', onFirstBytes);
    const answer = answers.find(bytes);
    if (answer === null) return admit(this, bytes);
    this.write(answer);
    // The kernel takes a short answer at once. Only TLS needs longer.
    if (this.writableLength === 0) this.destroy();
    else this.destroySoon();
  }
  const admitOldest = (count: number): void => {
    for (const socket of waiting.splice(0, count)) {
      if (socket.readable) admit(socket.off('data', onFirstBytes), null);
      else socket.destroy();
    }
  };
  return {
    add: (socket) => {
      if (waiting.length >= MAX_WAITING) admitOldest(1);
      waiting.push(socket.on('error', ignore).on('data', onFirstBytes));
      cancel ??= timers.after(WAIT_MS, () => {
        cancel = null;
        admitOldest(MAX_WAITING);
      });
    },
    close: () => {
      cancel?.();
      for (const socket of waiting.splice(0)) socket.destroy();
    },
  };
}

/** A socket with an error is closed already. */
function ignore(): void {}
