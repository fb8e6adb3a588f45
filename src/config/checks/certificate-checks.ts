// Validates the monitor's TLS certificate and warns before it expires.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isHostName } from '../../platform/endpoint/host-port.js';
import { errorMessage } from '../../platform/errors.js';
import { hostAddress } from '../../platform/values/address.js';
import type { Issue } from '../file/problem.js';
import { pathText, valueAt } from '../file/path.js';
import { valueOf } from '../../platform/values/reading.js';
import type { ReferencedFiles } from '../file/referenced-files.js';

export type CertificateFindings = Pick<ReferencedFiles, 'issues' | 'warnings'>;

const DAY_MS = 86_400_000;
/** Leaves enough time to renew the certificate. */
const WARNING_DAYS = 30;

/** Checks the files of `monitor.tls`; files that cannot be read are reported elsewhere. */
export function certificateFindings(
  data: unknown,
  texts: ReferencedFiles['texts'],
  nowUnixMs: number,
): CertificateFindings {
  const address = valueOf(hostAddress, valueAt(data, ['monitor', 'address']));
  // Only its clients know under which name they verify the second one.
  const [own, resp] = [findingsOf('', address, texts, nowUnixMs), findingsOf('resp_', null, texts, nowUnixMs)];
  return { issues: [...own.issues, ...resp.issues], warnings: [...own.warnings, ...resp.warnings] };
}

function findingsOf(
  prefix: '' | 'resp_',
  address: string | null,
  texts: ReferencedFiles['texts'],
  nowUnixMs: number,
): CertificateFindings {
  const path = ['monitor', 'tls', `${prefix}cert_file`];
  const cert = texts.get(pathText(path));
  const key = texts.get(`monitor.tls.${prefix}key_file`) ?? texts.get('monitor.tls.key_file');
  if (cert === undefined || key === undefined) return { issues: [], warnings: [] };
  const mismatch = {
    problem: `does not match ${prefix}key_file`,
    hint: 'use the key that the certificate was issued for',
  };
  try {
    const certificate = new X509Certificate(cert);
    const issues = [
      ...(certificate.checkPrivateKey(createPrivateKey(key)) ? [] : [mismatch]),
      ...(address === null || isValidFor(certificate, address) ? [] : [addressMismatch(address)]),
    ];
    return {
      issues: issues.map((issue): Issue => ({ path, ...issue })),
      warnings: certificateWarnings(cert, nowUnixMs, pathText(path)),
    };
  } catch (error) {
    const problem = `or its key cannot be read: ${errorMessage(error)}`;
    return { issues: [{ path, problem, hint: 'use PEM files and a key without a passphrase' }], warnings: [] };
  }
}

export function isValidFor(certificate: X509Certificate, host: string): boolean {
  return (isHostName(host) ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
}

function addressMismatch(address: string): Omit<Issue, 'path'> {
  return {
    problem: `is not valid for ${address}`,
    hint: `issue one with subjectAltName=${isHostName(address) ? 'DNS' : 'IP'}:${address}`,
  };
}

/** `cert` must be valid PEM. */
export function hasExpired(cert: string, nowUnixMs: number): boolean {
  return Date.parse(new X509Certificate(cert).validTo) < nowUnixMs;
}

/** Warns if `cert`, which must be valid PEM, has expired or expires soon. */
export function certificateWarnings(cert: string, nowUnixMs: number, key = 'monitor.tls.cert_file'): readonly string[] {
  const endUnixMs = Date.parse(new X509Certificate(cert).validTo);
  return expiryText(endUnixMs, nowUnixMs).map((text) => `${key}: ${text}`);
}

/** When the last certificate of a PEM file expires, since a bundle may keep superseded ones. Null if it has none. */
export function lastEndMs(pem: string): number | null {
  const ends = splitCertificates(pem).flatMap((each) => {
    try {
      return Date.parse(new X509Certificate(each).validTo);
    } catch {
      // The group reports an unusable file when it starts.
      return [];
    }
  });
  return ends.length === 0 ? null : Math.max(...ends);
}

/** The certificates of a PEM file, each with a final newline. */
export function splitCertificates(pem: string): readonly string[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((each) => `${each}\n`);
}

/** `has expired` or `expires in 5 days`; null if there is time enough. */
export function expiryOf(endUnixMs: number, nowUnixMs: number): string | null {
  const days = Math.floor((endUnixMs - nowUnixMs) / DAY_MS);
  return days < 0 ? 'has expired' : days < WARNING_DAYS ? `expires in ${days} days` : null;
}

/** An expired certificate does not prevent startup: clients verify it, but peers do not. */
function expiryText(endUnixMs: number, nowUnixMs: number): readonly string[] {
  const expiry = expiryOf(endUnixMs, nowUnixMs);
  const effect = endUnixMs < nowUnixMs ? ', so clients reject this monitor' : '';
  return expiry === null ? [] : [`the certificate ${expiry}${effect}; renew it and reload`];
}
