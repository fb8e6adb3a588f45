import { createSocket } from 'node:dgram';
import type { ServerId } from '../../../sentinel/index.js';
import { splitAddress } from './host-port.js';

/** The address from which this host reaches a server. Sends nothing. 127.0.0.1 when there is no route. */
export function localAddressTowards(server: ServerId): Promise<string> {
  const { host } = splitAddress(server);
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  return new Promise((resolve) => {
    const end = (address: string): void => {
      socket.close();
      resolve(address);
    };
    socket.once('error', () => end('127.0.0.1'));
    socket.connect(1, host, () => end(socket.address().address));
  });
}
