import { expect } from 'chai';
import { createNonces, NONCE_LIFE_MS } from '../../../../src/ports/http/nonces.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

describe('a nonce', () => {
  it('can be used once, and only for a minute', () => {
    const timers = createManualTimers();
    const nonces = createNonces(timers);
    const [first, second, third] = [nonces.issue(), nonces.issue(), nonces.issue()];
    expect(nonces.spend(first)).to.equal(true);
    timers.advance(NONCE_LIFE_MS - 1);
    expect([first, second].map((nonce) => nonces.spend(nonce))).to.deep.equal([false, true]);
    timers.advance(1);
    expect([first, second, third].map((nonce) => nonces.spend(nonce))).to.deep.equal([false, false, false]);
  });

  it('is invalid for another process, and with a changed time', () => {
    const timers = createManualTimers();
    const nonces = createNonces(timers);
    const nonce = nonces.issue();
    expect(createNonces(timers).spend(nonce)).to.equal(false);
    expect(nonces.spend(nonce.replace(/^0/, '9'))).to.equal(false);
    for (const strange of ['', '.', '..', '0.a', `${nonce}.`, 'NaN.x.y']) expect(nonces.spend(strange)).to.equal(false);
  });
});
