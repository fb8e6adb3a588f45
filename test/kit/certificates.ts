// TLS certificates for tests, as an operator's own authority would issue them.

import 'reflect-metadata';
import { KeyObject, webcrypto } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Extension } from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const DAY_MS = 86_400_000;

/** A test CA, and one certificate that serves both servers and clients. */
export interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly files: { readonly ca: string; readonly cert: string; readonly key: string };
  /** The lines of redis.conf that name the files. */
  readonly redisLines: readonly string[];
  /** The options with which redis-cli uses them. */
  readonly cliArgs: readonly string[];
  remove(): Promise<void>;
}

/** They are valid for a day. */
export async function makeCertificates(addresses: readonly string[]): Promise<Certificates> {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-certificates-'));
  const issued = await issue(addresses, new Date());
  const files = { ca: join(dir, 'ca.pem'), cert: join(dir, 'server.pem'), key: join(dir, 'server.key') };
  await writeFile(files.ca, issued.ca);
  await writeFile(files.cert, issued.cert);
  await writeFile(files.key, issued.key, { mode: 0o600 });
  const redisLines = [`tls-ca-cert-file ${files.ca}`, `tls-cert-file ${files.cert}`, `tls-key-file ${files.key}`];
  const cliArgs = ['--tls', '--cacert', files.ca, '--cert', files.cert, '--key', files.key];
  return { ...issued, files, redisLines, cliArgs, remove: () => rm(dir, { recursive: true }) };
}

/** Writes `cert` and `key` into the directory: a certificate for `address` that expired years ago. */
export async function makeExpired(dir: string, address: string): Promise<void> {
  const { cert, key } = await issue([address], new Date('2020-01-01'));
  await writeFile(join(dir, 'cert'), cert);
  await writeFile(join(dir, 'key'), key, { mode: 0o600 });
}

async function issue(addresses: readonly string[], notBefore: Date) {
  const x509 = await import('@peculiar/x509');
  const generateKeys = () => webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const [authority, server] = [await generateKeys(), await generateKeys()];
  const sign = async (subject: string, { publicKey }: webcrypto.CryptoKeyPair, extension: Extension) => {
    const certificate = await x509.X509CertificateGenerator.create({
      subject,
      publicKey,
      notBefore,
      notAfter: new Date(notBefore.getTime() + DAY_MS),
      issuer: 'CN=ca',
      signingKey: authority.privateKey,
      signingAlgorithm: ALGORITHM,
      extensions: [
        extension,
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        await x509.AuthorityKeyIdentifierExtension.create(authority.publicKey),
      ],
    });
    return `${certificate.toString('pem')}\n`;
  };
  const names = addresses.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  return {
    ca: await sign('CN=ca', authority, new x509.BasicConstraintsExtension(true, undefined, true)),
    cert: await sign('CN=server', server, new x509.SubjectAlternativeNameExtension(names)),
    key: KeyObject.from(server.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
