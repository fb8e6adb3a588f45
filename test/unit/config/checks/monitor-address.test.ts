import { expect } from 'chai';
import { loadText } from '../load-text.js';

const SERVERS = 'servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]';
const HOSTS = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];

describe('one configuration for all hosts', () => {
  function loadOn(own: readonly string[], monitor = `{ secret_file: s, peers: [${HOSTS.join(', ')}] }`) {
    const text = `monitor: ${monitor}\ngroups:\n  - { name: g, engine: redis, ${SERVERS}, quorum: 3 }\n`;
    return loadText(text, { isOwnAddress: (host) => own.includes(host) });
  }

  for (const own of HOSTS) {
    it(`selects ${own} as the monitor on the host with that address, and the others as its peers`, () => {
      const config = loadOn([own, '192.0.2.1']);
      const others = HOSTS.filter((host) => host !== own).map((host) => `${host}:26379`);
      expect(config).to.deep.include({ address: own, monitor: `${own}:26379`, peers: others });
      expect(config.groups[0]?.voters).to.have.members([config.monitor, ...others]);
    });
  }

  it('may also name the address of this host', () => {
    const config = loadOn([], `{ address: 10.0.0.6, secret_file: s, peers: [${HOSTS.join(', ')}] }`);
    expect(config).to.deep.include({ address: '10.0.0.6', peers: ['10.0.0.5:26379', '10.0.0.7:26379'] });
  });

  it('is refused for other errors on every host', () => {
    const text = 'monitor.address: is missing';
    expect(() => loadOn([], `{ secret_file: s, peers: [${HOSTS.join(', ')}], resp_port: 0 }`))
      .to.throw(text)
      .with.property('code', 'E_CONFIG');
    expect(() => loadOn([], '{}'))
      .to.throw(text)
      .with.property('code', 'E_CONFIG');
  });

  for (const [what, own] of [
    ['none of them', []],
    ['two of them', HOSTS.slice(1)],
  ] as const) {
    it(`is accepted on a host that has ${what}, because its network may start later`, () => {
      expect(() => loadOn(own))
        .to.throw('q.yaml: cannot determine which address in monitor.peers is local')
        .with.property('code', 'E_LISTEN');
    });
  }
});
