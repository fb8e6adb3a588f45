import { setImmediate as settle } from 'node:timers/promises';
import { expect } from 'chai';
import { ConflictDetector } from '../../../../../src/host/virtual-address/own/conflict-detector.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';
import { fakeLink } from './fake-link.js';
import { ADDRESS, FOREIGN_MAC, frameOf } from './mover-bed.js';

const WANTED = { address: ADDRESS, prefix: 32, interfaceName: 'eth0' };

describe('the probe for another holder of a virtual address', () => {
  it('finds the holder although quorate-wire sends the probe late', async () => {
    const { conflict } = await probe({ isHeld: true, stall: { fromMs: 0, untilMs: 200 } });
    expect(conflict).to.include('in use by another machine: 02:00:00:00:00:09');
  });

  it('finds the holder although quorate-wire relays the reply late', async () => {
    const { conflict } = await probe({ isHeld: true, stall: { fromMs: 1, untilMs: 200 } });
    expect(conflict).to.include('in use by another machine: 02:00:00:00:00:09');
  });

  it('ends after 15 ms on an idle host if nobody holds the address', async () => {
    expect(await probe({ isHeld: false, stall: { fromMs: 0, untilMs: 0 } })).to.deep.equal({ conflict: null, ms: 15 });
  });
});

interface Situation {
  /** Whether another machine responds to a probe, after 2 ms. */
  readonly isHeld: boolean;
  /** When `quorate-wire` gets no processor time. It then does its work in the order of arrival. */
  readonly stall: { readonly fromMs: number; readonly untilMs: number };
}

async function probe({ isHeld, stall }: Situation): Promise<{ conflict: string | null; ms: number }> {
  const timers = createManualTimers();
  const inWire = (work: () => void): void => {
    const isStalled = timers.nowMs() >= stall.fromMs && timers.nowMs() < stall.untilMs;
    if (isStalled) timers.after(stall.untilMs - timers.nowMs(), work);
    else work();
  };
  const link = fakeLink(WANTED.interfaceName);
  const relayReply = () => inWire(() => link.hear(frameOf(FOREIGN_MAC)));
  link.kernel.list = () => new Promise((resolve) => inWire(() => resolve({ isDone: true, value: [] })));
  link.sendFrame = () => {
    if (isHeld) inWire(() => timers.after(2, relayReply));
    return true;
  };
  const detector = new ConflictDetector({
    wanted: WANTED,
    link,
    timers,
    hosts: [],
    overridesConflicts: false,
    isHeld: () => false,
    onFinding: () => undefined,
    onPeer: () => undefined,
    onUsabilityChange: () => undefined,
  });
  const result = detector.findConflict(1000).then((conflict) => ({ conflict, ms: timers.nowMs() }));
  for (let ms = 0; ms < 300; ms++) {
    await settle();
    timers.advance(1);
  }
  return result;
}
