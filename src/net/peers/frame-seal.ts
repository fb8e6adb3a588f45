// Frames, encrypts and authenticates the messages on a link.

import { createCipheriv, createDecipheriv } from 'node:crypto';
import type { LinkKeys } from './handshake/proof.js';

/** Turns bodies into frames and back: `FRAME body`, or with keys `FRAME ciphertext tag`. */
export interface FrameSeal {
  seal(body: Buffer): readonly (string | Buffer)[];
  /** The body; null if the frame is forged, malformed or out of sequence. */
  open(args: readonly Buffer[]): Buffer | null;
}

const CIPHER = 'aes-256-gcm';
const TAG_BYTES = 16;

/**
 * With keys, each frame is encrypted with its sequence number as the nonce. Keys are unique per link and direction, so
 * replayed, reordered and reflected frames are rejected.
 */
export function createFrameSeal(keys: LinkKeys | null): FrameSeal {
  if (keys === null) return PLAIN;
  let sent = 0;
  let received = 0;
  return {
    seal(body) {
      sent += 1;
      const cipher = createCipheriv(CIPHER, keys.outgoing, nonceOf(sent));
      const ciphertext = cipher.update(body);
      cipher.final();
      return ['FRAME', ciphertext, cipher.getAuthTag()];
    },
    open(args) {
      const [name, ciphertext, tag] = args;
      if (args.length !== 3 || ciphertext === undefined || tag?.length !== TAG_BYTES || !isFrame(name)) return null;
      const decipher = createDecipheriv(CIPHER, keys.incoming, nonceOf(received + 1)).setAuthTag(tag);
      const body = decipher.update(ciphertext);
      try {
        decipher.final();
      } catch {
        return null;
      }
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

function nonceOf(sequence: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(sequence, 6, 6);
  return nonce;
}
