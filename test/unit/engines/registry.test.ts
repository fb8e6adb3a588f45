import { expect } from 'chai';
import { ENGINES } from '../../../src/engines/registry.js';
import { loadText } from '../config/load-text.js';

/** The required keys for a group of each engine. */
const NEEDED: Readonly<Record<string, string>> = {
  command: '    command: { check: [a], promote: [a], follow: [a], fence: [a], unfence: [a] }\n',
  galera: '    auth: { password: x }\n',
  rabbitmq: '    auth: { password: x }\n',
  postgres: '    auth: { password: x }\n    postgres: { data_dir: /srv/data, bin_dir: /srv/bin }\n',
};

function load(engine: string, more = '') {
  const group = `  - name: telemetry\n    engine: ${engine}\n    servers: [10.0.0.5, 10.0.0.6]\n${more}`;
  return loadText(`monitor:\n  address: 10.0.0.5\ngroups:\n${group}`).groups[0];
}

describe('the engines', () => {
  for (const { name, defaultPort, keys } of Object.values(ENGINES)) {
    it(`give a group of ${name} its port and its own keys, with their defaults`, () => {
      const group = load(name, NEEDED[name]);
      expect(group?.servers).to.deep.equal([`10.0.0.5:${defaultPort}`, `10.0.0.6:${defaultPort}`]);
      expect(Object.keys(group?.engineKeys ?? {})).to.deep.equal(Object.keys(keys));
    });
  }

  it('have no key in common: one schema reads the groups of all engines', () => {
    const names = Object.values(ENGINES).flatMap(({ keys }) => Object.keys(keys));
    expect(names).to.include('replica_timeout');
    expect(names).to.deep.equal([...new Set(names)]);
  });

  it('refuse more acknowledgements than there are standbys', () => {
    const keys = NEEDED['postgres']?.replace('data_dir', 'acknowledgements: 2, data_dir');
    expect(() => load('postgres', keys)).to.throw('postgres.acknowledgements: is larger than the number of replicas');
  });

  it('refuse the keys of other engines', () => {
    const text = 'groups[0].replica_timeout: does not apply to the engine app (found "5s"); remove it';
    expect(() => load('app', '    replica_timeout: 5s\n')).to.throw(text);
  });
});
