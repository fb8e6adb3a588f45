import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { expect } from 'chai';
import { monitorId, type MonitorId } from '../../../sentinel/index.js';
import { readAddress } from '../../../src/platform/endpoint/host-port.js';
import { pause, systemTimers, type Timers } from '../../../src/platform/timers.js';
import { encodeCommand } from '../../../src/net/resp-codec/request-encoder.js';
import { waitFor } from '../../kit/wait-for.js';
import { PROBE_REQUEST } from '../../unit/net/peers/arbitrary-message.js';
import { portOf, startMonitor, type BedMonitor } from '../../unit/net/peers/link-bed.js';

/** The monitors' clock runs ten times as fast, so that the test need not wait for seconds. */
const HASTE = 10;
const timers: Timers = {
  nowMs: () => systemTimers.nowMs() * HASTE,
  after: (ms, run) => systemTimers.after(ms / HASTE, run),
};

describe('peers/links over a slow network', () => {
  const ends: (() => unknown)[] = [];

  afterEach(async () => {
    for (const end of ends.splice(0).toReversed()) await end();
  });

  /** Delays all data by this time, in both directions. */
  async function startLine(host: string, oneWayMs: number, target: () => MonitorId): Promise<MonitorId> {
    const sockets: Socket[] = [];
    const server = createServer((near) => {
      const far = connect(readAddress(target()) ?? { port: 1 });
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        sockets.push(from.on('error', () => undefined));
        from.on('data', (bytes: Buffer) => void timers.after(oneWayMs, () => to.write(bytes)));
        from.on('close', () => void timers.after(oneWayMs, () => to.destroy()));
      }
    });
    server.listen(0, host);
    await once(server, 'listening');
    ends.push(
      () => server.close(),
      () => sockets.forEach((socket) => socket.destroy()),
    );
    return monitorId(`${host}:${portOf(server)}`);
  }

  for (const oneWayMs of [1000, 4000]) {
    it(`are established if a message takes ${oneWayMs / 1000} s, and stay`, async () => {
      const options = { timers, secret: 'open sesame' };
      let acceptor: BedMonitor | null = null;
      const line = await startLine('127.72.2.5', oneWayMs, () => acceptor?.listensAt ?? monitorId('127.72.2.6:1'));
      acceptor = await startMonitor('127.72.2.6', { ...options, as: line });
      const dialler = await startMonitor('127.72.2.4', options);
      ends.push(
        () => acceptor?.close(),
        () => dialler.close(),
      );
      acceptor.links.add(dialler.id);
      dialler.links.add(line);
      await waitFor('the link', () => dialler.links.isLinked(line));
      // An attempt that was abandoned too early may have looked complete from the other end.
      const before = acceptor.events.length;
      for (let beat = 0; beat < 20; beat += 1) {
        dialler.links.send(line, 'g', PROBE_REQUEST);
        acceptor.links.send(dialler.id, 'g', PROBE_REQUEST);
        await pause(timers, 500);
      }
      expect(dialler.events).to.deep.equal([`+${line}`]);
      expect(acceptor.events).to.have.length(before);
      expect(acceptor.links.isLinked(dialler.id)).to.equal(true);
      expect(dialler.received.length).to.be.above(0);
    });
  }

  it('are established while an unknown program on the host of the peer opens links continuously', async () => {
    const options = { timers, secret: 'open sesame' };
    let acceptor: BedMonitor | null = null;
    const line = await startLine('127.72.2.5', 1000, () => acceptor?.listensAt ?? monitorId('127.72.2.6:1'));
    acceptor = await startMonitor('127.72.2.6', { ...options, as: line });
    const dialler = await startMonitor('127.72.2.4', options);
    ends.push(
      () => acceptor?.close(),
      () => dialler.close(),
    );
    const strangers: Socket[] = [];
    const ask = (): void => {
      for (let n = 0; n < 10; n += 1) {
        const socket = connect({ port: 1, ...readAddress(acceptor.listensAt), allowHalfOpen: true });
        strangers.push(socket.on('error', () => undefined));
        socket.write(encodeCommand(['QUORATE', 'LINK', 'let me in']));
      }
      cancel = timers.after(100, ask);
    };
    let cancel = timers.after(0, ask);
    ends.push(
      () => strangers.forEach((socket) => socket.destroy()),
      () => cancel(),
    );
    acceptor.links.add(dialler.id);
    dialler.links.add(line);
    await waitFor('the link', () => dialler.links.isLinked(line) && acceptor?.links.isLinked(dialler.id) === true);
  });
});
