import { connect } from 'node:net';
import type { Address } from '../../platform/endpoint/host-port.js';
import type { Timers } from '../../platform/timers.js';

/** Whether something listens at the address. The connection is closed at once. */
export function portState(address: Address, timeoutMs: number, timers: Timers): Promise<'open' | 'refused' | 'silent'> {
  return new Promise((resolve) => {
    const end = (state: 'open' | 'refused' | 'silent'): void => {
      cancel();
      socket.destroy();
      resolve(state);
    };
    const socket = connect(address, () => end('open'));
    const cancel = timers.after(timeoutMs, () => end('silent'));
    socket.on('error', (error) => end('code' in error && error.code === 'ECONNREFUSED' ? 'refused' : 'silent'));
  });
}
