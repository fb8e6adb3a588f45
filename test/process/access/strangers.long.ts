import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { encodeGreeting } from '../../../src/net/peers/handshake/greeting.js';
import { monitorId } from '../../../sentinel/index.js';
import { encodeCommand } from '../../../src/net/resp-codec/request-encoder.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { Site } from '../../kit/process/site.js';

describe('unauthenticated clients on the ports of monitors', () => {
  let site: Site;
  let flood: { stop(): void; readonly calls: number } | null = null;

  afterEach(async () => {
    flood?.stop();
    flood = null;
    await site.close();
  });

  /** Keeps this many connections open to each of these hosts. Each sends a greeting that impersonates host 1, and nothing more. */
  function startFlood(hosts: readonly number[], connections: number) {
    const sockets = new Set<Socket>();
    const state = { isStopped: false, calls: 0 };
    const call = (n: number): void => {
      const localAddress = `127.72.9.${1 + (state.calls % 200)}`;
      state.calls += 1;
      const socket = connect({ host: site.address(n), port: 26379, localAddress });
      sockets.add(socket.resume());
      socket.on('error', () => undefined);
      socket.on('connect', () => socket.write(encodeCommand(['QUORATE', 'LINK', greetingTo(n)])));
      socket.on('close', () => {
        sockets.delete(socket);
        if (!state.isStopped) timers.after(400, () => call(n));
      });
    };
    for (const n of hosts) for (let count = 0; count < connections; count += 1) call(n);
    return {
      stop: () => {
        state.isStopped = true;
        for (const socket of sockets) socket.destroy();
      },
      get calls() {
        return state.calls;
      },
    };
  }
  const greetingTo = (n: number): string =>
    encodeGreeting({
      monitor: monitorId(`${site.address(1)}:26379`),
      peer: monitorId(`${site.address(n)}:26379`),
      runId: 'a'.repeat(40),
      instance: 'b'.repeat(32),
      nonce: randomBytes(32).toString('hex'),
      name: 'm1',
      version: '0',
      protocols: { oldest: 1, newest: 1, level: null },
      proofs: [randomBytes(32).toString('hex')],
    });

  it('do not prevent a restarted monitor from linking with its peers, and the master accepts every write', async () => {
    site = new Site();
    const secret = join(site.dir, 'secret');
    writeFileSync(secret, 'known to monitors only\n', { mode: 0o600 });
    await site.startServers();
    await site.startMonitors({ monitor: { secret_file: secret }, group: { down_after: '50s' } });
    await site.settle();
    flood = startFlood([2, 3], 300);
    await waitFor('many calls', () => (flood?.calls ?? 0) > 1000);
    site.monitor(1).kill('SIGKILL');
    await site.monitor(1).ended();
    await site.monitor(1).restart();
    // Writes continue without a gap if the monitor reconnects to its peers within a tenth of its lease.
    let isWaited = false;
    const linked = site
      .waitFor('its peers', 1, ({ monitors }) => monitors.every(({ is_live: isLive }) => isLive))
      .finally(() => (isWaited = true));
    while (!isWaited) {
      expect(await site.server(1).cli('SET', 'k', 'v')).to.match(/^OK/);
      await pause(timers, 50);
    }
    await linked;
    await site.settle();
    expect((await site.document(1)).epoch).to.equal(1);
  });
});
