import { expect } from 'chai';
import { HandshakeScheduler } from '../../../../src/net/tls/handshake-scheduler.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

/** The CPU cost of one handshake step. */
const PART_MS = 2;

describe('HandshakeScheduler', () => {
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

  /** A two-step handshake, in which the second step follows the reply to the first. */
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

  it('limits a flood to 10% of CPU time and reports it', () => {
    for (let n = 0; n < 950; n += 1) shakeHands('flood');
    timers.advance(5000);
    expect(usedMs).to.be.within(450, 550);
    expect(throttled).to.include('flood');
  });

  it('finishes the handshakes that a sender has in progress before starting new ones', () => {
    for (let n = 0; n < 950; n += 1) shakeHands('flood', String(n));
    timers.advance(5000);
    expect(done.length).to.be.above((usedMs / PART_MS) * 0.4);
  });

  it('completes a lone handshake promptly while other senders flood', () => {
    for (let n = 0; n < 950; n += 1) shakeHands(`flood ${n % 20}`);
    timers.advance(1000);
    for (let n = 0; n < 10; n += 1) {
      shakeHands('modest', `modest ${n}`);
      timers.advance(20);
      expect(done).to.include(`modest ${n}`);
      timers.advance(100);
    }
  });

  it('discards queued steps on close', () => {
    for (let n = 0; n < 950; n += 1) shakeHands('flood');
    scheduler.close();
    const beforeMs = usedMs;
    timers.advance(1000);
    expect(usedMs).to.equal(beforeMs);
  });
});
