import { once } from 'node:events';
import type { Socket } from 'node:net';
import { expect } from 'chai';
import { makeCertificates, type Certificates } from '../../../kit/certificates.js';
import { waitFor } from '../../../kit/wait-for.js';
import { ask, HOST, openPort, ORDINARY, PEER, CLIENT, type PortBed } from './port-bed.js';

describe('TlsAcceptor', () => {
  let certificates: Certificates;
  let port: PortBed;

  before(async () => {
    certificates = await makeCertificates([HOST]);
  });
  after(() => certificates.remove());
  afterEach(() => port.close());

  const open = async (acceptsPlain: boolean | null): Promise<void> => {
    port = await openPort(certificates, acceptsPlain);
  };

  for (const [acceptsPlain, withTls, without] of [
    [false, 'SOME WORDS', null],
    [true, 'SOME WORDS', 'SOME WORDS'],
    [null, null, 'SOME WORDS'],
  ] as const) {
    const what = acceptsPlain === null ? 'no TLS' : acceptsPlain ? 'both' : 'TLS only';
    it(`accepts only connections of the configured kind: ${what}`, async () => {
      await open(acceptsPlain);
      expect(await ask(port.connect())).to.equal(without);
      if (withTls !== null) expect(await ask(port.connectTls())).to.equal(withTls);
      expect(new Set(port.passed)).to.deep.equal(new Set([ORDINARY]));
    });
  }

  it('applies new settings, but keeps the old certificate if the new one is invalid', async () => {
    await open(null);
    const { monitorTls } = port;
    monitorTls.replace({ ...certificates, acceptsPlain: false });
    expect(await ask(port.connectTls())).to.equal('SOME WORDS');
    expect(() => monitorTls.replace({ ...certificates, acceptsPlain: true, cert: 'nothing' })).to.throw();
    expect([await ask(port.connectTls()), await ask(port.connect())]).to.deep.equal(['SOME WORDS', null]);
  });

  it('replies to a client that half-closes after its request', async () => {
    await open(false);
    const client = port.connectTls();
    const answer = ask(client);
    client.end();
    expect(await answer).to.equal('SOME WORDS');
    await once(client, 'close');
  });

  it('supports session resumption', async () => {
    await open(false);
    const first = port.connectTls();
    const [session] = (await Promise.all([once(first, 'session'), ask(first)]))[0] as [Buffer];
    const second = port.connectTls({ session });
    expect(await ask(second)).to.equal('SOME WORDS');
    expect(second.isSessionReused()).to.equal(true);
  });

  it('rejects renegotiation', async () => {
    await open(false);
    const client = port.connectTls({ maxVersion: 'TLSv1.2' });
    expect(await ask(client)).to.equal('SOME WORDS');
    const refusal = once(client, 'error');
    client.renegotiate({}, () => undefined);
    expect(String(await refusal)).to.match(/no.renegotiation/i);
  });

  /** Makes each slice so expensive that the next unauthenticated client has to wait. */
  const openBusy = async (): Promise<void> => {
    await open(false);
    port.cost.perTurnMs = 1000;
    port.connectTls({ socket: port.connect(CLIENT) });
    await waitFor('the first client', () => port.passed.length === 1);
  };

  it('defers the handshake of a throttled client while still serving peers', async () => {
    await openBusy();
    const client = port.connectTls();
    await waitFor('the client', () => port.heard().includes(ORDINARY));
    port.connectTls({ socket: port.connect(PEER) });
    await waitFor('the other monitor', () => port.passed.includes(PEER));
    expect(port.answered()).to.deep.equal([CLIENT, PEER]);
    port.cost.perTurnMs = 0;
    port.timers.advance(9000);
    expect(await ask(client)).to.equal('SOME WORDS');
  });

  it('throttles clients after the handshake too, but never peers', async () => {
    await open(false);
    const [client, monitor] = [port.connectTls(), port.connectTls({ socket: port.connect(PEER) })];
    await Promise.all([client, monitor].map(ask));
    port.cost.perTurnMs = 1000;
    for (const tier of ['priority', 'bulk']) expect([tier, await ask(client)]).to.deep.equal([tier, 'SOME WORDS']);
    const answers: string[] = [];
    const last = ask(client).then(() => answers.push('client'));
    for (let n = 0; n < 5; n += 1) answers.push(`monitor ${await ask(monitor)}`);
    expect(answers).to.deep.equal(Array.from({ length: 5 }, () => 'monitor SOME WORDS'));
    port.timers.advance(100_000);
    await last;
  });

  for (const [how, leave] of [
    ['half-closes', (socket: Socket) => socket.end()],
    ['resets the connection', (socket: Socket) => socket.resetAndDestroy()],
  ] as const) {
    it(`drops a client that ${how} while queued`, async () => {
      await openBusy();
      const client = port.connect();
      client.write(Buffer.from([22, 3, 1]));
      await waitFor('the client', () => port.heard().includes(ORDINARY));
      expect(port.timers.waiting()).to.include(10_000);
      leave(client);
      await waitFor('its end', () => !port.timers.waiting().includes(10_000));
    });
  }

  it('forwards a connection reset', async () => {
    await open(false);
    const socket = port.connect();
    expect(await ask(port.connectTls({ socket }))).to.equal('SOME WORDS');
    socket.resetAndDestroy();
    await waitFor('the error', () => port.errors.length === 1);
    expect(port.errors).to.deep.equal(['ECONNRESET']);
  });

  it('reports a client that never finishes its handshake', async () => {
    await open(false);
    port.connect(CLIENT);
    await waitFor('the connection', () => port.timers.waiting().length === 1);
    port.timers.advance(10_000);
    expect(port.limits.counts().get('unfinished_request')).to.equal(1);
  });

  it('evicts the oldest pending connection beyond 1000', async () => {
    await open(true);
    const connected = async () => {
      const socket = port.connect(CLIENT).resume();
      await once(socket, 'connect');
      return socket;
    };
    const first = await connected();
    await waitFor('the first', () => port.timers.waiting().length === 1);
    for (let n = 0; n < 1000; n += 100) await Promise.all(Array.from({ length: 100 }, connected));
    await waitFor('the end of the first', () => first.destroyed);
    expect(port.timers.waiting()).to.have.length(1000);
    expect(port.limits.counts().get('handshakes')).to.equal(1);
    expect(await ask(port.connect())).to.equal('SOME WORDS');
  });

  it('times out a handshake after ten seconds, and takes a silent client for an idle one without TLS', async () => {
    await open(true);
    const [silent, begun] = [port.connect(), port.connect()];
    begun.write(Buffer.from([22]));
    await waitFor('both', () => port.timers.waiting().length === 2 && port.heard().length === 1);
    port.timers.advance(9999);
    expect(port.timers.waiting()).to.deep.equal([1, 1]);
    port.timers.advance(1);
    await once(begun.resume(), 'close');
    expect(await ask(silent)).to.equal('SOME WORDS');
  });

  it('destroys pending connections on close', async () => {
    await open(true);
    port.connect();
    port.connect();
    await waitFor('both', () => port.timers.waiting().length === 2);
    port.tls.close();
    await waitFor('the end of both', () => port.timers.waiting().length === 0);
  });
});
