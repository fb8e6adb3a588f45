import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { readAddresses, readHostConfig } from '../../../../src/cli/client/host-config.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('the monitor that ts finds in quorate.yaml', () => {
  const at = useTempDirectory();

  for (const [what, text] of Object.entries({
    'comments and empty lines': 'monitor:\n  address: 10.0.0.5\n\n# a comment\n  http_port: 81\ngroups: []\n',
    'no final newline': 'groups: []\nmonitor:\n  address: 10.0.0.5\n  http_port: 81',
    'an alias': 'groups: [{ servers: [&a 10.0.0.5] }]\nmonitor:\n  address: *a\n  http_port: 81\n',
    'flow style': 'monitor: { address: 10.0.0.5, http_port: 81 }\n',
    'a syntax error in the groups': 'monitor:\n  address: 10.0.0.5\n  http_port: 81\ngroups: [\n',
  })) {
    it(`is read from a file with ${what}`, async () => {
      writeFileSync(at('quorate.yaml'), text);
      expect((await readHostConfig(at('quorate.yaml')))?.local).to.deep.equal({ host: '10.0.0.5', port: 81 });
    });
  }

  it('supplies the addresses of the other pods', async () => {
    writeFileSync(at('quorate.yaml'), `monitor: { address: a, data_dir: ${at()}, kubernetes: {} }`);
    writeFileSync(at('addresses.json'), JSON.stringify({ a: ['10.0.0.5'], b: ['10.0.0.6'], c: [] }));
    const addresses = await readAddresses(await readHostConfig(at('quorate.yaml')));
    expect(Object.fromEntries(addresses)).to.deep.equal({ a: '127.0.0.1', b: '10.0.0.6' });
  });
});
