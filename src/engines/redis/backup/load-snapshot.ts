// Replaces the data of the local server by acting as its master for one full sync. The server needs no restart, and
// rewrites its own files, including an append-only file that would otherwise take precedence over the snapshot.

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { serverId, type ActionResult } from '../../../../sentinel/index.js';
import { RequestDecoder, UNAUTHENTICATED_LIMITS } from '../../../net/resp-codec/request-decoder.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import { pause, type Timers } from '../../../platform/timers.js';
import type { JobControl } from '../../contract/jobs.js';
import { follow } from '../actions/follow.js';
import { promote } from '../actions/promote.js';
import { settingOf, textOf } from '../connection/reply.js';
import { readReport } from '../session/probe.js';
import { rewriteCommands } from '../session/rewrite.js';
import { createSession, type RedisPeer, type Session, type SessionOptions } from '../session/session.js';

const LOOPBACK = '127.0.0.1';
const TIMEOUT_MS = 10_000;

interface Offer extends JobControl {
  readonly file: string;
  readonly lineage: string;
  /** The server's `masterauth`, without which another local user could fetch the snapshot. */
  password: string | null;
  /** The transfer waits for this. */
  readonly onConnected: () => Promise<void>;
  state: 'waiting' | 'sending' | 'closed';
}

/** Leaves the server as a fenced master, in a lineage that no other server has. */
export async function loadSnapshot(access: SessionOptions, file: string, control: JobControl): Promise<void> {
  const { auth, tls } = access;
  const session = createSession(access);
  const act = async (task: (peer: RedisPeer) => Promise<ActionResult>): Promise<void> => {
    const result = await session.run<ActionResult>({
      kind: 'action',
      timeoutMs: TIMEOUT_MS,
      task,
      otherwise: ({ why }) => ({ isDone: false, reason: why }),
    });
    if (!result.isDone) throw new Error(`the server ${result.reason}`);
  };
  const requireTls = async ({ link }: RedisPeer): Promise<ActionResult> => {
    const commands =
      tls === null ? [] : [['CONFIG', 'SET', 'tls-replication', 'yes'] as const, ...(await rewriteCommands(link))];
    await Promise.all(commands.map(([command, ...args]) => link.call(command, ...args)));
    return { isDone: true, position: null };
  };
  const offer: Offer = {
    ...control,
    file,
    lineage: randomBytes(20).toString('hex'),
    password: auth.password,
    // Now, because this process may not survive a long transfer.
    onConnected: () => act(requireTls),
    state: 'waiting',
  };
  const listener = createServer((socket) => serve(socket.unref(), offer)).listen(0, LOOPBACK);
  await once(listener, 'listening');
  const address = listener.address();
  const master = serverId(joinAddress(LOOPBACK, typeof address === 'object' ? (address?.port ?? 0) : 0));
  try {
    await act(async (peer) => {
      offer.password = settingOf(await peer.link.call('CONFIG', 'GET', 'masterauth')) || peer.identity.password;
      if (tls !== null) await peer.link.call('CONFIG', 'SET', 'tls-replication', 'no');
      return follow(peer, { master, address: LOOPBACK, keepsClients: true, auth, usedPasswords: new Set() });
    });
    await awaitLoad(session, offer, access.timers);
  } finally {
    await act(async (peer) => {
      await requireTls(peer);
      return promote(peer, { withholdsFullSyncs: true });
    }).finally(() => {
      listener.close();
      void session.close();
    });
  }
}

async function awaitLoad(session: Session, offer: Offer, timers: Timers): Promise<void> {
  for (const untilMs = timers.nowMs() + TIMEOUT_MS; ; await pause(timers, 20)) {
    offer.signal.throwIfAborted();
    const { state } = offer;
    const report = await session.run({
      kind: 'query',
      timeoutMs: TIMEOUT_MS,
      task: readReport,
      otherwise: (failure) => failure,
    });
    const isLoaded = report.kind === 'answered' && report.position?.lineage === offer.lineage;
    if (isLoaded && (await isPersisted(session))) return;
    if (!isLoaded && state === 'closed') throw new Error('the server did not accept the snapshot: see its log');
    if (state === 'waiting' && timers.nowMs() > untilMs)
      throw new Error(`the server did not connect to ${LOOPBACK}: see its log`);
  }
}

/** Until its append-only file has been rewritten, a restart would bring the former data back. */
function isPersisted(session: Session): Promise<boolean> {
  const task = async ({ link }: RedisPeer) =>
    !/^aof_rewrite_(?:in_progress|scheduled):1/m.test(textOf(await link.call('INFO', 'persistence')));
  return session.run({ kind: 'query', timeoutMs: TIMEOUT_MS, task, otherwise: () => false });
}

/** The master's side of the handshake in https://redis.io/docs/latest/operate/oss_and_stack/management/replication/. */
function serve(socket: Socket, offer: Offer): void {
  const decoder = new RequestDecoder(UNAUTHENTICATED_LIMITS);
  let password: string | null = null;
  const onData = (chunk: Buffer): void => {
    decoder.append(chunk);
    for (let request = decoder.next(); request !== null; request = decoder.next()) {
      if (request.kind === 'protocolError') return void socket.destroy();
      if (request.kind === 'nothing') continue;
      const [name, ...args] = request.args.map(String);
      if (name === 'AUTH') password = args.at(-1) ?? null;
      if (name !== 'PSYNC') socket.write(name === 'PING' ? '+PONG\r\n' : '+OK\r\n');
      else if (password !== offer.password || offer.state !== 'waiting') return void socket.destroy();
      else return void send(socket.off('data', onData).resume(), offer).catch(() => socket.destroy());
    }
  };
  socket.on('data', onData).on('error', () => socket.destroy());
}

async function send(socket: Socket, offer: Offer): Promise<void> {
  offer.state = 'sending';
  socket.on('close', () => (offer.state = 'closed'));
  await offer.onConnected();
  const { size } = await stat(offer.file);
  socket.write(`+FULLRESYNC ${offer.lineage} 0\r\n$${size}\r\n`);
  const input = createReadStream(offer.file).on('data', () => offer.onPercent((100 * input.bytesRead) / size));
  await pipeline(input, socket, { end: false, signal: offer.signal });
}
