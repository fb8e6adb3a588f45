// What only `ts check cluster` needs to know about a host: its disk, its machine, and its servers' ports and certificates.

import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { open, readFile, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { checkServerIdentity, connect as connectTls, type DetailedPeerCertificate } from 'node:tls';
import type { ServerId } from '../../../sentinel/index.js';
import type { GroupConfig } from '../../config/config.js';
import type { Tls } from '../../engines/contract/engine-kind.js';
import { portState } from '../../engines/http/web-client.js';
import { engineOf } from '../../engines/registry.js';
import { isHostName, splitAddress, type Address } from '../../platform/endpoint/host-port.js';
import { targetOf, type Endpoint, type Resolving } from '../../platform/endpoint/resolver.js';
import { within, type Timers } from '../../platform/timers.js';

/** No method rejects. Null means unknown. */
export interface Survey {
  /** The median time to write and fsync a small file in the directory. */
  fsyncMs(directory: string): Promise<number | null>;
  /** Equal on hosts that share a running kernel, such as containers. It reveals no identifier of the machine. */
  machine(): Promise<string | null>;
  portState(address: Address): ReturnType<typeof portState>;
  isPersistent(server: ServerId, group: GroupConfig): Promise<boolean | null>;
  /** When the first certificate expires in the chain that the server presents, in Unix time. */
  certificateEndMs(server: ServerId, group: GroupConfig): Promise<number | null>;
}

type SurveyOptions = Resolving & { readonly timers: Timers };

const TIMEOUT_MS = 2000;
const FSYNC_SAMPLES = 3;

export function createSurvey(options: SurveyOptions): Survey {
  return {
    fsyncMs: (directory) => measureFsync(join(directory, 'fsync-test'), options.timers).catch(() => null),
    machine: () => readMachine().catch(() => null),
    portState: (address) => portState({ ...address, resolver: options.resolver }, TIMEOUT_MS, options.timers),
    isPersistent: (server, group) => isPersistent(server, group, options).catch(() => null),
    certificateEndMs: (server, group) => certificateEndMs(server, group, options).catch(() => null),
  };
}

async function measureFsync(file: string, timers: Timers): Promise<number | null> {
  const samples: number[] = [];
  const handle = await open(file, 'w', 0o600);
  try {
    while (samples.length < FSYNC_SAMPLES) {
      const startedAtMs = timers.nowMs();
      await handle.write(Buffer.alloc(4096));
      await handle.sync();
      samples.push(timers.nowMs() - startedAtMs);
    }
  } finally {
    await handle.close();
    await rm(file, { force: true });
  }
  return samples.toSorted((a, b) => a - b)[Math.floor(FSYNC_SAMPLES / 2)] ?? null;
}

/** Not /etc/machine-id, which clones of one image share although they are separate machines, and containers do not. */
async function readMachine(): Promise<string> {
  const bootId = await readFile('/proc/sys/kernel/random/boot_id');
  return createHmac('sha256', bootId).update('quorate').digest('hex').slice(0, 16);
}

async function isPersistent(server: ServerId, group: GroupConfig, options: SurveyOptions): Promise<boolean | null> {
  const kind = engineOf(group.engine);
  if (kind.elects === 'servers' || !kind.hasData) return null;
  const attached = kind.open({ ...group, isWatched: true }, { ...options, clientName: 'quorate-check' }).attach(server);
  const result = await attached.isPersistent?.(TIMEOUT_MS);
  await attached.close();
  return result ?? null;
}

async function certificateEndMs(
  server: ServerId,
  { engine, tls }: GroupConfig,
  { timers, resolver }: SurveyOptions,
): Promise<number | null> {
  if (tls === null) return null;
  const address = { ...splitAddress(server), resolver };
  const { tlsRequest } = engineOf(engine);
  return (await readHandshake(address, { tls, name: address.host, tlsRequest, timers }))?.endUnixMs ?? null;
}

export interface Handshake {
  /** Such as `TLSv1.3`. */
  readonly protocol: string;
  readonly fingerprint: string;
  readonly isValidForName: boolean;
  /** When the first certificate of the chain expires. */
  readonly endUnixMs: number;
}

interface HandshakeOptions {
  readonly tls: Tls;
  /** The host that a client asks for. */
  readonly name: string;
  readonly tlsRequest?: readonly number[] | undefined;
  readonly timers: Timers;
}

/** Does not verify the certificate, which may have expired already, and sends no password. Rejects if it cannot connect. */
export function readHandshake(address: Endpoint, options: HandshakeOptions): Promise<Handshake | null> {
  const { tls, name, tlsRequest, timers } = options;
  const socket = connect(targetOf(address)).on('error', () => undefined);
  const read = async (): Promise<Handshake | null> => {
    await once(socket, 'connect');
    if (tlsRequest !== undefined) socket.write(Buffer.from(tlsRequest));
    if (tlsRequest !== undefined) await once(socket, 'data');
    const own = tls.cert === null || tls.key === null ? {} : { cert: tls.cert, key: tls.key };
    const named = isHostName(name) ? { servername: name } : {};
    const secure = connectTls({ socket, ...own, ...named, ca: tls.ca ?? undefined, rejectUnauthorized: false });
    await once(
      secure.on('error', () => undefined),
      'secureConnect',
    );
    const leaf = secure.getPeerCertificate(true);
    const handshake = {
      protocol: secure.getProtocol() ?? 'TLS',
      fingerprint: leaf.fingerprint256,
      isValidForName: checkServerIdentity(name, leaf) === undefined,
      endUnixMs: firstEndMs(leaf),
    };
    await once(secure.resume().end(), 'close').catch(() => undefined);
    return Number.isNaN(handshake.endUnixMs) ? null : handshake;
  };
  return within({ timers, timeoutMs: TIMEOUT_MS, work: read(), onTimeout: () => null }).finally(() => socket.destroy());
}

/** A root is its own issuer. The chain ends earlier if an issuer is unknown. */
function firstEndMs(leaf: DetailedPeerCertificate): number {
  const chain = new Set([leaf]);
  for (const { issuerCertificate = leaf } of chain as Set<Partial<DetailedPeerCertificate>>)
    chain.add(issuerCertificate);
  return Math.min(...[...chain].map(({ valid_to }) => Date.parse(valid_to)));
}
