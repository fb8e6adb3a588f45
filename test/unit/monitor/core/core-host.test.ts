import { expect } from 'chai';
import { CoreHost } from '../../../../src/monitor/core/core-host.js';
import { listLog } from '../../../kit/list-log.js';

describe('the host of the cores', () => {
  it('logs each stall of the process once, but no shorter gap and no slow start', () => {
    const lines: string[] = [];
    let nowMs = 0;
    const timers = { nowMs: () => nowMs, after: () => () => undefined };
    const host = new CoreHost({ timers, send: () => undefined, unixOffsetMs: () => 0, log: listLog(lines) });
    host.add({ renew: () => undefined, wake: () => undefined });
    const counts = [8000, 1900, 2000, 250, 5000].map((gapMs) => {
      nowMs += gapMs;
      host.feed(null);
      return lines.length;
    });
    expect(counts).to.deep.equal([0, 0, 1, 1, 2]);
    expect(lines[0]).to.equal('warn: monitor stalled');
  });
});
