import { expect } from 'chai';
import { RateLimitedLog } from '../../../src/platform/rate-limited-log.js';
import { createManualTimers } from '../../kit/manual-timers.js';

describe('RateLimitedLog', () => {
  const setUp = () => {
    const lines: string[] = [];
    const timers = createManualTimers();
    const write = (_fields: object, text: string) => void lines.push(text);
    return { lines, timers, log: new RateLimitedLog({ log: { warn: write }, timers }) };
  };

  it('repeats a warning after a minute', () => {
    const { lines, timers, log } = setUp();
    for (const waitMs of [0, 59_999, 1, 59_999]) {
      timers.advance(waitMs);
      log.warnOnceAMinute('key', {}, `at ${timers.nowMs()}`);
    }
    expect(lines).to.deep.equal(['at 0', 'at 60000']);
  });

  it('never repeats a one-time warning', () => {
    const { lines, timers, log } = setUp();
    log.warnOnce('key', {}, 'first');
    timers.advance(1e9);
    log.warnOnce('key', {}, 'second');
    expect(lines).to.deep.equal(['first']);
  });

  it('limits each key separately', () => {
    const { lines, log } = setUp();
    log.warnOnce('a', {}, 'a');
    log.warnOnceAMinute('b', {}, 'b');
    expect(lines).to.deep.equal(['a', 'b']);
  });

  it('logs at most 256 lines a minute, regardless of the number of keys', () => {
    const { lines, timers, log } = setUp();
    for (let key = 0; key < 1000; key += 1) log.warnOnceAMinute(String(key), {}, 'line');
    expect(lines).to.have.length(256);
    timers.advance(60_000);
    log.warnOnceAMinute('late', {}, 'late');
    expect(lines.at(-1)).to.equal('late');
  });
});

describe('RateLimitedLog.warnCounted', () => {
  const setUp = () => {
    const lines: unknown[] = [];
    const timers = createManualTimers();
    const write = (fields: object, text: string) => void lines.push({ ...fields, text });
    const log = { info: write, warn: write };
    return { lines, timers, log, limitedLog: new RateLimitedLog({ log, timers }) };
  };

  it('logs the first warning immediately and summarizes the rest after a minute', () => {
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

  it('limits a burst to 64 lines, regardless of the number of keys', () => {
    const { lines, limitedLog } = setUp();
    for (let n = 0; n < 1000; n += 1) limitedLog.warnCounted(`key ${n}`, {}, 'line');
    expect(lines).to.have.length(64);
  });

  it('reports a frequent key among many one-off keys', () => {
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

  it('cancels its timers on close', () => {
    const { timers, limitedLog } = setUp();
    for (let n = 0; n < 200; n += 1) limitedLog.warnCounted(`key ${n}`, {}, 'line');
    limitedLog.close();
    expect(timers.waiting()).to.deep.equal([]);
  });
});
