import { expect } from 'chai';
import { KeepalivedMover } from '../../../../../src/host/virtual-address/keepalived/keepalived-mover.js';
import type { VirtualAddressFinding, VirtualAddressMover } from '../../../../../src/host/virtual-address/mover.js';
import type { TrackFile } from '../../../../../src/host/virtual-address/keepalived/track-file.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';

const ADDRESSES = [
  { address: '10.0.0.100', prefix: 32, interfaceName: 'eth0' },
  { address: 'fd00::100', prefix: 128, interfaceName: 'eth0' },
];
const ALL = ADDRESSES.map(({ address }) => address);

/** Flushes all work that does not wait for a timer. */
const settled = () => new Promise((resolve) => setImmediate(resolve));

interface Given {
  readonly number?: boolean | null;
  readonly here?: readonly string[];
  readonly watchProblem?: string;
}

function moverWith({ number = false, here = [], watchProblem }: Given = {}) {
  const timers = createManualTimers();
  const findings: VirtualAddressFinding[] = [];
  /** The content of the track file, and the addresses in the kernel of the host. */
  const host = { number, here: new Set(here), failure: null as string | null, hangs: false, writes: 0 };
  const trackFile: TrackFile = {
    read: async () => host.number,
    write: async (mayHold) => {
      host.writes += 1;
      if (host.hangs) return new Promise(() => undefined);
      if (host.failure === null) host.number = mayHold;
      return host.failure;
    },
  };
  /** The commands to the watchdog, and its reply. */
  const watchdog = { orders: [] as number[], answer: Promise.resolve<string | null>(null), isClosed: false };
  const checker = { start: () => Promise.resolve(), problem: () => watchProblem ?? null, close: () => undefined };
  const mover: VirtualAddressMover = new KeepalivedMover({
    addresses: ADDRESSES,
    trackFile,
    watchdog: {
      arm: (afterMs) => {
        watchdog.orders.push(afterMs);
        return watchdog.answer;
      },
      close: async () => {
        expect(host.number).to.equal(false);
        watchdog.isClosed = true;
      },
    },
    advertMs: 100,
    isHere: (address) => host.here.has(address),
    checker,
    timers,
    onFinding: (finding) => findings.push(finding),
  });
  /** Advances time until the promise settles, and returns how long that took. */
  const end = async <T>(work: Promise<T>): Promise<{ readonly result: T; readonly afterMs: number }> => {
    let isOver = false;
    const begin = timers.nowMs();
    void work.finally(() => (isOver = true));
    await settled();
    for (let turns = 0; !isOver && turns < 5000; turns++) {
      timers.advance(1);
      await settled();
    }
    expect(isOver, 'it ends').to.equal(true);
    return { result: await work, afterMs: timers.nowMs() - begin };
  };
  return { timers, mover, findings, host, watchdog, end };
}

