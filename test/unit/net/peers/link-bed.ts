import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { monitorId, type Message, type MonitorId } from '../../../../sentinel/index.js';
import { readAddress } from '../../../../src/platform/endpoint/host-port.js';
import { PeerLinks, type PeerInfo, type PeerLinksOptions } from '../../../../src/net/peers/links.js';
import { encodeCommand } from '../../../../src/net/resp-codec/request-encoder.js';
import { RequestDecoder, UNAUTHENTICATED_LIMITS } from '../../../../src/net/resp-codec/request-decoder.js';
import { nodeTcp } from '../../../../src/platform/endpoint/tcp.js';
import { processorMs, systemTimers } from '../../../../src/platform/timers.js';
import { MonitorTls } from '../../../../src/net/tls/monitor-tls.js';
import { startNodeTls } from '../../../../src/net/tls/psk.js';
import { keyIdOf, NO_SECRET, noticeKeyOf, pskOf } from '../../../../src/net/peers/handshake/keys.js';
import { TlsAcceptor } from '../../../../src/net/tls/acceptor.js';
import { createReception } from '../../../kit/monitor/reception.js';
import { waitFor } from '../../../kit/wait-for.js';

/** A monitor that has only its links. Like the RESP server, its server passes connections on to them. */
export interface BedMonitor {
  readonly id: MonitorId;
  /** The same as `id`, unless a proxy is in front of it. */
  readonly listensAt: MonitorId;
  readonly links: PeerLinks;
  readonly received: { from: MonitorId; group: string; message: Message }[];
  /** `+peer` and `-peer reason`, in order. */
  readonly events: string[];
  readonly infos: PeerInfo[];
  readonly logged: { fields: Record<string, unknown>; text: string }[];
  /** The sockets that it has accepted. */
  readonly accepted: Socket[];
  close(): Promise<void>;
}

export type BedOptions = Partial<Omit<PeerLinksOptions, 'self' | 'secrets'>> & {
  tls?: MonitorTls;
  runId?: string;
  /** One secret, or several with the preferred one first, or none. */
  secret?: string | readonly string[] | null;
  at?: MonitorId;
  as?: MonitorId;
};

/** Listens on a free port of `host`, or on `at`. Behind a proxy, its ID is `as`. */
async function startMonitor(host: string, options: BedOptions = {}): Promise<BedMonitor> {
  const server = createServer();
  const accepted: Socket[] = [];
  server.listen(options.at === undefined ? 0 : readAddress(options.at)?.port, host);
  await once(server, 'listening');
  const listensAt = monitorId(`${host}:${portOf(server)}`);
  const id = options.as ?? listensAt;
  const bed = { received: [], events: [], infos: [], logged: [] } as Pick<
    BedMonitor,
    'received' | 'events' | 'infos' | 'logged'
  >;
  const log = (fields: object, text: string) => bed.logged.push({ fields: { ...fields }, text });
  const links = new PeerLinks({
    tcp: nodeTcp,
    self: {
      monitor: id,
      runId: options.runId ?? runIdOf(host),
      instance: randomBytes(16).toString('hex'),
      name: `name of ${host}`,
      version: '1.2.3',
    },
    protocols: () => ({ oldest: 1, newest: 1, level: null }),
    secrets: () => [options.secret ?? []].flat(),
    expected: [],
    localAddress: host,
    startTls: startNodeTls,
    timers: systemTimers,
    log: { warn: log },
    random: () => 0.5,
    onMessage: (from, group, message) => bed.received.push({ from, group, message }),
    onTopicMessage: () => undefined,
    onLinked: (peer, info) => {
      bed.events.push(`+${peer}`);
      bed.infos.push(info);
    },
    onUnlinked: (peer, reason) => bed.events.push(`-${peer} ${reason}`),
    onDuplicate: (peer, names) => bed.events.push(`double ${peer}: ${names.join('; ')}`),
    ...options,
  });
  links.admit();
  const tls = new TlsAcceptor({
    ...createReception(),
    processorMs,
    tls: options.tls ?? new MonitorTls(null),
    isPeerHost: (peer) => links.isPeerHost(peer),
  });
  server.on('connection', (socket) => {
    accepted.push(socket);
    tls.accept(socket, (inside) => acceptPeer(inside, links), 'resp');
  });
  const close = async () => {
    server.close();
    tls.close();
    await links.close();
    for (const socket of accepted) socket.destroy();
  };
  return { id, listensAt, links, ...bed, accepted, close };
}

/** Returns a `startMonitor` whose monitors are closed after each test of a `describe`. */
export function useMonitors(defaults: BedOptions = {}): typeof startMonitor {
  const started: BedMonitor[] = [];
  afterEach(() => Promise.all(started.splice(0).map((monitor) => monitor.close())));
  return async (host, options) => {
    const monitor = await startMonitor(host, { ...defaults, ...options });
    started.push(monitor);
    return monitor;
  };
}

