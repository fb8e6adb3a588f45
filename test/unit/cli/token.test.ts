import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { createToken, lockContent, readChosenToken, unlockContent } from '../../../src/cli/commands/setup/token.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const CONTENT = { config: 'monitor:', authority: { cert: 'c', key: 'k' }, files: [], addressed: [], descriptions: {} };

describe('a token that the operator has chosen', () => {
  const at = useTempDirectory();

  function chosen(text: string) {
    writeFileSync(at('token'), text);
    return readChosenToken(at('token'));
  }

  it('has at least 32 letters and digits, and names no cluster', () => {
    expect(chosen(`${'aB3d'.repeat(8)}\n`)).to.include({ text: 'aB3d'.repeat(8), clusterId: null });
    for (const text of ['', 'a'.repeat(31), createToken('5f1c09ab').text])
      expect(() => chosen(text)).to.throw(/at least 32 random letters and digits/);
    expect(() => readChosenToken(at('missing'))).to.throw(/missing/);
  });

  it('encrypts each invitation with another key, and no other token opens them', () => {
    const token = chosen('a'.repeat(32));
    const [first, second] = [lockContent(token, CONTENT), lockContent(token, CONTENT)];
    expect(first.slice(-40)).not.to.equal(second.slice(-40));
    expect([unlockContent(token, first), unlockContent(token, second)]).to.deep.equal([CONTENT, CONTENT]);
    expect(unlockContent(chosen('b'.repeat(32)), first)).to.equal(null);
  });
});
