import { expect } from 'chai';
import type { Client } from '../../../../../src/ports/resp/context/client.js';
import { isTrustedAtOnce, missingRight } from '../../../../../src/ports/resp/context/rights.js';

const stranger = { isTrusted: false } as Client;
const DROP_IN = { password: null, isSentinel: true };

describe('resp/rights', () => {
  it('allow a client from another host in drop-in mode only to read, and to send the commands of other Sentinels', () => {
    expect(isTrustedAtOnce(DROP_IN, false)).to.equal(false);
    expect(missingRight({ name: 'info', need: 'reading' }, stranger, DROP_IN)).to.equal(null);
    expect(missingRight({ name: 'publish', need: 'neighbour' }, stranger, DROP_IN)).to.equal(null);
    expect(missingRight({ name: 'sentinel|failover', need: 'right' }, stranger, DROP_IN)).to.equal(
      "NOPERM SENTINEL FAILOVER is only for this monitor's own host: run it there, or set requirepass",
    );
  });

  for (const [password, isSentinel, isOwnHost, isTrusted] of [
    [null, true, true, true],
    ['secret', true, true, false],
    [null, false, true, false],
    ['secret', false, true, false],
  ] as const) {
    const where = `${isSentinel ? 'quorate-sentinel' : 'quorated'} ${password === null ? 'without' : 'with'} a password`;
    it(`${isTrusted ? 'are' : 'are not'} given to the own host without a login by ${where}`, () => {
      expect(isTrustedAtOnce({ password, isSentinel }, isOwnHost)).to.equal(isTrusted);
    });
  }
});
