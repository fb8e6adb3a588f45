import { spawnSync } from 'node:child_process';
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

describe('a seal key', () => {
  it('is created without a deadlock, wherever a garbage collection falls', () => {
    // Each round leaves one more word of the young generation free, so the collection moves through the whole call.
    const script = `
      import { getHeapSpaceStatistics } from 'node:v8';
      import { createSealKey } from './src/platform/seal.ts';
      const free = () => getHeapSpaceStatistics().find((each) => each.space_name === 'new_space').space_available_size;
      for (let left = 0; left < 8192; left += 8) {
        while (free() > 65536) globalThis.garbage = new Array(4096);
        globalThis.garbage = new Array(Math.max(0, free() - left) >> 3);
        createSealKey();
      }`;
    const args = ['--max-semi-space-size=1', '--import', 'tsx', '--input-type=module', '--eval', script];
    const { status, signal, stderr } = spawnSync(process.execPath, args, { timeout: 50_000, killSignal: 'SIGKILL' });
    expect({ status, signal }, String(stderr)).to.deep.equal({ status: 0, signal: null });
  });
});
