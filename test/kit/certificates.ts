// TLS certificates for tests, generated with openssl.

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isIP } from 'node:net';
import { runCommand } from './run-command.js';

const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];

/** A test CA, and one certificate that serves both servers and clients. */
export interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly files: { readonly ca: string; readonly cert: string; readonly key: string };
  remove(): Promise<void>;
}

export async function makeCertificates(addresses: readonly string[]): Promise<Certificates> {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-certificates-'));
  const at = (name: string): string => join(dir, name);
  await openssl(
    'req',
    '-x509',
    ...NEW_KEY,
    '-days',
    '1',
    '-subj',
    '/CN=ca',
    '-keyout',
    at('ca.key'),
    '-out',
    at('ca.pem'),
  );
  await openssl('req', ...NEW_KEY, '-subj', '/CN=server', '-keyout', at('server.key'), '-out', at('server.csr'));
  await writeFile(
    at('extensions'),
    `subjectAltName=${addresses.map((address) => `${isIP(address) === 0 ? 'DNS' : 'IP'}:${address}`).join(',')}\n`,
  );
  const signer = ['-CA', at('ca.pem'), '-CAkey', at('ca.key'), '-CAcreateserial', '-extfile', at('extensions')];
  await openssl('x509', '-req', '-days', '1', ...signer, '-in', at('server.csr'), '-out', at('server.pem'));
  const files = { ca: at('ca.pem'), cert: at('server.pem'), key: at('server.key') };
  const [ca, cert, key] = await Promise.all([files.ca, files.cert, files.key].map((file) => readFile(file, 'utf8')));
  return { ca: ca ?? '', cert: cert ?? '', key: key ?? '', files, remove: () => rm(dir, { recursive: true }) };
}

/** Writes `cert` and `key` into the directory: a certificate for `address` that expired years ago. */
export async function makeExpired(dir: string, address: string): Promise<void> {
  const at = (name: string): string => join(dir, name);
  const lines = ['[ca]', 'default_ca=own', '[own]', `database=${at('index')}`, `new_certs_dir=${dir}`, 'policy=policy'];
  const more = ['default_md=sha256', 'rand_serial=yes', 'x509_extensions=names', '[policy]', 'CN=supplied', '[names]'];
  await writeFile(at('index'), '');
  await writeFile(at('ca.conf'), [...lines, ...more, `subjectAltName=IP:${address}`, ''].join('\n'));
  await openssl('req', '-new', ...NEW_KEY, '-subj', '/CN=server', '-keyout', at('key'), '-out', at('request'));
  const files = ['-config', at('ca.conf'), '-keyfile', at('key'), '-in', at('request'), '-out', at('cert')];
  const dates = ['-startdate', '20200101000000Z', '-enddate', '20200102000000Z'];
  await openssl('ca', '-batch', '-selfsign', '-notext', ...files, ...dates);
}

function openssl(...args: readonly string[]): Promise<string> {
  return runCommand('openssl', args);
}
