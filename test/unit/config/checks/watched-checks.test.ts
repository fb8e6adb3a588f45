import { expect } from 'chai';
import { allowlistOf } from '../../../../src/config/allowlist.js';
import { loadText } from '../load-text.js';

const load = (lines: string) =>
  loadText(
    `monitor: { address: 10.0.0.5 }
groups:
  - name: cache
    engine: redis
    watch_only: true
    servers: [10.0.0.5, 10.0.0.6]
${lines}`,
  );

describe('the configuration of a watched group', () => {
  it('allows no program to touch a server', () => {
    const config = load('    down_after: 2s\n    auth: { password: secret }\n');
    expect(config.groups[0]).to.include({ isWatched: true, downAfterMs: 2000 });
    expect(allowlistOf(config, {})).to.equal('');
  });

  it('may have the servers of another group only if it is reached through one, at a path of its own', () => {
    const web = (name: string, keys = '') => `  - { name: ${name}, engine: http, servers: [10.0.0.5], ${keys} }\n`;
    expect(load(web('ui') + web('core', 'depends_on: ui, http: { path: /api }')).groups).to.have.length(3);
    for (const keys of ['depends_on: ui', 'http: { path: /api }'])
      expect(() => load(web('ui') + web('core', keys))).to.throw('is already listed');
  });

  it('is needed for auto_restart, which can name only another group', () => {
    const led = '  - { name: led, servers: [10.0.0.7], auto_restart: { command: [x] } }';
    expect(() => load(led)).to.throw('applies only to watched groups');
    for (const needs of ['cache', 'missing'])
      expect(() => load(`    auto_restart: { command: [x], needs: ${needs} }`)).to.throw('is not another group');
  });

  for (const line of ['lease: 5s', 'quorum: 1', 'replica_timeout: 5s', 'failback: manual', 'virtual_addresses: []']) {
    it(`refuses ${line}, and lists the allowed keys`, () => {
      const [key] = line.split(':');
      const only =
        'name, engine, watch_only, servers, down_after, reboot_after, depends_on, auto_restart, backup, labels, auth, tls';
      expect(() => load(`    ${line}\n`)).to.throw(
        new RegExp(`groups\\[0\\]\\.${key}: does not apply to a watched group .*only ${only}$`),
      );
    });
  }
});
