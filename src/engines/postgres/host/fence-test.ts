import { connect } from 'node:net';
import { join } from 'node:path';
import { readPidFile } from './data-directory.js';
import { FENCE_TEST_USER } from './hba.js';
import type { Site } from './site.js';

const PROTOCOL_3 = 196_608;
/** The message AuthenticationCleartextPassword. */
const PASSWORD_REQUEST = Buffer.from('R\0\0\0\x08\0\0\0\x03');

/**
 * Whether the running server uses the rules of the fence. The file cannot tell: after a reload that has failed the
 * server keeps its old rules, even if the file is right by now. This begins a login and drops it, which is not logged.
 */
export function isFenceInForce(site: Site): Promise<boolean> {
  const found = readPidFile(site);
  if (found === null) return Promise.resolve(false);
  const fields = Buffer.from(`user\0${FENCE_TEST_USER}\0\0`);
  const head = Buffer.alloc(8);
  head.writeInt32BE(head.length + fields.length);
  head.writeInt32BE(PROTOCOL_3, 4);
  return new Promise((resolve) => {
    const socket = connect(join(found.socketDir, `.s.PGSQL.${found.port}`));
    socket.write(Buffer.concat([head, fields]));
    socket.once('data', (answer: Buffer) => {
      resolve(answer.equals(PASSWORD_REQUEST));
      socket.destroy();
    });
    socket.on('error', () => resolve(false));
    socket.on('close', () => resolve(false));
  });
}
