import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { beginRotation } from '../../../src/store/keyring.js';
import { ts } from './ts-bed.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('ts rotate', () => {
  const at = useTempDirectory();
  const put = (name: string, text: string) => writeFileSync(at(name), text, { mode: 0o600 });
  const run = (...words: string[]) => ts(['rotate', ...words], { configFile: at('quorate.yaml') });

  beforeEach(() => {
    const groups = ['a', 'b'].map(
      (name, place) => `{ name: ${name}, servers: ['127.0.0.1:${6379 + place}'], auth: { password_file: password } }`,
    );
    put('quorate.yaml', `monitor: { address: 127.0.0.1, data_dir: ${at()} }\ngroups: [${groups.join(', ')}]\n`);
    put('password', 'old\n');
  });

  it('saves a file that two groups share only when both have the same password', async () => {
    const entries = ['a', 'b'].map((group) => ({
      ...beginRotation(undefined, { group, number: 1, next: 'new' }, { inForce: ['old'], inFile: ['old'] }),
      step: 'prefer',
    }));
    put('keyring.json', JSON.stringify(entries.slice(1)));
    expect((await run('save')).stderr).to.include('for several credentials, which now differ');
    expect(readFileSync(at('password'), 'utf8')).to.equal('old\n');
    put('keyring.json', JSON.stringify(entries));
    expect((await run('save')).exitCode).to.equal(0);
    expect(readFileSync(at('password'), 'utf8')).to.equal('new\n');
  });

  it('reports a damaged keyring', async () => {
    put('keyring.json', '[{');
    expect((await run('save')).stderr).to.include('keyring.json: it is malformed [E_STATE_UNREADABLE]');
  });

  it('sends no value that is invalid, or that it cannot seal with the cluster secret', async () => {
    expect((await run('secret', '--secret-file', at('password'))).stderr).to.include('16 to 512 printable');
    put('long', 'a secret that is long enough');
    expect((await run('secret', '--secret-file', at('long'))).stderr).to.include('only with the cluster secret');
  });
});
