import { expect } from 'chai';
import type { ReportedEvent } from '../../../../src/api/event-id.js';
import { putFailoverFirst } from '../../../../src/monitor/core/failover-first.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

describe('a client of the HTTP port', () => {
  it('waits from the loss of a master until just after its replacement', () => {
    const { emit, ask, timers, servedAtMs } = begin();
    ask();
    emit('masterDown');
    ask();
    timers.advance(60);
    emit('masterChanged');
    timers.advance(500);
    expect(servedAtMs).to.deep.equal([0, 75]);
  });

  it('waits 150 ms at most, however many masters are lost', () => {
    const { emit, ask, timers, servedAtMs } = begin();
    for (let n = 0; n < 4; n++) {
      emit('masterDown');
      ask();
      timers.advance(100);
    }
    expect(servedAtMs).to.deep.equal([150, 150, 200, 300]);
  });
});

function begin() {
  const timers = createManualTimers();
  const beganAtMs = timers.nowMs();
  const servedAtMs: number[] = [];
  const listeners = new Set<(group: string, event: ReportedEvent) => void>();
  const turns = putFailoverFirst({
    timers,
    scheduler: { schedule: () => void servedAtMs.push(timers.nowMs() - beganAtMs), close: () => undefined },
    supervisor: {
      listen: (listener) => {
        listeners.add(listener);
        return () => listeners.clear();
      },
    },
  });
  const emit = (kind: ReportedEvent['kind']): void =>
    listeners.forEach((each) => each('telemetry', { kind } as ReportedEvent));
  return { emit, ask: () => turns.schedule('10.0.0.9', () => false), timers, servedAtMs };
}
