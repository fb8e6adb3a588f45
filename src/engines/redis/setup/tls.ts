// Connects to a server that its operator has given TLS, and examines its certificate.

import { readFileSync } from 'node:fs';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import type { Address } from '../../../platform/endpoint/host-port.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { systemTimers } from '../../../platform/timers.js';
import type { Tls } from '../../contract/engine-kind.js';
import { openSocket, prepareTls } from '../connection/socket.js';
import type { Target } from './admin.js';
import type { RedisConf } from './redis-conf.js';

type Pems = Pick<Tls, 'ca' | 'cert' | 'key'>;

const HANDSHAKE_TIMEOUT_MS = 10_000;

/** The certificate is not verified, because few are valid for the loopback address. Throws AppError E_SETUP. */
export function localTarget(conf: RedisConf): Target {
  if (conf.tls === null) return conf.address;
  try {
    return { ...conf.address, tls: prepareTls({ ...pemsOf(conf), rejectUnauthorized: false }) };
  } catch (cause) {
    throw new AppError('E_SETUP', `cannot use the TLS files of ${conf.file}: ${errorMessage(cause)}`, {
      cause,
      hint: 'Nothing was changed. They must be readable, and the key must have no passphrase.',
    });
  }
}

export function pemsOf({ tls }: RedisConf): Pems {
  const read = (path: string | undefined) => (path === undefined ? null : readFileSync(path, 'utf8'));
  return { ca: read(tls?.files['ca_file']), cert: read(tls?.files['cert_file']), key: read(tls?.files['key_file']) };
}

/** Whether the server's certificate is valid for `host`, on which it need not listen yet. Redis does not check that. */
export async function isVerifiable(server: Address, pems: Pems, host = server.host): Promise<boolean> {
  const tls = {
    ...prepareTls({ ...pems, rejectUnauthorized: true }),
    checkServerIdentity: (_: string, certificate: PeerCertificate) => checkServerIdentity(host, certificate),
  };
  const { socket, connected } = openSocket(server, tls);
  socket.on('error', () => undefined);
  const cancel = systemTimers.after(HANDSHAKE_TIMEOUT_MS, () => socket.destroy());
  const error = await connected;
  cancel();
  socket.destroy();
  return error === null;
}
