import { expect } from 'chai';
import { createAudit, type AuditEntry } from '../../../../src/net/client-limits/audit.js';
import { createCountedLog } from '../../../../src/net/client-limits/counted-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const setUp = () => {
  const lines: unknown[] = [];
  const timers = createManualTimers();
  const write = (fields: object, text: string) => void lines.push({ ...fields, text });
  const log = { info: write, warn: write };
  return { lines, timers, log, countedLog: createCountedLog({ log, timers }) };
};

describe('clients/counted-log', () => {
  it('writes the first line at once, and the rest as one line at the end of the minute', () => {
    const { lines, timers, countedLog } = setUp();
    for (let n = 0; n < 1000; n += 1) countedLog.warn('key', { n }, 'line');
    expect(lines).to.deep.equal([{ n: 0, text: 'line' }]);
    timers.advance(60_000);
    expect(lines.slice(1)).to.deep.equal([{ n: 999, times: 999, text: 'line' }]);
    countedLog.warn('key', { n: 1000 }, 'line');
    timers.advance(60_000);
    expect(lines.slice(2)).to.deep.equal([{ n: 1000, times: 1, text: 'line' }]);
    timers.advance(60_000);
    countedLog.warn('key', { n: 1001 }, 'line');
    expect(lines.slice(3)).to.deep.equal([{ n: 1001, text: 'line' }]);
  });

  it('writes no more than 64 lines at once, however many keys there are', () => {
    const { lines, countedLog } = setUp();
    for (let n = 0; n < 1000; n += 1) countedLog.warn(`key ${n}`, {}, 'line');
    expect(lines).to.have.length(64);
  });

  it('logs a frequent key, even if many other keys come once', () => {
    const { lines, timers, countedLog } = setUp();
    for (let n = 0; n < 128; n += 1) countedLog.warn(`key ${n}`, {}, 'line');
    for (let n = 0; n < 300; n += 1) countedLog.warn('often', { n }, 'line');
    for (let n = 128; n < 1000; n += 1) countedLog.warn(`key ${n}`, {}, 'line');
    timers.advance(60_000);
    expect(lines).to.deep.include({ n: 299, times: 300, text: 'line' });
    expect(lines).to.have.length(128);
    timers.advance(60_000);
    expect(lines).to.have.length(128);
  });

  it('leaves no timer when it is closed', () => {
    const { timers, countedLog } = setUp();
    for (let n = 0; n < 200; n += 1) countedLog.warn(`key ${n}`, {}, 'line');
    countedLog.close();
    expect(timers.waiting()).to.deep.equal([]);
  });
});

describe('clients/audit', () => {
  const entry: AuditEntry = {
    port: 'RESP',
    by: 'password',
    from: '10.0.0.9:5000',
    request: 'SENTINEL FAILOVER',
    group: 'telemetry',
    given: 'telemetry',
    outcome: 'done',
    durationMs: 12,
  };

  it('writes a line for each request with a right', () => {
    const { lines, log, countedLog } = setUp();
    const audit = createAudit({ log, countedLog, onRequest: () => undefined });
    audit.write(entry);
    audit.write(entry);
    expect(lines).to.deep.equal([
      { ...entry, text: 'request' },
      { ...entry, text: 'request' },
    ]);
  });

  it('counts the refusals of each address separately', () => {
    const { lines, log, countedLog } = setUp();
    const audit = createAudit({ log, countedLog, onRequest: () => undefined });
    const refused = { ...entry, by: null, outcome: 'NOPERM' };
    for (const from of ['10.0.0.9:5000', '10.0.0.9:5001', '[fd00::9]:5000']) audit.write({ ...refused, from });
    expect(lines).to.deep.equal([
      { ...refused, text: 'request refused' },
      { ...refused, from: '[fd00::9]:5000', text: 'request refused' },
    ]);
  });

  it('counts all addresses of one IPv6 network as one address', () => {
    const { lines, log, countedLog } = setUp();
    const audit = createAudit({ log, countedLog, onRequest: () => undefined });
    for (let n = 1; n < 9; n += 1) audit.write({ ...entry, by: null, from: `[fd00::${n}]:5000` });
    expect(lines).to.have.length(1);
  });
});
