import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { lockContent, readChosenToken, unlockContent } from '../../../src/cli/commands/setup/token.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const CONTENT = { config: 'monitor:', authority: { cert: 'c', key: 'k' }, files: [], addressed: [], descriptions: {} };

describe('a token that the operator has chosen', () => {
  const at = useTempDirectory();

  function chosen(text: string) {
    writeFileSync(at('token'), text);
    return readChosenToken(at('token'));
  }

  it('has at least 32 letters and digits', () => {
    expect(chosen(`${'aB3d'.repeat(8)}\n`)).to.include({ text: 'aB3d'.repeat(8) });
    for (const text of ['', 'a'.repeat(31), `${'a'.repeat(32)}-`])
      expect(() => chosen(text)).to.throw(/at least 32 random letters and digits/);
    expect(() => readChosenToken(at('missing'))).to.throw(/missing/);
  });

  it('opens no invitation that would have root write outside its directory, or over its own files', () => {
    const token = chosen('a'.repeat(32));
    const opens = (name: string) =>
      unlockContent(token, lockContent(token, { ...CONTENT, files: [{ keys: [], name, text: '' }] })) !== null;
    const names = ['secret', '0-ca.pem', '../../root/marker', '/etc/passwd', 'a/b', '..', '', 'ca.key', 'quorate.yaml'];
    expect(names.filter(opens)).to.deep.equal(['secret', '0-ca.pem']);
  });

  it('encrypts each invitation with another key, and no other token opens them', () => {
    const token = chosen('a'.repeat(32));
    const [first, second] = [lockContent(token, CONTENT), lockContent(token, CONTENT)];
    expect(first.slice(-40)).not.to.equal(second.slice(-40));
    expect([unlockContent(token, first), unlockContent(token, second)]).to.deep.equal([CONTENT, CONTENT]);
    expect(unlockContent(chosen('b'.repeat(32)), first)).to.equal(null);
  });
});
