// Tells a Unix socket that has a listener from one that a dead process has left behind.

import { once } from 'node:events';
import { connect } from 'node:net';

export async function isSocketInUse(path: string): Promise<boolean> {
  const socket = connect(path);
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
