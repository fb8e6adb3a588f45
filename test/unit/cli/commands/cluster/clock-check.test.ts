import { expect } from 'chai';
import { clockResults } from '../../../../../src/cli/commands/cluster/clock-check.js';
import { sampleCheck } from '../../../../kit/monitor/sample-diagnosis.js';

const START_MS = Date.UTC(2027, 0, 15);

/** A monitor whose clock is ahead by `aheadMs`. Request and response take the given times; processing takes 2 s. */
function answer(host: string, { aheadMs = 0, thereMs = 1, backMs = 1 }) {
  const askedAtMs = START_MS + aheadMs + thereMs;
  const document = {
    ...sampleCheck(host),
    received_at: new Date(askedAtMs).toISOString(),
    responded_at: new Date(askedAtMs + 2000).toISOString(),
  };
  return { host, document, sentAtMs: 0, receivedAtMs: thereMs + 2000 + backMs };
}

describe('the clocks of the monitors', () => {
  for (const [what, other, result] of [
    ['the same time', {}, 'pass'],
    ['nearly the same time', { aheadMs: 900 }, 'pass'],
    ['another time', { aheadMs: -1100 }, 'warn'],
    ['different times over a slow link', { aheadMs: 60_000, thereMs: 1500, backMs: 10 }, 'warn'],
    ['an offset that a slow link could hide', { thereMs: 3000, backMs: 10 }, 'unverified'],
  ] as const) {
    it(`that show ${what} give the result ${result}`, () => {
      const results = clockResults([answer('10.0.0.5', {}), answer('10.0.0.6', other)]);
      expect(results.map((each) => each.result)).to.deep.equal([result]);
    });
  }

  it('are not compared when there is only one monitor', () => {
    expect(clockResults([answer('10.0.0.5', {})])).to.deep.equal([]);
  });
});
