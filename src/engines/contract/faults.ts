// Probe results for a server that answers but cannot be supervised.

import type { Fault, ProbeResult } from '../../../sentinel/index.js';

/** Why TLS with a server has failed, and what to change; null for any other error. Drivers wrap it as a `cause`. */
export function tlsFault(error: unknown, depth = 0): ReturnType<typeof faulty> | null {
  if (!(error instanceof Error) || depth > MAX_CAUSES) return null;
  const code = 'code' in error ? String(error.code) : '';
  const [, problem, advice] = FAILURES.find(([codes]) => codes.test(code)) ?? [];
  return problem === undefined
    ? tlsFault(error.cause, depth + 1)
    : faulty('tls-error', `${problem} (${code}): ${advice}`);
}

const MAX_CAUSES = 5;

/** By the codes of Node and OpenSSL; the first row that matches counts. Their messages differ from call to call. */
const FAILURES: readonly (readonly [codes: RegExp, problem: string, advice: string])[] = [
  [
    /^ERR_TLS_CERT_ALTNAME_INVALID$/,
    'the TLS certificate is not valid for this address',
    'add the address to the subjectAltName of the certificate, or set groups[].tls.verify to false',
  ],
  [
    /^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/,
    'the TLS certificate is not valid at this time',
    'renew the certificate, or correct the clock of this host',
  ],
  [
    /ALERT_.*(?:CERTIFICATE|UNKNOWN_CA)/,
    'it does not accept the TLS client certificate',
    'set groups[].tls.cert_file and key_file to a certificate that it trusts',
  ],
  [
    /^(?:UNABLE_TO_|CERT_|CRL_|INVALID_(?:CA|PURPOSE)$|PATH_LENGTH_)|SELF_SIGNED_CERT/,
    'the TLS certificate is not trusted',
    'set groups[].tls.ca_file to the authority that has signed it',
  ],
  [
    /^(?:EPROTO$|ERR_SSL_|ERR_TLS_)/,
    'the TLS handshake fails',
    'check that it speaks TLS at this port, and whether it requires groups[].tls.cert_file',
  ],
];

/** The server answers, but cannot be supervised. */
export function faulty(fault: Fault, detail: string): Extract<ProbeResult, { readonly kind: 'faulty' }> {
  return { kind: 'faulty', fault, detail: detail.slice(0, 500) };
}
