import { expect } from 'chai';
import { minServers } from '../../../src/config/min-servers.js';
import { sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { loadText } from './load-text.js';

describe('a group of two PostgreSQL servers', () => {
  for (const [keys, needed] of [
    ['acknowledgements: 0', 1],
    ['acknowledgements: 1', 2],
    ['acknowledgements: 1, when_alone: continue', 1],
  ] as const) {
    it(`needs ${needed} for writes with ${keys}`, () => {
      const text = `
monitor: { address: 10.0.0.5, peers: [10.0.0.6], secret_file: secret }
groups:
  - name: main
    engine: postgres
    servers: [10.0.0.5, 10.0.0.6]
    auth: { user: quorate, password_file: secret }
    postgres: { data_dir: /pg/data, bin_dir: /pg/bin, ${keys} }`;
      const { groups } = loadText(text);
      const snapshot = sampleSnapshot({ servers: sampleSnapshot().servers.slice(0, 2) });
      expect(groups.map((group) => minServers(group, snapshot))).to.deep.equal([needed]);
    });
  }
});
