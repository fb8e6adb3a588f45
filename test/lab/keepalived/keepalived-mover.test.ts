import { expect } from 'chai';
import { HOLD, RELEASE } from '../../../packages/keepalived-conf/plan/plan.js';
import { openTrackFileWatchdog, createTrackFile } from '../../../src/host/virtual-address/keepalived/track-file.js';
import { KeepalivedMover } from '../../../src/host/virtual-address/keepalived/keepalived-mover.js';
import type { VirtualAddressMover } from '../../../src/host/virtual-address/mover.js';
import { createLog } from '../../../src/platform/log.js';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { KeepalivedHosts } from './keepalived-hosts.js';
import { SOON_MS } from '../../kit/soon.js';

/** A holder that pauses for more than three intervals loses the address. */
const ADVERT_MS = 1000;
/** For a request that must fail. It is longer than a takeover. */
const GIVE_UP_MS = 5 * ADVERT_MS;
const LONG_MS = 60_000;

describe('virtual addresses that the real keepalived moves', () => {
  let hosts: KeepalivedHosts;
  const owned = createLog({ level: 'error', name: 'test', onFault: () => undefined });
  const movers = new Map<string, VirtualAddressMover>();

  before(async () => {
    hosts = new KeepalivedHosts();
    await hosts.open(ADVERT_MS);
    for (const name of hosts.names) {
      const mover = moverOn(name);
      movers.set(name, mover);
      await mover.start();
    }
  });

  after(async () => {
    for (const mover of movers.values()) await mover.close();
    await hosts?.close();
  });

  function moverOn(name: string): VirtualAddressMover {
    return new KeepalivedMover({
      addresses: [{ address: '10.99.0.100', prefix: 32, interfaceName: 'wire' }],
      trackFile: createTrackFile({ fs: nodeFileSystem, file: hosts.trackFile(name) }),
      watchdog: openTrackFileWatchdog({ trackFile: hosts.trackFile(name), timers, log: owned.log }),
      advertMs: ADVERT_MS,
      isHere: () => hosts.isHeldBy(name),
      checker: { start: () => Promise.resolve(), problem: () => null, close: () => undefined },
      timers,
      onFinding: () => undefined,
    });
  }

  function on(name: string): VirtualAddressMover {
    const mover = movers.get(name);
    if (mover === undefined) throw new Error(`no mover on ${name}`);
    return mover;
  }

  const claim = (name: string, forMs = LONG_MS) => on(name).claim(timers.nowMs() + forMs, SOON_MS);
  const isHeldBy = (...names: string[]) =>
    waitFor(`the address is held by ${names.join() || 'nobody'}`, () => hosts.holders().join() === names.join());

  /** Checks repeatedly, for longer than any takeover takes. */
  async function staysWith(...names: string[]): Promise<void> {
    const end = Date.now() + GIVE_UP_MS;
    for (; Date.now() < end; await pause(timers, ADVERT_MS / 10)) expect(hosts.holders()).to.deep.equal(names);
  }

  it('are on no host at first, and appear on the host that claims them', async () => {
    await staysWith();
    expect(await claim('a')).to.deep.equal({ isDone: true });
    expect(hosts.holders()).to.deep.equal(['a']);
  });

  it('are gone from the old host when its release ends, and appear on the new one', async () => {
    expect(await on('a').release(SOON_MS)).to.deep.equal({ isDone: true });
    expect(hosts.holders()).to.deep.equal([]);
    expect(await claim('b')).to.deep.equal({ isDone: true });
    expect(hosts.holders()).to.deep.equal(['b']);
  });

  it('stay on a host that may have them', async () => {
    expect(await on('a').claim(timers.nowMs() + LONG_MS, GIVE_UP_MS))
      .to.have.property('reason')
      .that.includes('keepalived did not add 10.99.0.100/32');
    expect(hosts.holders()).to.deep.equal(['b']);
    await on('a').release(SOON_MS);
  });

  it('are removed from a host when its lease expires', async () => {
    expect(await claim('b', 5000)).to.deep.equal({ isDone: true });
    await isHeldBy();
  });

  it('are removed from a host whose track file is missing or has no number', async () => {
    for (const content of [null, 'nonsense']) {
      hosts.tell('a', HOLD);
      await isHeldBy('a');
      hosts.tell('a', content);
      await isHeldBy();
    }
    hosts.tell('a', RELEASE);
  });

  it('move to a host that waits for them when the holder gives them up', async () => {
    hosts.tell('b', HOLD);
    await isHeldBy('b');
    hosts.tell('a', HOLD);
    await staysWith('b');
    hosts.tell('b', RELEASE);
    await isHeldBy('a');
    await staysWith('a');
    hosts.tell('a', RELEASE);
    await isHeldBy();
  });

  it('stay on a host if keepalived was killed there, and are reported as still present', async () => {
    expect(await claim('b')).to.deep.equal({ isDone: true });
    await hosts.kill(1);
    expect(await on('b').release(GIVE_UP_MS))
      .to.have.property('reason')
      .that.includes('keepalived did not remove 10.99.0.100/32: check that it is running');
    expect(hosts.holders()).to.deep.equal(['b']);
  });

  it('are removed when keepalived is started there again', async () => {
    hosts.start('b', ADVERT_MS);
    await isHeldBy();
    expect(await on('b').release(SOON_MS)).to.deep.equal({ isDone: true });
  });
});
