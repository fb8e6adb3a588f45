// Tests whether a TCP port accepts connections.

import { errorCode } from '../errors.js';
import { systemTimers, within, type Timers } from '../timers.js';
import type { Address } from './host-port.js';
import { nodeTcp, type Tcp } from './tcp.js';

const TIMEOUT_MS = 3000;

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  ENOTFOUND: 'the name does not resolve',
  EAI_AGAIN: 'the name does not resolve',
};

/** For commands. A monitor calls `probePort` with its environment. */
export function whyUnreachable(address: Address): Promise<string | null> {
  return probePort(address, { tcp: nodeTcp, timers: systemTimers });
}

/** Why the port is unreachable; null if a connection was established. Sends nothing, and never rejects. */
export function probePort(
  { host, port }: Address,
  { tcp, timers }: { readonly tcp: Tcp; readonly timers: Timers },
): Promise<string | null> {
  const socket = tcp.connect({ host, port });
  const work = new Promise<string | null>((resolve) => {
    socket.once('connect', () => resolve(null));
    socket.on('error', (error) => resolve(socketErrorText(error)));
  });
  const onTimeout = () => `no response within ${TIMEOUT_MS / 1000} s`;
  return within({ timers, timeoutMs: TIMEOUT_MS, work, onTimeout }).finally(() => socket.destroy());
}

export function socketErrorText(error: Error): string {
  return REASONS[errorCode(error)] ?? error.message;
}
