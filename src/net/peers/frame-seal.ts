// Frames and authenticates the messages on a link.

import { createHmac, timingSafeEqual } from 'node:crypto';
import type { LinkKeys } from './handshake/proof.js';

/** Turns bodies into frames and back: `FRAME body`, or with keys `FRAME body sequence mac`. */
export interface FrameSeal {
  seal(body: Buffer): readonly (string | Buffer)[];
  /** The body; null if the frame is forged, malformed or out of sequence. */
  open(args: readonly Buffer[]): Buffer | null;
}

/**
 * With keys, each frame carries a sequence number and an HMAC-SHA256 of that number and the body. Keys are unique per
 * link and direction, so replayed, reordered and reflected frames are rejected.
 */
export function createFrameSeal(keys: LinkKeys | null): FrameSeal {
  if (keys === null) return PLAIN;
  let sent = 0;
  let received = 0;
  return {
    seal(body) {
      sent += 1;
      return ['FRAME', body, String(sent), macOf(keys.outgoing, sent, body)];
    },
    open(args) {
      const [name, body, sequence, mac] = args;
      if (args.length !== 4 || body === undefined || mac === undefined || !isFrame(name)) return null;
      if (sequence?.toString('latin1') !== String(received + 1)) return null;
      const expected = macOf(keys.incoming, received + 1, body);
      if (mac.length !== expected.length || !timingSafeEqual(mac, expected)) return null;
      received += 1;
      return body;
    },
  };
}

const PLAIN: FrameSeal = {
  seal: (body) => ['FRAME', body],
  open: (args) => (args.length === 2 && isFrame(args[0]) ? (args[1] ?? null) : null),
};

const isFrame = (name: Buffer | undefined): boolean => name?.toString('latin1') === 'FRAME';

function macOf(key: Buffer, sequence: number, body: Buffer): Buffer {
  return createHmac('sha256', key).update(`${sequence}:`).update(body).digest();
}
