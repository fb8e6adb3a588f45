// Probe results for a server that responds but cannot be supervised.

import type { Fault, ProbeResult } from '../../../sentinel/index.js';

/** Explains a TLS error, which drivers may have wrapped as a `cause`. Returns null for other errors. */
export function tlsFault(error: unknown, depth = 0): ReturnType<typeof faulty> | null {
  if (!(error instanceof Error) || depth > MAX_CAUSES) return null;
  const code = 'code' in error ? String(error.code) : '';
  const [, problem, advice] = FAILURES.find(([codes]) => codes.test(code)) ?? [];
  return problem === undefined
    ? tlsFault(error.cause, depth + 1)
    : faulty('tls-error', `${problem} (${code}): ${advice}`);
}

const MAX_CAUSES = 5;

/** Keyed by Node and OpenSSL error codes, because the messages vary between calls. The first match wins. */
const FAILURES: readonly (readonly [codes: RegExp, problem: string, advice: string])[] = [
  [
    /^ERR_TLS_CERT_ALTNAME_INVALID$/,
    'the TLS certificate is not valid for this address',
    'add the name or address in servers to its subjectAltName, or set groups[].tls.verify to false',
  ],
  [
    /^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/,
    'the TLS certificate has expired or is not yet valid',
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
    'set groups[].tls.ca_file to the CA that signed it',
  ],
  [
    /^(?:EPROTO$|ERR_SSL_|ERR_TLS_)/,
    'the TLS handshake failed',
    'check that TLS is enabled on this port, and whether it requires groups[].tls.cert_file',
  ],
];

export function faulty(fault: Fault, detail: string): Extract<ProbeResult, { readonly kind: 'faulty' }> {
  return { kind: 'faulty', fault, detail: detail.slice(0, 500) };
}
