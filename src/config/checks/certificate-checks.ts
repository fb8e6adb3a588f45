import { createPrivateKey, X509Certificate } from 'node:crypto';
import { errorMessage } from '../../platform/errors.js';
import { hostAddress } from '../../platform/values/address.js';
import type { Issue } from '../file/problem.js';
import { pathText, valueAt } from '../file/path.js';
import { valueOf } from '../../platform/values/reading.js';
import type { ReferencedFiles } from '../file/referenced-files.js';

/** Problems of the monitor's own certificate, and warnings before it expires. */
export type CertificateFindings = Pick<ReferencedFiles, 'issues' | 'warnings'>;

const DAY_MS = 86_400_000;
/** Early enough to get a new certificate before the old one ends. */
const WARNING_DAYS = 30;

/** Checks the files of `monitor.tls`; files that cannot be read are reported elsewhere. */
export function certificateFindings(
  data: unknown,
  texts: ReferencedFiles['texts'],
  nowUnixMs: number,
): CertificateFindings {
  const path = ['monitor', 'tls', 'cert_file'];
  const [cert, key] = [texts.get(pathText(path)), texts.get('monitor.tls.key_file')];
  if (cert === undefined || key === undefined) return { issues: [], warnings: [] };
  const address = valueOf(hostAddress, valueAt(data, ['monitor', 'address']));
  try {
    const certificate = new X509Certificate(cert);
    const issues = [
      ...(certificate.checkPrivateKey(createPrivateKey(key)) ? [] : [KEY_MISMATCH]),
      ...(address === null || certificate.checkIP(address) !== undefined ? [] : [addressMismatch(address)]),
    ];
    return {
      issues: issues.map((issue): Issue => ({ path, ...issue })),
      warnings: certificateWarnings(cert, nowUnixMs),
    };
  } catch (error) {
    const problem = `or its key cannot be read: ${errorMessage(error)}`;
    return { issues: [{ path, problem, hint: 'PEM files, the key without a passphrase' }], warnings: [] };
  }
}

const KEY_MISMATCH = { problem: 'does not belong to key_file', hint: 'name a certificate and its key' };

function addressMismatch(address: string): Omit<Issue, 'path'> {
  return { problem: `is not for ${address}`, hint: `make one with subjectAltName=IP:${address}` };
}

/** Whether clients refuse a monitor with this certificate, which is in PEM and can be read. */
export function hasExpired(cert: string, nowUnixMs: number): boolean {
  return Date.parse(new X509Certificate(cert).validTo) < nowUnixMs;
}

/** Warns of a certificate, which is in PEM and can be read, that expires soon or has expired. */
export function certificateWarnings(cert: string, nowUnixMs: number): readonly string[] {
  const endUnixMs = Date.parse(new X509Certificate(cert).validTo);
  return expiryText(endUnixMs, nowUnixMs).map((text) => `monitor.tls.cert_file: ${text}`);
}

/** An expired certificate does not keep the monitor from starting: only clients check it, peers do not. */
function expiryText(endUnixMs: number, nowUnixMs: number): readonly string[] {
  const days = Math.floor((endUnixMs - nowUnixMs) / DAY_MS);
  if (days < 0) return ['the certificate has expired, so clients refuse this monitor; make a new one and reload'];
  return days < WARNING_DAYS ? [`the certificate expires in ${days} days; make a new one and reload`] : [];
}
