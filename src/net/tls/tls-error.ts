import { errorCode } from '../../platform/errors.js';

/** Whether TLS failed. Errors of the operating system name the call that failed; those of TLS do not, except EPROTO. */
export function isTlsError(error: Error): boolean {
  const code = errorCode(error);
  return code === 'EPROTO' || (code !== '' && code !== 'ECONNRESET' && !('syscall' in error));
}