describe('addresses that keepalived moves', () => {
  it('are forbidden at startup if the track file has no value; an existing value is kept', async () => {
    const silent = moverWith({ number: null });
    await silent.mover.start();
    expect(silent.host.number).to.equal(false);
    const allowed = moverWith({ number: true });
    await allowed.mover.start();
    expect(allowed.host.number).to.equal(true);
  });

  it('are claimed by writing 1, and are held once the kernel has all of them', async () => {
    const { mover, host, timers, end } = moverWith({ here: ['10.0.0.100'] });
    const claiming = mover.claim(60_000, 10);
    let isDone = false;
    void claiming.then(() => (isDone = true));
    await settled();
    timers.advance(100);
    await settled();
    expect([host.number, isDone]).to.deep.equal([true, false]);
    host.here = new Set(ALL);
    expect((await end(claiming)).result).to.deep.equal({ isDone: true });
    const [first] = await mover.report();
    expect(first).to.include({
      address: '10.0.0.100/32',
      isHere: true,
      heldForMs: 0,
      kernelSeconds: null,
      problem: null,
    });
  });

  it('are not held if keepalived does not add them within five adverts', async () => {
    const { mover, end } = moverWith({ here: ['10.0.0.100'] });
    const { result, afterMs } = await end(mover.claim(60_000, 10));
    const reason = 'keepalived did not add fd00::100/128: check that it is running on this host, and see its log';
    expect(afterMs).to.be.within(2000, 2010);
    expect(result).to.deep.equal({ isDone: false, reason });
    expect((await mover.report())[0]).to.include({ heldForMs: null, problem: reason });
  });

  it('are claimed once, even if there is a second request in the meantime', async () => {
    const { mover } = moverWith();
    expect(mover.claim(60_000, 10)).to.equal(mover.claim(70_000, 10));
  });

  it('are released by writing 0, and are gone once the kernel has none of them', async () => {
    const { mover, host, timers, end } = moverWith({ here: ALL });
    await end(mover.claim(60_000, 10));
    const releasing = mover.release(1000);
    await settled();
    timers.advance(20);
    expect(host.number).to.equal(false);
    host.here = new Set();
    const { result, afterMs } = await end(releasing);
    expect(result).to.deep.equal({ isDone: true });
    expect(afterMs).to.be.at.most(10);
  });

  it('are reported as still present if keepalived does not remove them within the timeout', async () => {
    const { mover, end } = moverWith({ here: ALL });
    const { result, afterMs } = await end(mover.release(300));
    expect(afterMs).to.be.within(300, 310);
    expect(result).to.have.property('reason').that.includes('did not remove 10.0.0.100/32, fd00::100/128');
  });

  it('are forbidden when the lease expires, but not before the end of an extension', async () => {
    const { mover, host, timers, end } = moverWith({ here: ALL });
    await end(mover.claim(1000, 10));
    await end(mover.claim(2000, 10));
    timers.advance(1999 - timers.nowMs());
    await settled();
    expect(host.number).to.equal(true);
    timers.advance(1);
    await settled();
    expect(host.number).to.equal(false);
    expect((await mover.report())[0]?.heldForMs).to.equal(null);
  });

  it('are not claimed after the lease has expired', async () => {
    const { mover, host, timers } = moverWith();
    timers.advance(1000);
    expect(await mover.claim(1000, 10)).to.deep.equal({ isDone: false, reason: 'the lease has expired' });
    expect(host.number).to.equal(false);
  });

  it('are not claimed if a release comes in the meantime', async () => {
    const { mover, host, end } = moverWith();
    const claiming = mover.claim(60_000, 10);
    const releasing = mover.release(1000);
    expect((await end(claiming)).result).to.deep.equal({ isDone: false, reason: 'cancelled by a release' });
    expect((await end(releasing)).result).to.deep.equal({ isDone: true });
    expect(host.number).to.equal(false);
  });

  it('have their track file value restored at the next renewal if it was changed externally', async () => {
    const { mover, host, end } = moverWith({ here: ALL });
    await end(mover.claim(60_000, 10));
    host.number = false;
    await end(mover.claim(60_000, 10));
    expect(host.number).to.equal(true);
  });

  it('do not count as released while the track file cannot be written, even if the kernel has none of them', async () => {
    const { mover, host, findings, end } = moverWith({ number: null });
    host.failure = 'no permission';
    await mover.start();
    expect(findings).to.deep.equal([{ kind: 'problem', text: 'no permission' }]);
    expect((await end(mover.claim(60_000, 10))).result).to.deep.equal({ isDone: false, reason: 'no permission' });
    expect((await end(mover.release(100))).result).to.deep.equal({ isDone: false, reason: 'no permission' });
    host.failure = null;
    expect((await end(mover.release(100))).result).to.deep.equal({ isDone: true });
  });

  it('delay no caller beyond the timeout when the disk hangs', async () => {
    const { mover, host, end } = moverWith({ number: true });
    host.hangs = true;
    const { result, afterMs } = await end(mover.release(200));
    expect(afterMs).to.be.within(200, 210);
    expect(result).to.have.property('reason').that.includes('timed out writing the track file');
  });

  it('are allowed only after the watchdog has confirmed its deadline', async () => {
    const { mover, host, watchdog, timers, end } = moverWith({ here: ALL });
    let confirm: (problem: string | null) => void = () => undefined;
    watchdog.answer = new Promise((resolve) => void (confirm = resolve));
    timers.advance(100);
    const claiming = mover.claim(1100, 10);
    await settled();
    expect([host.number, watchdog.orders]).to.deep.equal([false, [1040]]);
    confirm(null);
    expect((await end(claiming)).result).to.deep.equal({ isDone: true });
    expect(host.number).to.equal(true);
  });

  it('are not allowed without a watchdog', async () => {
    const { mover, host, watchdog, end } = moverWith({ here: ALL });
    watchdog.answer = Promise.resolve('no guard');
    expect((await end(mover.claim(1000, 10))).result).to.deep.equal({ isDone: false, reason: 'no guard' });
    expect(host.number).to.equal(false);
    expect((await mover.report())[0]?.problem).to.equal('no guard');
  });

  it('are not allowed if they are released before the watchdog has replied', async () => {
    const { mover, host, watchdog, end } = moverWith();
    let confirm: (problem: string | null) => void = () => undefined;
    watchdog.answer = new Promise((resolve) => void (confirm = resolve));
    const claiming = mover.claim(60_000, 10);
    await end(mover.release(1000));
    confirm(null);
    expect((await end(claiming)).result).to.deep.equal({ isDone: false, reason: 'cancelled by a release' });
    expect(host.number).to.equal(false);
  });

  it('have their watchdog deadline extended even before keepalived has added them', async () => {
    const { mover, watchdog, timers } = moverWith();
    void mover.claim(1000, 10);
    await settled();
    timers.advance(100);
    void mover.claim(2000, 10);
    expect(watchdog.orders).to.deep.equal([1040, 1940]);
  });

  it('get a new track file at the first claim, so that the watchdog of an earlier run does not remove it', async () => {
    const { mover, host, end } = moverWith({ number: true, here: ALL });
    await mover.start();
    expect(host.writes).to.equal(0);
    await end(mover.claim(60_000, 10));
    expect(host.writes).to.equal(1);
    await end(mover.claim(60_000, 10));
    expect(host.writes).to.equal(1);
  });

  it('are forbidden when the monitor stops normally, and then the watchdog exits', async () => {
    const { mover, host, watchdog, timers, end } = moverWith({ here: ALL });
    await end(mover.claim(60_000, 10));
    await end(mover.close());
    expect([host.number, watchdog.isClosed]).to.deep.equal([false, true]);
    expect(timers.waiting()).to.deep.equal([]);
  });

  it('are reported with a problem if keepalived.conf was edited', async () => {
    expect((await moverWith({ watchProblem: 'edited' }).mover.report())[0]?.problem).to.equal('edited');
  });
});
