import { expect } from 'chai';
import { HandshakeScheduler } from '../../../../src/net/tls/handshake-scheduler.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

/** Processor time for one part of a handshake. */
const PART_MS = 2;

describe('tls/handshake-turns', () => {
  let timers: ReturnType<typeof createManualTimers>;
  let throttled: string[];
  let done: string[];
  let usedMs: number;
  let scheduler: HandshakeScheduler;

  beforeEach(() => {
    timers = createManualTimers();
    [throttled, done, usedMs] = [[], [], 0];
    scheduler = new HandshakeScheduler({
      timers,
      processorMs: () => usedMs,
      onThrottled: (sender) => throttled.push(sender),
    });
  });

  /** Both parts of a handshake; the client sends the second one when it has the answer to the first. */
  const shakeHands = (sender: string, name = sender): void => {
    const part = (run: () => void) => () => {
      usedMs += PART_MS;
      run();
      return false;
    };
    const second = part(() => done.push(name));
    scheduler.schedule(
      sender,
      part(() => void timers.after(1, () => scheduler.schedule(sender, second, true))),
      false,
    );
  };

  it('give a flood a tenth of the time, and tell of it', () => {
    for (let n = 0; n < 950; n += 1) shakeHands('flood');
    timers.advance(5000);
    expect(usedMs).to.be.within(450, 550);
    expect(throttled).to.include('flood');
  });

  it('let a sender complete what has begun before it begins more', () => {
    for (let n = 0; n < 950; n += 1) shakeHands('flood', String(n));
    timers.advance(5000);
    expect(done.length).to.be.above((usedMs / PART_MS) * 0.4);
  });

  it('complete the only handshake of an address soon during floods from many others', () => {
    for (let n = 0; n < 950; n += 1) shakeHands(`flood ${n % 20}`);
    timers.advance(1000);
    for (let n = 0; n < 10; n += 1) {
      shakeHands('modest', `modest ${n}`);
      timers.advance(20);
      expect(done).to.include(`modest ${n}`);
      timers.advance(100);
    }
  });

  it('do nothing more after they are closed', () => {
    for (let n = 0; n < 950; n += 1) shakeHands('flood');
    scheduler.close();
    const beforeMs = usedMs;
    timers.advance(1000);
    expect(usedMs).to.equal(beforeMs);
  });
});
