import { createTurns, type TurnsOptions } from '../client-limits/turns.js';

/** Decides which client may go on with its TLS handshake. */
export interface HandshakeTurns {
  /**
   * Runs one part of a handshake at once, or later, and again while it returns true. Each sender completes what has
   * begun before it begins more.
   */
  take(sender: string, run: () => boolean, hasBegun: boolean): void;
  /** Drops everything that waits. */
  close(): void;
}

/** Processor time for some handshakes, in ms: one alone must not make its sender wait like a flood. */
const MODEST_MS = 10;

/** A sender with several handshakes at a time waits behind all that have only one. */
export function createHandshakeTurns(options: Omit<TurnsOptions, 'modestMs'>): HandshakeTurns {
  const turns = createTurns({ ...options, modestMs: MODEST_MS });
  const lines = new Map<string, (() => boolean)[]>();
  return {
    take: (sender, run, hasBegun) => {
      const line = lines.get(sender);
      if (line !== undefined) return void (hasBegun ? line.unshift(run) : line.push(run));
      const parts = [run];
      lines.set(sender, parts);
      turns.take(sender, () => {
        const part = parts.shift();
        if (part?.() === true) parts.unshift(part);
        if (parts.length === 0) lines.delete(sender);
        return parts.length > 0;
      });
    },
    close: () => turns.close(),
  };
}
