import { closeSync, lstatSync, openSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { hasRules, isHbaFenced, rulesOf, writeHba } from '../../../../src/engines/postgres/host/hba.js';
import { P, sampleSite, settingsOf, useSites } from './kit.js';

describe('the rules for pg_hba.conf', () => {
  it('admit the agent and each member ahead of the fence', () => {
    const site = sampleSite({ settings: settingsOf({ allow_from: ['10.1.0.0/16'] }) });
    expect(rulesOf(site, ['[fd00::2]:5432', P(1), '10.0.0.1:26379'])).to.deep.equal([
      'local postgres "postgres" peer',
      'host postgres,replication "quorate" 10.0.0.1/32 scram-sha-256',
      'host postgres,replication "quorate" fd00::2/128 scram-sha-256',
      'host postgres,replication "quorate" 10.1.0.0/16 scram-sha-256',
      '#local all quorate_fence_test password',
      '#local all all reject',
      '#host all all all reject',
      'local all quorate_fence_test reject',
      'local all "postgres" peer',
    ]);
  });

  it('require TLS if the group uses it', () => {
    const login = { user: 'all', password: '', tls: { ca: null, cert: null, key: null, isVerified: true } };
    expect(rulesOf(sampleSite({ login }), [P(1)])[1]).to.match(/^hostssl postgres,replication "all" /);
  });

  for (const network of ['10.0.0.0/33', '10.0.0/24', 'fd00::/129', 'abc/1', '10.0.0.1', '0.0.0.0/0 trust']) {
    it(`never include ${network}, which would prevent the server from starting`, () => {
      expect(() => settingsOf({ allow_from: [network] })).to.throw('is not a network');
    });
  }
});

describe('pg_hba.conf', () => {
  const siteOf = useSites();
  const OWN = '# caf\u00e9, in Latin-1\nhost all all all md5';
  const rules = rulesOf(sampleSite(), [P(1)]);
  const read = (file: string): string => readFileSync(file, 'latin1');
  const fileWith = (text: string): string => {
    const file = join(siteOf().dataDir, 'pg_hba.conf');
    writeFileSync(file, text, 'latin1');
    return file;
  };

  it("gets the rules once, above the operator's lines, which are preserved byte for byte", () => {
    const file = fileWith(OWN);
    expect([hasRules(file, rules), writeHba(file, rules, false)]).to.deep.equal([false, true]);
    expect([hasRules(file, rules), writeHba(file, rules, false)]).to.deep.equal([true, false]);
    expect(read(file).split('# END Quorate\n')[1]).to.equal(OWN);
  });

  it('is fenced and unfenced in place, so that a full disk does not matter', () => {
    const file = fileWith(OWN);
    writeHba(file, rules, false);
    const [open, { ino, size }] = [read(file), statSync(file)];
    writeHba(file, rules, true);
    expect(isHbaFenced(file)).to.equal(true);
    expect(statSync(file)).to.include({ ino, size });
    expect(read(file)).to.include('\n local all all reject\n host all all all reject\n');
    writeHba(file, rules, false);
    expect([isHbaFenced(file), read(file)]).to.deep.equal([false, open]);
  });

  it('gets the fence moved back to the top if a line was inserted above it, and new members replace the old', () => {
    const file = fileWith(OWN);
    writeHba(file, rules, true);
    writeFileSync(file, `host all all all trust\n${read(file)}`, 'latin1');
    writeHba(file, rulesOf(sampleSite(), [P(2)]), true);
    expect(read(file).split('# END Quorate\n').slice(1)).to.deep.equal([`host all all all trust\n${OWN}`]);
    expect(read(file)).to.include('10.0.0.2').and.not.include('10.0.0.1');
  });

  it('is not replaced while an editor has truncated it during a save', () => {
    const file = fileWith('');
    const editor = openSync(file, 'w');
    expect(() => writeHba(file, rules, false)).to.throw('another process is writing');
    writeFileSync(editor, OWN, 'latin1');
    closeSync(editor);
    writeHba(file, rules, false);
    expect(read(file)).to.include(OWN);
  });

  it('remains a symbolic link if it is one', () => {
    const file = fileWith(OWN);
    symlinkSync(file, `${file}.link`);
    writeHba(`${file}.link`, rules, true);
    expect([lstatSync(`${file}.link`).isSymbolicLink(), isHbaFenced(file)]).to.deep.equal([true, true]);
  });
});
