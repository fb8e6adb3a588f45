// Distinguishes TLS failures from network failures.

import { errorCode } from '../../platform/errors.js';

/** System errors carry a `syscall` property. TLS errors do not, except for EPROTO. */
export function isTlsError(error: Error): boolean {
  const code = errorCode(error);
  return code === 'EPROTO' || (code !== '' && code !== 'ECONNRESET' && !('syscall' in error));
}
