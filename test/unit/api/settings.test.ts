import { expect } from 'chai';
import { sharedSettings } from '../../../src/api/settings.js';
import { loadText } from '../config/load-text.js';

function settingsOf(keys: string) {
  const text = `
monitor: { address: 10.0.0.5, peers: [10.0.0.6, 10.0.0.7], secret_file: secret }
groups: [{ name: main, servers: [10.0.0.5, 10.0.0.6, 10.0.0.7], ${keys} }]`;
  return loadText(text).groups.map(sharedSettings)[0] ?? {};
}

const postgres = (keys: string, dir = '/pg') =>
  `engine: postgres, auth: { user: quorate, password_file: secret }, postgres: { data_dir: ${dir}/data, bin_dir: ${dir}/bin, ${keys} }`;

describe('the settings that monitors compare', () => {
  for (const [one, other, names] of [
    [postgres('acknowledgements: 1'), postgres(''), ['postgres.acknowledgements']],
    [postgres('when_alone: continue'), postgres(''), ['postgres.when_alone']],
    [postgres('allow_from: [10.1.0.0/16]'), postgres(''), ['postgres.allow_from']],
    [postgres('start: [/bin/start, password]', '/srv'), postgres(''), []],
    ['engine: http, http: { path: /up, min_healthy: 2 }', 'engine: http', ['http.path', 'http.min_healthy']],
    ['engine: mongodb, mongodb: { max_delay: 30s }', 'engine: mongodb', []],
    ['tls: {}, labels: { master: main }', 'engine: redis', ['tls.verify', 'labels.master']],
    ['watchdog: false', 'engine: redis', ['watchdog']],
    ['replica_timeout: 3s', 'engine: redis', ['replica_timeout']],
  ] as const) {
    it(`differ in [${names.join(', ')}] with ${one.slice(-50)}`, () => {
      const [a, b] = [settingsOf(one), settingsOf(other)];
      const different = Object.keys({ ...a, ...b }).filter(
        (name) => JSON.stringify(a[name]) !== JSON.stringify(b[name]),
      );
      expect(different).to.have.members(names);
    });
  }
});
