import { expect } from 'chai';
import { serverId } from '../../../../../sentinel/index.js';
import { AuditPace } from '../../../../../src/engines/contract/audit-pace.js';
import { createAuditor } from '../../../../../src/engines/redis/audit/audit.js';
import { reportOf } from '../../../../kit/worlds/lab.js';

const REPORT = reportOf('master', { instance: 'first' });

/** Each server reports once a second. Returns the seconds at which each was audited. */
async function auditTimes(servers: number, seconds: number, restartSecond = seconds): Promise<number[][]> {
  let second = 0;
  const timers = { nowMs: () => 1000 * second, after: () => () => undefined };
  const auditPace = new AuditPace();
  const times = Array.from({ length: servers }, (): number[] => []);
  const auditors = times.map((own) => {
    const audit = () => Promise.resolve(own.push(second)).then(() => ({ setup: [], access: [] }));
    return createAuditor({ server: serverId('10.0.0.5:6379'), timers, auditPace, audit });
  });
  for (; second < seconds; second++) {
    for (const [place, withFindings] of auditors.entries())
      withFindings(place === 0 && second >= restartSecond ? { ...REPORT, instance: 'second' } : REPORT);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return times;
}

describe('the audits of a monitor', () => {
  it('run at once and every ten seconds for up to twenty servers', async () => {
    for (const own of await auditTimes(20, 31)) expect(own).to.deep.equal([0, 10, 20, 30]);
  });

  it('run twice a second for more servers, and reach each in turn', async () => {
    const times = await auditTimes(200, 91);
    expect(times.map(({ length }) => length)).to.deep.equal(times.map(() => 1));
    expect(times.flat().filter((second) => second === 50)).to.have.length(2);
  });

  it('do not let a restarted server wait for the others', async () => {
    expect((await auditTimes(200, 20, 15))[0]).to.deep.equal([0, 15]);
  });
});
