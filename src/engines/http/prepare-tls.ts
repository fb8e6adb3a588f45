// Converts a group's TLS settings into Node connection options.

import { createSecureContext, type SecureContext } from 'node:tls';
import { AppError } from '../../platform/errors.js';
import type { Tls } from '../contract/engine-kind.js';

export interface PreparedTls {
  readonly secureContext: SecureContext;
  readonly rejectUnauthorized: boolean;
}

/** Throws `E_CONFIG` if a certificate or key is invalid. */
export function prepareTls(tls: Tls | null, engine: string): PreparedTls | null {
  if (tls === null) return null;
  const pem = { ca: tls.ca ?? undefined, cert: tls.cert ?? undefined, key: tls.key ?? undefined };
  try {
    return { secureContext: createSecureContext(pem), rejectUnauthorized: tls.isVerified };
  } catch (cause) {
    throw new AppError('E_CONFIG', `the TLS certificate, key or CA of the ${engine} engine cannot be read`, {
      hint: 'Use PEM format, and a key that matches the certificate.',
      cause,
    });
  }
}
