import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { createToken, lockContent, readChosenToken, unlockContent } from '../../../src/cli/commands/setup/token.js';

const CONTENT = { config: 'monitor:', authority: { cert: 'c', key: 'k' }, files: [], descriptions: {} };

describe('a token that the operator has chosen', () => {
  let dir: string;
  before(() => void (dir = mkdtempSync(join(tmpdir(), 'quorate-token-'))));
  after(() => rmSync(dir, { recursive: true }));

  function chosen(text: string) {
    writeFileSync(join(dir, 'token'), text);
    return readChosenToken(join(dir, 'token'));
  }

  it('has at least 32 letters and digits, and names no cluster', () => {
    expect(chosen(`${'aB3d'.repeat(8)}\n`)).to.include({ text: 'aB3d'.repeat(8), clusterId: null });
    for (const text of ['', 'a'.repeat(31), createToken('5f1c09ab').text])
      expect(() => chosen(text)).to.throw(/at least 32 random letters and digits/);
    expect(() => readChosenToken(join(dir, 'missing'))).to.throw(/missing/);
  });

  it('encrypts each invitation with another key, and no other token opens them', () => {
    const token = chosen('a'.repeat(32));
    const [first, second] = [lockContent(token, CONTENT), lockContent(token, CONTENT)];
    expect(first.slice(-40)).not.to.equal(second.slice(-40));
    expect([unlockContent(token, first), unlockContent(token, second)]).to.deep.equal([CONTENT, CONTENT]);
    expect(unlockContent(chosen('b'.repeat(32)), first)).to.equal(null);
  });
});
