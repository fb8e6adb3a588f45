import { expect } from 'chai';
import { createSealKey, seal, unseal } from '../../../src/platform/seal.js';

describe('a sealed value', () => {
  const key = createSealKey();
  const sealed = seal('the password', key.publicKey, ['old', 'new']);

  it('opens with the private key and any common secret', () => {
    for (const secrets of [['old'], ['other', 'new']]) expect(unseal(sealed, key, secrets)).to.equal('the password');
    expect(unseal(seal('the password', key.publicKey, []), key, [])).to.equal('the password');
  });

  it('opens neither with the secrets alone nor with the private key alone', () => {
    expect(unseal(sealed, createSealKey(), ['old', 'new'])).to.equal(null);
    for (const secrets of [[], ['other']]) expect(unseal(sealed, key, secrets)).to.equal(null);
    for (const part of sealed.split('.')) expect(Buffer.from(part, 'base64url').includes('password')).to.equal(false);
  });

  it('does not open if it is changed or malformed', () => {
    const [sender = '', box = ''] = sealed.split('.');
    const changed = `${box.startsWith('A') ? 'B' : 'A'}${box.slice(1)}`;
    for (const text of ['', '.', sender, `${sender}.AA`, `${sender}.${changed}`, `${'A'.repeat(43)}.${box}`])
      expect(unseal(text, key, ['old']), text).to.equal(null);
  });
});
