import { connect as connectTls, createSecureContext, TLSSocket } from 'node:tls';
import { expect } from 'chai';
import { readAddress } from '../../../../src/platform/endpoint/host-port.js';
import { MonitorTls } from '../../../../src/net/tls/monitor-tls.js';
import { makeCertificates, type Certificates } from '../../../kit/certificates.js';
import { waitFor } from '../../../kit/wait-for.js';
import { INVITE } from './arbitrary-message.js';
import { introduce, linkUp, useListeners, useMonitors } from './link-bed.js';

const [DIALLER, ACCEPTOR, MIDDLE] = ['127.72.2.21', '127.72.2.23', '127.72.2.22'];

describe('peers/links inside TLS', () => {
  let certificates: Certificates;

  before(async () => {
    certificates = await makeCertificates([DIALLER, ACCEPTOR, MIDDLE]);
  });
  after(() => certificates.remove());

  const tls = (acceptsPlain = false) => {
    const { cert, key } = certificates;
    return { tls: new MonitorTls({ cert, key, acceptsPlain }) };
  };
  const start = useMonitors({ secret: 'open sesame' });
  const listen = useListeners();

  it('carry messages that nobody in between can read', async () => {
    const acceptor = await start(ACCEPTOR, tls());
    const dialler = await start(DIALLER, tls());
    let bytes = '';
    await linkUp(dialler, acceptor);
    acceptor.accepted[0]?.prependListener('data', (chunk: Buffer) => (bytes += chunk.toString('latin1')));
    dialler.links.send(acceptor.id, 'g', INVITE);
    await waitFor('the message', () => acceptor.received.length === 1);
    expect(bytes).to.not.include('10.0.0.5');
  });

  it('are refused if an attacker in the middle has a TLS connection to each end', async () => {
    const secureContext = createSecureContext({ cert: certificates.cert, key: certificates.key });
    let target = { host: ACCEPTOR, port: 1 };
    const as = await listen(MIDDLE, (raw) => {
      const near = new TLSSocket(raw, { isServer: true, secureContext });
      const far = connectTls({ ...target, rejectUnauthorized: false });
      near.pipe(far).pipe(near);
      raw.on('close', () => far.destroy());
      for (const socket of [near, far, raw]) socket.on('error', () => undefined);
    });
    const acceptor = await start(ACCEPTOR, { ...tls(), as });
    target = readAddress(acceptor.listensAt) ?? target;
    const dialler = await start(DIALLER, tls());
    introduce(dialler, acceptor);
    await waitFor('the refusal', () => acceptor.logged.length > 0 && dialler.logged.length > 0);
    expect([...acceptor.logged, ...dialler.logged].map(({ fields }) => fields['reason'])).to.deep.equal([
      'wrong-secret',
      'wrong-secret',
    ]);
    expect([...acceptor.events, ...dialler.events]).to.deep.equal([]);
  });

  for (const [first, second] of [
    [tls, () => ({})],
    [() => ({}), tls],
  ] as const) {
    const which = first === tls ? 'the dialler' : 'the acceptor';
    it(`fall back to plaintext if only ${which} has TLS and it also accepts plaintext, and are otherwise refused`, async () => {
      const acceptor = await start(ACCEPTOR, second(true));
      const dialler = await start(DIALLER, first(true));
      await linkUp(dialler, acceptor);
      const strict = await start('127.72.2.24', second());
      const other = await start('127.72.2.20', first());
      introduce(other, strict);
      await waitFor('a refusal', () => other.logged.length > 0);
      expect(other.links.isLinked(strict.id)).to.equal(false);
    });
  }

  it('are refused with a log line if the other end does not support TLS', async () => {
    const plain = await listen(ACCEPTOR, (socket) => socket.end('-ERR\r\n'));
    const dialler = await start(DIALLER, tls());
    dialler.links.add(plain);
    await waitFor('the word', () => dialler.logged.length > 0);
    expect(dialler.logged[0]?.text).to.equal('link refused: TLS negotiation failed');
  });
});