/** Returns a function that starts a server and gives its ID. Servers and their connections are closed after each test. */
export function useListeners(): (host: string, onSocket: (socket: Socket) => void) => Promise<MonitorId> {
  const ends: (() => unknown)[] = [];
  afterEach(() => ends.splice(0).forEach((end) => end()));
  return async (host, onSocket) => {
    const server = createServer(onSocket).listen(0, host);
    server.on('connection', (socket) => ends.push(() => socket.destroy()));
    ends.push(() => server.close());
    await once(server, 'listening');
    return monitorId(`${host}:${portOf(server)}`);
  };
}

/** Makes each of two monitors a peer of the other. */
export function introduce(dialler: BedMonitor, acceptor: BedMonitor): void {
  acceptor.links.add(dialler.id);
  dialler.links.add(acceptor.id);
}

/** Introduces them, and waits for the link at both ends. */
export async function linkUp(dialler: BedMonitor, acceptor: BedMonitor): Promise<void> {
  introduce(dialler, acceptor);
  await waitFor('both ends linked', () => dialler.links.isLinked(acceptor.id) && acceptor.links.isLinked(dialler.id));
}

function acceptPeer(socket: Socket, links: PeerLinks): void {
  const decoder = new RequestDecoder(UNAUTHENTICATED_LIMITS);
  const onData = (chunk: Buffer) => {
    decoder.append(chunk);
    const one = decoder.next();
    if (one?.kind !== 'command') return;
    socket.removeAllListeners();
    const args = one.args.map((arg) => arg.toString());
    // The RESP server hands a connection over in the middle of a batch of replies.
    socket.cork();
    links.accept(socket, args);
    socket.uncork();
  };
  socket.on('error', () => undefined);
  socket.on('data', onData);
}

export const portOf = (server: Server): number => {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
};

/** 40 hex digits, derived from the host. */
export const runIdOf = (host: string): string => Buffer.from(host).toString('hex').padEnd(40, '0').slice(0, 40);

/** The greeting of a raw peer. */
export const GREETING = {
  protocols: { oldest: 1, newest: 1, level: null },
  runId: 'a'.repeat(40),
  instance: 'd'.repeat(32),
  name: 'stranger',
  version: '0',
};

/** An unknown program that sends commands to a monitor. */
export interface RawPeer {
  readonly socket: Socket;
  send(...args: (string | Buffer)[]): void;
  /** The next command of the monitor, as text. Null when it has closed the connection. */
  next(): Promise<string[] | null>;
}

export async function connectRawPeer(target: MonitorId): Promise<RawPeer> {
  const address = readAddress(target);
  if (address === null) throw new Error(`not an address: ${target}`);
  const socket = connect(address);
  await once(socket, 'connect');
  return rawPeerOn(socket);
}

/** Connects as `from`, and asks for TLS with this secret. Resolves when the monitor has agreed. */
export async function openLink(target: BedMonitor, from: MonitorId, secret = NO_SECRET) {
  const ends = { from, to: target.id };
  const opening = { ...ends, keyIds: [keyIdOf(noticeKeyOf(secret), ends)] };
  const rawPeer = await connectRawPeer(target.listensAt);
  rawPeer.send('QUORATE', 'LINK', JSON.stringify(opening));
  await rawPeer.next();
  /** `source` replaces the secret in the key. */
  const startTls = (source = secret) =>
    new Promise<RawPeer>((resolve, onError) => {
      const onSecure = (secured: Socket) => resolve(rawPeerOn(secured));
      startNodeTls(rawPeer.socket, { key: pskOf(source, opening), isServer: false, onSecure, onError });
    });
  return { ...rawPeer, startTls };
}

export function rawPeerOn(socket: Socket): RawPeer {
  const decoder = new RequestDecoder({ ...UNAUTHENTICATED_LIMITS, maxBulkBytes: 2_000_000 });
  const arrived: (string[] | null)[] = [];
  const waiting: ((args: string[] | null) => void)[] = [];
  const deliver = (args: string[] | null) => {
    const wanted = waiting.shift();
    if (wanted) wanted(args);
    else arrived.push(args);
  };
  socket.on('data', (chunk: Buffer) => {
    for (const one of decoder.push(chunk)) if (one.kind === 'command') deliver(one.args.map(String));
  });
  socket.on('error', () => undefined);
  socket.on('close', () => deliver(null));
  return {
    socket,
    send: (...args) => socket.write(encodeCommand(args)),
    next: () =>
      new Promise((resolve) => (arrived.length > 0 ? resolve(arrived.shift() ?? null) : waiting.push(resolve))),
  };
}
