import { once } from 'node:events';
import { connect, createServer, Socket } from 'node:net';
import { expect } from 'chai';
import { Dialler } from '../../../../src/net/peers/dialler.js';
import { waitFor } from '../../../kit/wait-for.js';
import { portOf } from './link-bed.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const HOST = '127.0.66.4';

describe('peers/dialler', () => {
  const setUp = (port: number, random = () => 0.5) => {
    const timers = createManualTimers();
    const seen = { connected: 0, reasons: [] as string[] };
    const dialler = new Dialler({
      open: () => connect({ host: HOST, port }),
      timers,
      random,
      onConnected: (socket) => {
        seen.connected += 1;
        socket.destroy();
      },
      onUnreachable: (reason) => seen.reasons.push(reason),
    });
    return { timers, seen, dialler };
  };

  /** Connects to a host that sends nothing unless the test says so. */
  const setUpSilent = () => {
    const timers = createManualTimers();
    const seen = { tookMs: [] as number[], reasons: [] as string[] };
    const sockets: Socket[] = [];
    const dialler = new Dialler({
      open: () => sockets[sockets.push(new Socket()) - 1] ?? new Socket(),
      timers,
      random: () => 0.5,
      onConnected: (_socket, tookMs) => seen.tookMs.push(tookMs),
      onUnreachable: (reason) => seen.reasons.push(reason),
    });
    return { timers, seen, dialler, sockets };
  };

  it('backs off exponentially after a refusal, from 50 ms to 1 s', async () => {
    const { timers, seen, dialler } = setUp(1);
    const delays: number[] = [];
    timers.advance(0);
    for (let attempt = 1; attempt <= 7; attempt += 1) {
      await waitFor('refused', () => seen.reasons.length === attempt);
      delays.push(...timers.waiting());
      timers.advance(1000);
    }
    await waitFor('refused', () => seen.reasons.length === 8);
    dialler.close();
    expect(delays).to.deep.equal([50, 100, 200, 400, 800, 1000, 1000]);
    expect(seen.reasons[0]).to.contain('ECONNREFUSED');
    expect(timers.waiting()).to.deep.equal([]);
  });

  for (const [random, delayMs] of [
    [0, 45],
    [0.999, 54.99],
  ] as const) {
    it(`jitters the delay to ${delayMs} ms when the random number is ${random}`, async () => {
      const { timers, seen, dialler } = setUp(1, () => random);
      timers.advance(0);
      await waitFor('refused', () => seen.reasons.length === 1);
      expect(timers.waiting()[0]).to.be.closeTo(delayMs, 0.01);
      dialler.close();
    });
  }

  it('resets the backoff to 50 ms only after a connection that lasted more than 1 s', async () => {
    const server = createServer().listen(0, HOST);
    await once(server, 'listening');
    const { timers, seen, dialler } = setUp(portOf(server));
    const delays: number[] = [];
    for (const uptimeMs of [10, 10, 1001]) {
      const before = seen.connected;
      timers.advance(delays.at(-1) ?? 0);
      await waitFor('connected', () => seen.connected === before + 1);
      timers.advance(uptimeMs);
      dialler.again();
      delays.push(...timers.waiting());
    }
    dialler.close();
    server.close();
    expect(delays).to.deep.equal([50, 100, 50]);
  });

  it('tries every 100 ms for 10 s after the peer has exited, and then backs off', () => {
    const { timers, dialler, sockets } = setUpSilent();
    timers.advance(0);
    sockets[0]?.emit('connect');
    dialler.again({ isRestarting: true });
    const delays = Array.from({ length: 104 }, () => {
      const [delayMs = 0] = timers.waiting();
      timers.advance(delayMs);
      sockets.at(-1)?.emit('error', new Error('ECONNREFUSED'));
      return delayMs;
    });
    dialler.close();
    expect(delays).to.deep.equal([50, ...Array.from({ length: 100 }, () => 100), 200, 400, 800]);
  });

  it('starts a second attempt after 1 s without a response, and uses the first one that is answered', () => {
    const { timers, seen, dialler, sockets } = setUpSilent();
    timers.advance(0);
    timers.advance(1000);
    expect(seen.reasons).to.deep.equal(['no response']);
    timers.advance(1200);
    expect(sockets).to.have.length(3);
    sockets[0]?.emit('connect');
    expect(seen.tookMs).to.deep.equal([2200]);
    expect(sockets.map(({ destroyed }) => destroyed)).to.deep.equal([false, true, true]);
    expect(timers.waiting()).to.deep.equal([]);
    dialler.close();
  });

  it('has at most ten concurrent attempts, and aborts the oldest', () => {
    const { timers, dialler, sockets } = setUpSilent();
    timers.advance(60_000);
    expect(sockets.length).to.be.above(20);
    const underWay = sockets.filter(({ destroyed }) => !destroyed);
    expect(underWay.length).to.be.within(9, 10);
    expect(underWay).to.deep.equal(sockets.slice(-underWay.length));
    dialler.close();
    expect(sockets.every(({ destroyed }) => destroyed)).to.equal(true);
  });
});
