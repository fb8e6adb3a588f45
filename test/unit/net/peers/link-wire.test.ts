import { expect } from 'chai';
import { monitorId, serverId, type Message } from '../../../../sentinel/index.js';
import { LINK_PROTOCOL } from '../../../../src/net/peers/handshake/greeting.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { waitFor } from '../../../kit/wait-for.js';
import { PROBE_REQUEST } from './arbitrary-message.js';
import { callAsStranger, startMonitor, type BedMonitor, type BedOptions } from './link-bed.js';

const ACCEPTOR = '127.0.66.5';
const STRANGER = monitorId('127.0.66.1:1');
const probeRequestFor = (number: number): Message => ({ kind: 'probeRequest', server: serverId(`s:${number}`) });

describe('peers/links, tested by a program at the other end', () => {
  const started: BedMonitor[] = [];
  const start = async (host: string, options: BedOptions = {}) => {
    const monitor = await startMonitor(host, options);
    monitor.links.add(STRANGER);
    started.push(monitor);
    return monitor;
  };

  afterEach(async () => {
    await Promise.all(started.splice(0).map((monitor) => monitor.close()));
  });

  it('send the messages of one turn as one frame', async () => {
    const acceptor = await start(ACCEPTOR);
    const stranger = await shakeHands(acceptor, STRANGER);
    for (let number = 0; number < 3; number += 1) acceptor.links.send(STRANGER, 'g', probeRequestFor(number));
    const frame = await stranger.next();
    expect(frame?.[0]).to.equal('FRAME');
    expect(JSON.parse(frame?.[1] ?? '')).to.deep.equal(
      [0, 1, 2].map((number) => ({ g: 'g', m: probeRequestFor(number) })),
    );
  });

  it('use a second connection only when its handshake is complete', async () => {
    const acceptor = await start(ACCEPTOR);
    const first = await shakeHands(acceptor, STRANGER);
    const second = await callAsStranger(acceptor.id);
    second.send('QUORATE', 'LINK', greeting(acceptor, STRANGER, 'e'.repeat(32)));
    expect((await second.next())?.[1]).to.equal('CHALLENGE');
    expect(acceptor.events).to.deep.equal(['+127.0.66.1:1']);
    second.send('QUORATE', 'PROOF', '');
    expect((await second.next())?.[1]).to.equal('READY');
    expect(await first.next()).to.equal(null);
    expect(acceptor.events.slice(1)).to.deep.equal([
      '-127.0.66.1:1 replaced by a newer connection of the same peer',
      '+127.0.66.1:1',
    ]);
  });

  it('do not report a link as lost if the same process replaces it, and read both until the old one is closed', async () => {
    const acceptor = await start(ACCEPTOR);
    const first = await shakeHands(acceptor, STRANGER);
    const second = await shakeHands(acceptor, STRANGER);
    for (const stranger of [second, first]) stranger.send('FRAME', JSON.stringify([{ g: 'g', m: PROBE_REQUEST }]));
    await waitFor('both were heard', () => acceptor.received.length === 2);
    first.socket.end();
    expect(await first.next()).to.equal(null);
    second.send('FRAME', JSON.stringify([{ g: 'g', m: PROBE_REQUEST }]));
    await waitFor('the second goes on', () => acceptor.received.length === 3);
    expect(acceptor.events).to.deep.equal(['+127.0.66.1:1', '+127.0.66.1:1']);
  });

  it('report two processes with the identity of one monitor, but not a restart', async () => {
    const acceptor = await start(ACCEPTOR);
    for (const instance of ['a', 'b', 'c']) await shakeHands(acceptor, STRANGER, instance.repeat(32));
    expect(acceptor.events.filter((event) => event.startsWith('double'))).to.deep.equal([]);
    await shakeHands(acceptor, STRANGER, 'b'.repeat(32));
    const name = `stranger, run id ${'a'.repeat(40)}`;
    expect(acceptor.events.filter((event) => event.startsWith('double'))).to.deep.equal([
      `double 127.0.66.1:1: ${name}; ${name}`,
    ]);
  });

  it('close the link of a peer that does not read', async () => {
    const acceptor = await start(ACCEPTOR);
    const stranger = await shakeHands(acceptor, STRANGER);
    stranger.socket.pause();
    const change = { kind: 'failover', acceptLossBytes: 0 } as const;
    const message: Message = { kind: 'request', id: 'x'.repeat(4000), change };
    await waitFor('dropped', () => {
      for (let number = 0; number < 200; number += 1) acceptor.links.send(STRANGER, 'g', message);
      return acceptor.events.length === 2;
    });
    expect(acceptor.events[1]).to.equal('-127.0.66.1:1 the peer is not reading');
    stranger.socket.destroy();
  });

  const DAMAGED: readonly [string, string, RegExp][] = [
    ['a frame that is no list', '*2\r\n$5\r\nFRAME\r\n$2\r\n{}\r\n', /malformed frame/],
    ['another command', '*1\r\n$4\r\nPING\r\n', /authentication failed/],
    ['a frame of more than 1 MiB', '*2\r\n$5\r\nFRAME\r\n$1048577\r\n', /Protocol error/],
    ['garbage', '*9999999999\r\n', /Protocol error/],
  ];
  for (const [what, bytes, reason] of DAMAGED) {
    it(`close a link that carries ${what}`, async () => {
      const acceptor = await start(ACCEPTOR);
      const stranger = await shakeHands(acceptor, STRANGER);
      stranger.socket.write(bytes);
      await waitFor('dropped', () => acceptor.events.length === 2);
      expect(acceptor.events[1]).to.match(reason);
      stranger.socket.destroy();
    });
  }

  it('ignore a message that they do not understand, and keep the link', async () => {
    const acceptor = await start(ACCEPTOR);
    const stranger = await shakeHands(acceptor, STRANGER);
    stranger.send(
      'FRAME',
      JSON.stringify([
        { g: 'g', m: { kind: 'dance' } },
        { g: 'g', m: PROBE_REQUEST },
      ]),
    );
    await waitFor('the good one came', () => acceptor.received.length === 1);
    expect(acceptor.events).to.deep.equal(['+127.0.66.1:1']);
    expect(acceptor.logged[0]?.text).to.equal('invalid message from a peer');
    stranger.socket.destroy();
  });

  it('accept frames that are split at any byte', async () => {
    const acceptor = await start(ACCEPTOR);
    const stranger = await shakeHands(acceptor, STRANGER);
    const body = JSON.stringify([{ g: 'grüße', m: PROBE_REQUEST }]);
    for (const byte of Buffer.from(`*2\r\n$5\r\nFRAME\r\n$${Buffer.byteLength(body)}\r\n${body}\r\n`)) {
      stranger.socket.write(Buffer.of(byte));
      await new Promise((resolve) => setImmediate(resolve));
    }
    await waitFor('it came', () => acceptor.received.length === 1);
    expect(acceptor.received[0]?.group).to.equal('grüße');
    stranger.socket.destroy();
  });

  it('end a handshake that takes longer than a minute', async () => {
    const acceptor = await start(ACCEPTOR, { timers: hurried(600) });
    const stranger = await callAsStranger(acceptor.id);
    stranger.send('QUORATE', 'LINK', greeting(acceptor, STRANGER));
    expect((await stranger.next())?.[1]).to.equal('CHALLENGE');
    expect(await stranger.next()).to.equal(null);
    expect(acceptor.logged.map((line) => line.fields['reason'])).to.deep.equal(['timeout']);
  });

  it('refuse another protocol version, and log both versions', async () => {
    const acceptor = await start(ACCEPTOR);
    const stranger = await callAsStranger(acceptor.id);
    stranger.send('QUORATE', 'LINK', JSON.stringify({ protocol: LINK_PROTOCOL + 1 }));
    const answer = await stranger.next();
    expect(answer?.slice(0, 2)).to.deep.equal(['QUORATE', 'REFUSED']);
    expect(JSON.parse(answer?.[2] ?? '')).to.deep.equal({ protocol: LINK_PROTOCOL, reason: 'other-protocol' });
    expect(await stranger.next()).to.equal(null);
    expect(acceptor.logged[0]?.fields).to.include({ ourProtocol: LINK_PROTOCOL, theirProtocol: LINK_PROTOCOL + 1 });
  });
});

/** Time passes faster by this factor. */
const hurried = (factor: number) => ({
  nowMs: () => systemTimers.nowMs() * factor,
  after: (ms: number, run: () => void) => systemTimers.after(ms / factor, run),
});

const greeting = (acceptor: BedMonitor, monitor: string, instance = 'd'.repeat(32)): string =>
  JSON.stringify({
    protocol: LINK_PROTOCOL,
    monitor,
    runId: 'a'.repeat(40),
    instance,
    name: 'stranger',
    version: '0',
    nonce: 'b'.repeat(64),
    peer: acceptor.id,
    proofs: [],
  });

async function shakeHands(acceptor: BedMonitor, monitor: string, instance?: string) {
  const stranger = await callAsStranger(acceptor.id);
  stranger.send('QUORATE', 'LINK', greeting(acceptor, monitor, instance));
  await stranger.next();
  stranger.send('QUORATE', 'PROOF', '');
  await stranger.next();
  return stranger;
}
