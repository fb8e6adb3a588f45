import { createSecureContext, type SecureContext } from 'node:tls';
import { AppError } from '../../platform/errors.js';
import type { Tls } from '../contract/engine-kind.js';

/** The options of Node for connections to the servers of a group. */
export interface PreparedTls {
  readonly secureContext: SecureContext;
  readonly rejectUnauthorized: boolean;
}

/** Null without TLS. Throws AppError E_CONFIG. */
export function prepareTls(tls: Tls | null, engine: string): PreparedTls | null {
  if (tls === null) return null;
  const pem = { ca: tls.ca ?? undefined, cert: tls.cert ?? undefined, key: tls.key ?? undefined };
  try {
    return { secureContext: createSecureContext(pem), rejectUnauthorized: tls.isVerified };
  } catch (cause) {
    throw new AppError('E_CONFIG', `the TLS certificate, key or CA of the ${engine} engine cannot be read`, {
      hint: 'Give PEM texts, and a key that belongs to the certificate.',
      cause,
    });
  }
}
