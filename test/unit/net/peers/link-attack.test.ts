import { connect } from 'node:net';
import { expect } from 'chai';
import { monitorId } from '../../../../sentinel/index.js';
import { noticeKeyOf } from '../../../../src/net/peers/handshake/keys.js';
import { readAddress, type Address } from '../../../../src/platform/endpoint/host-port.js';
import { encodeBatch, encodeMessage } from '../../../../src/net/peers/message-codec.js';
import { encodeCommand } from '../../../../src/net/resp-codec/request-encoder.js';
import { waitFor } from '../../../kit/wait-for.js';
import { INVITE } from './arbitrary-message.js';
import { connectRawPeer, GREETING, introduce, linkUp, openLink, useListeners, useMonitors } from './link-bed.js';

const SECRET = 'open sesame';
const IMPERSONATED = monitorId('127.0.66.1:1');

type Pass = (bytes: Buffer) => Buffer;

describe('peers/links under attack', () => {
  const start = useMonitors({ secret: SECRET });
  const listen = useListeners();

  it('refuse a replay of an earlier link', async () => {
    const recorded: Buffer[] = [];
    const { dialler, acceptor } = await linkedThrough((bytes) => {
      recorded.push(bytes);
      return bytes;
    });
    dialler.links.send(acceptor.id, 'g', INVITE);
    await waitFor('the message came', () => acceptor.received.length === 1);
    await dialler.close();
    await waitFor('unlinked', () => acceptor.events.length === 2);

    const attacker = await connectRawPeer(acceptor.listensAt);
    attacker.socket.write(recorded[0] ?? '');
    expect((await attacker.next())?.[1]).to.equal('STARTTLS');
    attacker.socket.write(Buffer.concat(recorded.slice(1)));
    await waitFor('the refusal', () => acceptor.logged.length > 0);
    expect(acceptor.received).to.have.length(1);
    expect(acceptor.events).to.have.length(2);
    expect(acceptor.logged[0]?.fields['reason']).to.equal('tls-failed');
  });

  it('show neither greetings nor messages on the network', async () => {
    let seen = '';
    const { dialler, acceptor } = await linkedThrough((bytes) => {
      seen += bytes.toString('latin1');
      return bytes;
    });
    dialler.links.send(acceptor.id, 'g', INVITE);
    await waitFor('the message came', () => acceptor.received.length === 1);
    expect(seen).to.include('LINK');
    expect(seen).to.not.match(/HELLO|name of|FRAME|invite/);
  });

  it('refuse a program that can name the secret, but has only its notice key', async () => {
    const acceptor = await start('127.0.66.2');
    acceptor.links.add(IMPERSONATED);
    const attacker = await openLink(acceptor, IMPERSONATED, SECRET);
    expect(await attacker.startTls(noticeKeyOf(SECRET)).catch(() => 'failed')).to.equal('failed');
    await waitFor('the refusal', () => acceptor.logged.length > 0);
    expect([acceptor.logged[0]?.fields['reason'], acceptor.events]).to.deep.equal(['tls-failed', []]);
  });

  it('link after a program that can name the secret has abandoned TLS in every way', async () => {
    const acceptor = await start('127.0.66.2');
    type Attacker = Awaited<ReturnType<typeof openLink>>;
    const ways: readonly ((attacker: Attacker) => unknown)[] = [
      () => 'stays until it is evicted',
      ({ socket }) => socket.write(Buffer.of(22, 3, 1, 2, 0, 1)),
      ({ socket }) => socket.write(Buffer.alloc(20_000, 22)),
      ({ socket }) => socket.end(),
      ({ socket }) => socket.resetAndDestroy(),
      ({ startTls }) => startTls('a guess').catch(String),
      ({ socket, startTls }) => [startTls().catch(String), setImmediate(() => socket.destroy())],
    ];
    for (let round = 0; round < 10; round += 1)
      for (const abandon of ways) await abandon(await openLink(acceptor, IMPERSONATED, SECRET));
    await waitFor('eight at most', () => acceptor.accepted.filter(({ destroyed }) => !destroyed).length <= 8);
    await linkUp(await start('127.0.66.1'), acceptor);
    expect(acceptor.events).to.have.length(1);
  });

  it('ignore commands that were injected before TLS, in either direction', async () => {
    const injected = Buffer.concat([
      encodeCommand(['QUORATE', 'HELLO', JSON.stringify(GREETING)]),
      encodeCommand(['QUORATE', 'READY', '']),
      encodeCommand(['FRAME', encodeBatch([encodeMessage('g', INVITE)])]),
    ]);
    const inject = (bytes: Buffer) => (bytes.includes('QUORATE') ? Buffer.concat([bytes, injected]) : bytes);
    const { dialler, acceptor } = await linkedThrough(inject, inject);
    expect([dialler.infos[0]?.name, acceptor.infos[0]?.name]).to.deep.equal([
      'name of 127.0.66.3',
      'name of 127.0.66.1',
    ]);
    expect([...dialler.received, ...acceptor.received]).to.deep.equal([]);
  });

  it('refuse a connection whose opening was altered', async () => {
    const alter = (bytes: Buffer) => {
      const opening = /\{"from".*\}/.exec(String(bytes))?.[0];
      return opening ? encodeCommand(['QUORATE', 'LINK', opening.replace(/\["\w+",/, '[')]) : bytes;
    };
    const { dialler, acceptor } = await separatedBy(alter, (bytes) => bytes, ['new', SECRET]);
    introduce(dialler, acceptor);
    await waitFor('the refusal', () => acceptor.logged.length > 0 && dialler.logged.length > 0);
    expect([dialler, acceptor].map(({ logged }) => logged[0]?.fields['reason'])).to.deep.equal([
      'tls-failed',
      'tls-failed',
    ]);
    expect([...dialler.events, ...acceptor.events]).to.deep.equal([]);
  });

  const IN_CIPHERTEXT = 30;
  const TAMPERING: readonly [string, Pass][] = [
    ['changed', (bytes) => Buffer.from(bytes.map((byte, place) => (place === IN_CIPHERTEXT ? byte ^ 1 : byte)))],
    ['repeated', (bytes) => Buffer.concat([bytes, bytes])],
    ['sent in the clear', () => encodeCommand(['FRAME', encodeBatch([encodeMessage('g', INVITE)])])],
  ];
  for (const [what, meddle] of TAMPERING) {
    it(`are closed when a frame is ${what} in transit`, async () => {
      let isTampering = false;
      const { dialler, acceptor } = await linkedThrough((bytes) => (isTampering ? meddle(bytes) : bytes));
      isTampering = true;
      dialler.links.send(acceptor.id, 'g', INVITE);
      await waitFor('dropped', () => acceptor.events.length >= 2);
      expect(acceptor.events[1]).to.contain('TLS failed');
      expect(acceptor.received).to.have.length(what === 'repeated' ? 1 : 0);
    });
  }

  async function linkedThrough(pass: Pass, passBack: Pass = (bytes) => bytes) {
    const pair = await separatedBy(pass, passBack, [SECRET]);
    await linkUp(pair.dialler, pair.acceptor);
    return pair;
  }

  /** A pair with a man in the middle, who can read and modify the data of the dialler, and that of the acceptor. */
  async function separatedBy(pass: Pass, passBack: Pass, secret: readonly string[]) {
    let target: Address | null = null;
    const middle = await listen('127.0.66.2', (near) => {
      const far = connect(target ?? { host: '127.0.66.3', port: 1 });
      near.on('data', (bytes: Buffer) => far.write(pass(bytes)));
      far.on('data', (bytes: Buffer) => near.write(passBack(bytes)));
      far.on('close', () => near.end());
      near.on('close', () => far.destroy());
      for (const socket of [near, far]) socket.on('error', () => undefined);
    });
    const acceptor = await start('127.0.66.3', { as: middle, secret });
    target = readAddress(acceptor.listensAt);
    const dialler = await start('127.0.66.1', { secret });
    return { dialler, acceptor };
  }
});
