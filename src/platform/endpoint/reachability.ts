// Tests whether a TCP port accepts connections.

import { connect } from 'node:net';
import { errorCode } from '../errors.js';
import type { Address } from './host-port.js';

const TIMEOUT_MS = 3000;

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  ENOTFOUND: 'the name does not resolve',
  EAI_AGAIN: 'the name does not resolve',
};

/** Null if a connection was established. Sends nothing, and never rejects. */
export function whyUnreachable({ host, port }: Address): Promise<string | null> {
  const socket = connect({ host, port, timeout: TIMEOUT_MS });
  return new Promise<string | null>((resolve) => {
    socket.once('connect', () => resolve(null));
    socket.once('timeout', () => resolve(`no response within ${TIMEOUT_MS / 1000} s`));
    socket.on('error', (error) => resolve(socketErrorText(error)));
  }).finally(() => socket.destroy());
}

export function socketErrorText(error: Error): string {
  return REASONS[errorCode(error)] ?? error.message;
}
