import { expect } from 'chai';
import { hostOf, monitorId, type Message } from '../../../../sentinel/index.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { waitFor } from '../../../kit/wait-for.js';
import { INVITE } from './arbitrary-message.js';
import { GREETING, openLink, useMonitors, type BedMonitor, type BedOptions } from './link-bed.js';

const ACCEPTOR = '127.0.66.5';
const RAW_PEER = monitorId('127.0.66.1:1');
const inviteFor = (number: number): Message => ({ kind: 'invite', monitor: monitorId(`s:${number}`) });

describe('peers/links, tested by a program at the other end', () => {
  const startMonitor = useMonitors();
  const start = async (options: BedOptions = {}) => {
    const monitor = await startMonitor(ACCEPTOR, options);
    monitor.links.add(RAW_PEER);
    return monitor;
  };
  const linked = async () => {
    const acceptor = await start();
    return { acceptor, rawPeer: await shakeHands(acceptor) };
  };

  it('send the messages of one turn as one frame', async () => {
    const { acceptor, rawPeer } = await linked();
    for (let number = 0; number < 3; number += 1) acceptor.links.send(RAW_PEER, 'g', inviteFor(number));
    const frame = await rawPeer.next();
    expect(frame?.[0]).to.equal('FRAME');
    expect(JSON.parse(frame?.[1] ?? '')).to.deep.equal([0, 1, 2].map((number) => ({ g: 'g', m: inviteFor(number) })));
  });

  it('use a second connection only when its handshake is complete', async () => {
    const { acceptor, rawPeer: first } = await linked();
    const second = await secure(acceptor);
    expect(acceptor.events).to.deep.equal(['+127.0.66.1:1']);
    second.send('QUORATE', 'HELLO', JSON.stringify({ ...GREETING, instance: 'e'.repeat(32) }));
    expect((await second.next())?.[1]).to.equal('READY');
    expect(await first.next()).to.equal(null);
    expect(acceptor.events.slice(1)).to.deep.equal([
      '-127.0.66.1:1 replaced by a newer connection of the same peer',
      '+127.0.66.1:1',
    ]);
  });

  it('do not report a link as lost if the same process replaces it, and read both until the old one is closed', async () => {
    const { acceptor, rawPeer: first } = await linked();
    const second = await shakeHands(acceptor);
    for (const rawPeer of [second, first]) rawPeer.send('FRAME', JSON.stringify([{ g: 'g', m: INVITE }]));
    await waitFor('both were heard', () => acceptor.received.length === 2);
    first.socket.end();
    expect(await first.next()).to.equal(null);
    second.send('FRAME', JSON.stringify([{ g: 'g', m: INVITE }]));
    await waitFor('the second goes on', () => acceptor.received.length === 3);
    expect(acceptor.events).to.deep.equal(['+127.0.66.1:1', '+127.0.66.1:1']);
  });

  it('report two processes with the identity of one monitor, but not a restart', async () => {
    const acceptor = await start();
    for (const instance of ['a', 'b', 'c']) await shakeHands(acceptor, instance.repeat(32));
    expect(acceptor.events.filter((event) => event.startsWith('double'))).to.deep.equal([]);
    await shakeHands(acceptor, 'b'.repeat(32));
    const name = `stranger, run id ${'a'.repeat(40)}`;
    expect(acceptor.events.filter((event) => event.startsWith('double'))).to.deep.equal([
      `double 127.0.66.1:1: ${name}; ${name}`,
    ]);
  });

  it('close the link of a peer that does not read', async () => {
    // Time stands still, or a slow machine would close the link for its silence first.
    const acceptor = await start({ timers: createManualTimers() });
    const rawPeer = await shakeHands(acceptor);
    rawPeer.socket.pause();
    const change = { kind: 'failover', acceptLossBytes: 0 } as const;
    const message: Message = { kind: 'request', id: 'x'.repeat(4000), change };
    await waitFor('dropped', () => {
      for (let number = 0; number < 200; number += 1) acceptor.links.send(RAW_PEER, 'g', message);
      return acceptor.events.length === 2;
    });
    expect(acceptor.events[1]).to.equal('-127.0.66.1:1 the peer is not reading');
    rawPeer.socket.destroy();
  });

  const DAMAGED: readonly [string, string, RegExp][] = [
    ['a frame that is not a list', '*2\r\n$5\r\nFRAME\r\n$2\r\n{}\r\n', /malformed frame/],
    ['another command', '*1\r\n$4\r\nPING\r\n', /unexpected command/],
    ['a frame of more than 1 MiB', '*2\r\n$5\r\nFRAME\r\n$1048577\r\n', /Protocol error/],
    ['garbage', '*9999999999\r\n', /Protocol error/],
  ];
  for (const [what, bytes, reason] of DAMAGED) {
    it(`close a link that carries ${what}`, async () => {
      const { acceptor, rawPeer } = await linked();
      rawPeer.socket.write(bytes);
      await waitFor('dropped', () => acceptor.events.length === 2);
      expect(acceptor.events[1]).to.match(reason);
      rawPeer.socket.destroy();
    });
  }

  it('ignore a message that they do not understand, and keep the link', async () => {
    const { acceptor, rawPeer } = await linked();
    const frame = [{ kind: 'dance' }, INVITE].map((m) => ({ g: 'g', m }));
    rawPeer.send('FRAME', JSON.stringify(frame));
    await waitFor('the good one came', () => acceptor.received.length === 1);
    expect(acceptor.events).to.deep.equal(['+127.0.66.1:1']);
    expect(acceptor.logged[0]?.text).to.equal('invalid message from a peer');
    rawPeer.socket.destroy();
  });

  it('accept frames that are split at any byte', async () => {
    const { acceptor, rawPeer } = await linked();
    const body = JSON.stringify([{ g: 'grüße', m: INVITE }]);
    for (const byte of Buffer.from(`*2\r\n$5\r\nFRAME\r\n$${Buffer.byteLength(body)}\r\n${body}\r\n`)) {
      rawPeer.socket.write(Buffer.of(byte));
      await new Promise((resolve) => setImmediate(resolve));
    }
    await waitFor('it came', () => acceptor.received.length === 1);
    expect(acceptor.received[0]?.group).to.equal('grüße');
    rawPeer.socket.destroy();
  });

  for (const [where, begin] of [
    ['before TLS', (acceptor: BedMonitor) => openLink(acceptor, RAW_PEER)],
    ['in TLS', secure],
  ] as const) {
    it(`end a handshake that stays ${where} for longer than a minute`, async () => {
      const timers = createManualTimers();
      const acceptor = await start({ timers });
      const rawPeer = await begin(acceptor);
      timers.advance(61_000);
      expect(await rawPeer.next()).to.equal(null);
      expect(acceptor.logged.map((line) => line.fields['reason'])).to.deep.equal(['timeout']);
    });
  }

  it('refuse a version that is too far away, and tell both ends what to do', async () => {
    const acceptor = await start();
    const rawPeer = await greet(acceptor, { protocols: { oldest: 2, newest: 3, level: 2 } });
    expect(await rawPeer.next()).to.deep.equal(['QUORATE', 'REFUSED', 'other-protocol']);
    expect(await rawPeer.next()).to.equal(null);
    const failure = {
      problem: `${ACCEPTOR} runs Quorate 1.2.3 for feature level 1, ${hostOf(RAW_PEER)} runs Quorate 0 for feature levels 2 to 3, and the cluster is at level 2`,
      hint: `install Quorate 0 on ${ACCEPTOR}`,
    };
    expect(acceptor.logged[0]?.fields).to.include(failure);
    expect(acceptor.links.stateOf(RAW_PEER).failure).to.include(failure);
  });
});

/** Connects as `RAW_PEER`, starts TLS, and reads the acceptor's greeting. */
async function secure(acceptor: BedMonitor) {
  const rawPeer = await (await openLink(acceptor, RAW_PEER)).startTls();
  expect((await rawPeer.next())?.[1]).to.equal('HELLO');
  return rawPeer;
}

/** Also sends a greeting with these changes. */
async function greet(acceptor: BedMonitor, changes: Partial<Record<keyof typeof GREETING, unknown>>) {
  const rawPeer = await secure(acceptor);
  rawPeer.send('QUORATE', 'HELLO', JSON.stringify({ ...GREETING, ...changes }));
  return rawPeer;
}

async function shakeHands(acceptor: BedMonitor, instance = GREETING.instance) {
  const rawPeer = await greet(acceptor, { instance });
  await rawPeer.next();
  return rawPeer;
}
