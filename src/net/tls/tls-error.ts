const RESET = 'ECONNRESET';

/** Whether TLS failed. Errors of the operating system name the call that failed; those of TLS do not, except EPROTO. */
export function isTlsError(error: Error): boolean {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  return code === 'EPROTO' || (code !== '' && code !== RESET && !('syscall' in error));
}
