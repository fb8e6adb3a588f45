import { connect } from 'node:net';
import { expect } from 'chai';
import { readAddress, type Address } from '../../../../src/platform/endpoint/host-port.js';
import { encodeBatch, encodeMessage } from '../../../../src/net/peers/message-codec.js';
import { encodeCommand } from '../../../../src/net/resp-codec/request-encoder.js';
import { waitFor } from '../../../kit/wait-for.js';
import { INVITE } from './arbitrary-message.js';
import { connectRawPeer, GREETING, linkUp, rawPeerOn, useListeners, useMonitors } from './link-bed.js';

const SECRET = 'open sesame';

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
    attacker.socket.write(Buffer.concat(recorded));
    expect((await attacker.next())?.[1]).to.equal('CHALLENGE');
    expect((await attacker.next())?.[1]).to.equal('REFUSED');
    expect(acceptor.received).to.have.length(1);
    expect(acceptor.events).to.have.length(2);
    expect(acceptor.logged[0]?.fields['reason']).to.equal('wrong-secret');
  });

  it('refuse their own proof, reflected by a program that impersonates the peer', async () => {
    const dialler = await start('127.0.66.1');
    const answers: string[][] = [];
    const pretender = await listen('127.0.66.2', (socket) => {
      const seen = rawPeerOn(socket);
      const play = async () => {
        const opening = await seen.next();
        const challenge = { ...GREETING, chosen: 0, monitor: pretender, peer: dialler.id };
        seen.send('QUORATE', 'CHALLENGE', JSON.stringify(challenge));
        const proof = await seen.next();
        seen.send('QUORATE', 'READY', proof?.[2] ?? '');
        answers.push(opening ?? [], proof ?? [], (await seen.next()) ?? []);
      };
      play().catch((error: unknown) => answers.push([String(error)]));
    });
    dialler.links.add(pretender);
    await waitFor('the pretender was answered', () => answers.length >= 3);
    expect(answers.slice(0, 3).map((args) => args[1])).to.deep.equal(['LINK', 'PROOF', 'REFUSED']);
    expect(dialler.events).to.deep.equal([]);
  });

  const IN_CIPHERTEXT = 30;
  const TAMPERING: readonly [string, (bytes: Buffer) => Buffer][] = [
    ['changed', (bytes) => Buffer.from(bytes.map((byte, place) => (place === IN_CIPHERTEXT ? byte ^ 1 : byte)))],
    ['repeated', (bytes) => Buffer.concat([bytes, bytes])],
    ['sent without its tag', () => encodeCommand(['FRAME', encodeBatch([encodeMessage('g', INVITE)])])],
  ];
  for (const [what, meddle] of TAMPERING) {
    it(`are closed when a frame is ${what} in transit`, async () => {
      let isTampering = false;
      const { dialler, acceptor } = await linkedThrough((bytes) => (isTampering ? meddle(bytes) : bytes));
      isTampering = true;
      dialler.links.send(acceptor.id, 'g', INVITE);
      await waitFor('dropped', () => acceptor.events.length >= 2);
      expect(acceptor.events[1]).to.contain('frame authentication failed');
      expect(acceptor.received).to.have.length(what === 'repeated' ? 1 : 0);
    });
  }

  /** A linked pair with a man in the middle, who can read and modify the dialler's data. */
  async function linkedThrough(pass: (bytes: Buffer) => Buffer) {
    let target: Address | null = null;
    const middle = await listen('127.0.66.2', (near) => {
      const far = connect(target ?? { host: '127.0.66.3', port: 1 });
      near.on('data', (bytes: Buffer) => far.write(pass(bytes)));
      far.on('data', (bytes: Buffer) => near.write(bytes));
      far.on('close', () => near.destroy());
      near.on('close', () => far.destroy());
      for (const socket of [near, far]) socket.on('error', () => undefined);
    });
    const acceptor = await start('127.0.66.3', { as: middle });
    target = readAddress(acceptor.listensAt);
    const dialler = await start('127.0.66.1');
    await linkUp(dialler, acceptor);
    return { dialler, acceptor };
  }
});
