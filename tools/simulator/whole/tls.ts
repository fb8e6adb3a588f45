// A model of TLS with a pre-shared key. It takes as many messages as the real handshake, fails unless both ends have
// the same key, and encrypts nothing. Node's TLS would schedule its writes on the real event loop.

import { createHmac } from 'node:crypto';
import type { StartTls } from '../../../src/net/tls/psk.js';

const FLIGHT_BYTES = 32;
const ALERT = Buffer.alloc(FLIGHT_BYTES);

export const startModelTls: StartTls = (socket, { key, isServer, onSecure, onError }) => {
  const flight = (number: number): Buffer => createHmac('sha256', key).update(String(number)).digest();
  /** The client sends flights 1 and 3, and the server flight 2. */
  let expected = isServer ? 1 : 2;
  const receive = (chunk: Buffer): void => {
    if (!flight(expected).equals(chunk.subarray(0, FLIGHT_BYTES))) {
      socket.off('data', receive).write(ALERT);
      return onError(Object.assign(new Error('the TLS handshake failed'), { code: 'ERR_SSL_MODEL' }));
    }
    if (expected < 3) socket.write(flight(expected + 1));
    expected += 2;
    if (expected <= 3) return;
    onSecure(socket.off('data', receive));
    if (chunk.length > FLIGHT_BYTES) socket.unshift(chunk.subarray(FLIGHT_BYTES));
  };
  socket.on('data', receive);
  if (!isServer) socket.write(flight(1));
};
