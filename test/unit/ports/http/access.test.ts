import { expect } from 'chai';
import { Nonces, NONCE_TTL_MS } from '../../../../src/ports/http/access.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

describe('a nonce', () => {
  it('can be used once, and only for a minute', () => {
    const timers = createManualTimers();
    const nonces = new Nonces(timers);
    const [first, second, third] = [nonces.issue(), nonces.issue(), nonces.issue()];
    expect(nonces.spend(first)).to.equal(true);
    timers.advance(NONCE_TTL_MS - 1);
    expect([first, second].map((nonce) => nonces.spend(nonce))).to.deep.equal([false, true]);
    timers.advance(1);
    expect([first, second, third].map((nonce) => nonces.spend(nonce))).to.deep.equal([false, false, false]);
  });

  it('is invalid in another process, or with an altered timestamp', () => {
    const timers = createManualTimers();
    const nonces = new Nonces(timers);
    const nonce = nonces.issue();
    expect(new Nonces(timers).spend(nonce)).to.equal(false);
    expect(nonces.spend(nonce.replace(/^0/, '9'))).to.equal(false);
    for (const malformed of ['', '.', '..', '0.a', `${nonce}.`, 'NaN.x.y'])
      expect(nonces.spend(malformed)).to.equal(false);
  });
});
