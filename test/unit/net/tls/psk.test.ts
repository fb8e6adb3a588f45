import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls, createServer, type TLSSocket } from 'node:tls';
import { expect } from 'chai';
import { startNodeTls, type StartTls } from '../../../../src/net/tls/psk.js';
import { isTlsError } from '../../../../src/net/tls/tls-error.js';
import { readAddress } from '../../../../src/platform/endpoint/host-port.js';
import { startModelTls } from '../../../../tools/simulator/whole/tls.js';
import { makeCertificates } from '../../../kit/certificates.js';
import { useListeners } from '../peers/link-bed.js';

const HOST = '127.72.2.31';
const [KEY, OTHER_KEY] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];

describe('TLS with a pre-shared key', () => {
  const listen = useListeners();

  /** Both ends of a TCP connection. `flights` records who has sent, and joins what one end sends in a row. */
  async function connection() {
    const flights: { sender: string; bytes: Buffer }[] = [];
    const relay = (sender: string, from: Socket, to: Socket) => {
      from.on('error', () => undefined).pipe(to);
      from.on('data', (bytes: Buffer) => flights.at(-1)?.sender === sender || flights.push({ sender, bytes }));
    };
    const near = await socketPair();
    const far = await socketPair();
    relay('client', near.accepted, far.dialled);
    relay('server', far.dialled, near.accepted);
    return { client: near.dialled, server: far.accepted, flights };
  }

  function socketPair(): Promise<{ dialled: Socket; accepted: Socket }> {
    return new Promise((resolve, reject) => {
      let dialled: Socket;
      const dial = (id: string) => (dialled = connect(readAddress(id) ?? { port: 1 }).on('error', () => undefined));
      const onSocket = (accepted: Socket) => resolve({ dialled, accepted: accepted.on('error', () => undefined) });
      listen(HOST, onSocket).then(dial, reject);
    });
  }

  for (const [name, startTls] of [
    ['in Node', startNodeTls],
    ['in the simulator', startModelTls],
  ] as const) {
    describe(name, () => {
      const securePair = async () => {
        const raw = await connection();
        const [client, server] = await Promise.all([
          secure(startTls, raw.client, false),
          secure(startTls, raw.server, true),
        ]);
        return { raw, client, server };
      };

      it('takes three flights, and then carries data in both directions until one end closes', async () => {
        const { raw, client, server } = await securePair();
        expect(raw.flights.slice(0, 3).map(({ sender }) => sender)).to.deep.equal(['client', 'server', 'client']);
        server.write('question');
        expect(String(await once(client.resume(), 'data'))).to.equal('question');
        client.end('answer');
        expect((await server.toArray()).join('')).to.equal('answer');
      });

      it('delivers what the client sends before the server has finished', async () => {
        const raw = await connection();
        const [client, server] = [secure(startTls, raw.client, false), secure(startTls, raw.server, true)];
        (await client).end('early');
        expect((await (await server).toArray()).join('')).to.equal('early');
      });

      it('fails at both ends with a TLS error if the keys differ', async () => {
        const { client, server } = await connection();
        const ends = [secure(startTls, client, false, OTHER_KEY), secure(startTls, server, true)];
        expect(await Promise.all(ends.map((end) => end.catch(isTlsError)))).to.deep.equal([true, true]);
      });

      it('ends with its socket, and ends its socket', async () => {
        const { raw, client, server } = await securePair();
        const closed = [client, server, raw.client, raw.server].map(
          (one) => new Promise((done) => one.on('close', done)),
        );
        client.destroy();
        raw.server.destroy();
        await Promise.all(closed);
      });
    });
  }

  it('is TLS 1.3 with an ephemeral key exchange, and without a certificate', async () => {
    const { client, server, flights } = await connection();
    const ends = await Promise.all([secure(startNodeTls, client, false), secure(startNodeTls, server, true)]);
    for (const end of ends as Socket[] as TLSSocket[])
      expect([end.getProtocol(), end.getPeerX509Certificate()]).to.deep.equal(['TLSv1.3', undefined]);
    const [preSharedKey, keyShare] = [41, 51];
    expect(extensionsOf(flights[1]?.bytes ?? Buffer.alloc(0))).to.include.members([preSharedKey, keyShare]);
  });

  it('refuses a server that presents a certificate instead of the key', async () => {
    const certificates = await makeCertificates([HOST]);
    await certificates.remove();
    const { client, server } = await connection();
    createServer({ cert: certificates.cert, key: certificates.key }).emit('connection', server);
    const code = await secure(startNodeTls, client, false).catch((error: NodeJS.ErrnoException) => error.code);
    expect(code).to.equal('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
  });

  it('refuses a client without the key, with the ticket of an earlier session, or with TLS 1.2', async () => {
    const trusting = { rejectUnauthorized: false, ciphers: 'TLS_AES_128_GCM_SHA256:PSK' };
    const withKey = { ...trusting, pskCallback: () => ({ psk: KEY, identity: 'quorate' }) };
    const earlier = await connection();
    const ticket = once(connectTls({ ...withKey, socket: earlier.client }).resume(), 'session');
    await secure(startNodeTls, earlier.server, true);
    const [session] = (await ticket) as [Buffer];
    for (const options of [trusting, { ...trusting, session }, { ...withKey, maxVersion: 'TLSv1.2' as const }]) {
      const { client, server } = await connection();
      connectTls({ ...options, socket: client }).on('error', () => undefined);
      expect(await secure(startNodeTls, server, true).catch(isTlsError)).to.equal(true);
    }
  });
});

function secure(startTls: StartTls, socket: Socket, isServer: boolean, key = KEY): Promise<Socket> {
  return new Promise((resolve, onError) => {
    const onSecure = (secured: Socket) => resolve(secured.pause().on('error', () => undefined));
    startTls(socket, { key, isServer, onSecure, onError });
  });
}

/** The types of the extensions in a record with a ServerHello (RFC 8446, 4.1.3). */
function extensionsOf(record: Buffer): number[] {
  const [sessionIdAt, end] = [43, 5 + record.readUInt16BE(3)];
  const types = [];
  for (let at = sessionIdAt + record.readUInt8(sessionIdAt) + 6; at < end; at += 4 + record.readUInt16BE(at + 2))
    types.push(record.readUInt16BE(at));
  return types;
}
