import { expect } from 'chai';
import { RateLimitedLog } from '../../../src/platform/rate-limited-log.js';
import { createManualTimers } from '../../kit/manual-timers.js';

describe('peers/quiet-log', () => {
  const setUp = () => {
    const lines: string[] = [];
    const timers = createManualTimers();
    const write = (_fields: object, text: string) => void lines.push(text);
    return { lines, timers, log: new RateLimitedLog({ log: { warn: write }, timers }) };
  };

  it('writes a line again after a minute', () => {
    const { lines, timers, log } = setUp();
    for (const waitMs of [0, 59_999, 1, 59_999]) {
      timers.advance(waitMs);
      log.warnOnceAMinute('key', {}, `at ${timers.nowMs()}`);
    }
    expect(lines).to.deep.equal(['at 0', 'at 60000']);
  });

  it('writes some lines only once', () => {
    const { lines, timers, log } = setUp();
    log.warnOnce('key', {}, 'first');
    timers.advance(1e9);
    log.warnOnce('key', {}, 'second');
    expect(lines).to.deep.equal(['first']);
  });

  it('counts each key separately', () => {
    const { lines, log } = setUp();
    log.warnOnce('a', {}, 'a');
    log.warnOnceAMinute('b', {}, 'b');
    expect(lines).to.deep.equal(['a', 'b']);
  });

  it('writes no more than 256 lines a minute, however many keys there are', () => {
    const { lines, timers, log } = setUp();
    for (let key = 0; key < 1000; key += 1) log.warnOnceAMinute(String(key), {}, 'line');
    expect(lines).to.have.length(256);
    timers.advance(60_000);
    log.warnOnceAMinute('late', {}, 'late');
    expect(lines.at(-1)).to.equal('late');
  });
});

describe('clients/counted-log', () => {
  const setUp = () => {
    const lines: unknown[] = [];
    const timers = createManualTimers();
    const write = (fields: object, text: string) => void lines.push({ ...fields, text });
    const log = { info: write, warn: write };
    return { lines, timers, log, limitedLog: new RateLimitedLog({ log, timers }) };
  };

  it('writes the first line at once, and the rest as one line at the end of the minute', () => {
    const { lines, timers, limitedLog } = setUp();
    for (let n = 0; n < 1000; n += 1) limitedLog.warnCounted('key', { n }, 'line');
    expect(lines).to.deep.equal([{ n: 0, text: 'line' }]);
    timers.advance(60_000);
    expect(lines.slice(1)).to.deep.equal([{ n: 999, times: 999, text: 'line' }]);
    limitedLog.warnCounted('key', { n: 1000 }, 'line');
    timers.advance(60_000);
    expect(lines.slice(2)).to.deep.equal([{ n: 1000, times: 1, text: 'line' }]);
    timers.advance(60_000);
    limitedLog.warnCounted('key', { n: 1001 }, 'line');
    expect(lines.slice(3)).to.deep.equal([{ n: 1001, text: 'line' }]);
  });

  it('writes no more than 64 lines at once, however many keys there are', () => {
    const { lines, limitedLog } = setUp();
    for (let n = 0; n < 1000; n += 1) limitedLog.warnCounted(`key ${n}`, {}, 'line');
    expect(lines).to.have.length(64);
  });

  it('logs a frequent key, even if many other keys come once', () => {
    const { lines, timers, limitedLog } = setUp();
    for (let n = 0; n < 128; n += 1) limitedLog.warnCounted(`key ${n}`, {}, 'line');
    for (let n = 0; n < 300; n += 1) limitedLog.warnCounted('often', { n }, 'line');
    for (let n = 128; n < 1000; n += 1) limitedLog.warnCounted(`key ${n}`, {}, 'line');
    timers.advance(60_000);
    expect(lines).to.deep.include({ n: 299, times: 300, text: 'line' });
    expect(lines).to.have.length(128);
    timers.advance(60_000);
    expect(lines).to.have.length(128);
  });

  it('leaves no timer when it is closed', () => {
    const { timers, limitedLog } = setUp();
    for (let n = 0; n < 200; n += 1) limitedLog.warnCounted(`key ${n}`, {}, 'line');
    limitedLog.close();
    expect(timers.waiting()).to.deep.equal([]);
  });
});
