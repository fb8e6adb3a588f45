import { expect } from 'chai';
import { createAudit, type AuditEntry } from '../../../../src/net/client-limits/audit.js';
import { RateLimitedLog } from '../../../../src/platform/rate-limited-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const setUp = () => {
  const lines: unknown[] = [];
  const write = (fields: object, text: string) => void lines.push({ ...fields, text });
  const log = { info: write, warn: write };
  const limitedLog = new RateLimitedLog({ log, timers: createManualTimers() });
  return { lines, audit: createAudit({ log, limitedLog, onRequest: () => undefined }) };
};

describe('the audit log', () => {
  const entry: AuditEntry = {
    port: 'RESP',
    by: 'password',
    from: '10.0.0.9:5000',
    request: 'SENTINEL FAILOVER',
    group: 'telemetry',
    args: 'telemetry',
    outcome: 'done',
    durationMs: 12,
  };

  it('records every authorized request', () => {
    const { lines, audit } = setUp();
    audit.write(entry);
    audit.write(entry);
    expect(lines).to.deep.equal([
      { ...entry, text: 'request' },
      { ...entry, text: 'request' },
    ]);
  });

  it('aggregates denied requests per address', () => {
    const { lines, audit } = setUp();
    const refused = { ...entry, by: null, outcome: 'NOPERM' };
    for (const from of ['10.0.0.9:5000', '10.0.0.9:5001', '[fd00::9]:5000']) audit.write({ ...refused, from });
    expect(lines).to.deep.equal([
      { ...refused, text: 'request refused' },
      { ...refused, from: '[fd00::9]:5000', text: 'request refused' },
    ]);
  });

  it('treats an IPv6 /64 as one sender', () => {
    const { lines, audit } = setUp();
    for (let n = 1; n < 9; n += 1) audit.write({ ...entry, by: null, from: `[fd00::${n}]:5000` });
    expect(lines).to.have.length(1);
  });
});
