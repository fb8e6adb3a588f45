import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { warningsAbout } from '../../../src/config/warnings.js';
import { loadText } from './load-text.js';

const TEXT = `monitor:
  address: 10.0.0.5
groups:
  - name: telemetry
    engine: redis
    servers: [10.0.0.5, 10.0.0.9]
`;

describe('configuration warnings', () => {
  const warningsFor = (actsFrom: 'anywhere' | 'own-host', servers = ['10.0.0.5:6379', '10.0.0.9:6379']) => {
    const config = loadText(TEXT);
    const groups = config.groups.map((group) => ({ ...group, actsFrom, servers: servers.map(serverId) }));
    return warningsAbout({ ...config, groups }).filter((each) => each.includes('cannot become master'));
  };

  it('recommend three monitors to a cluster of two', () => {
    const text = TEXT.replace('5\n', '5\n  without_secret: anybody-may-command\n  peers: [10.0.0.9]\n');
    expect(loadText(text).warnings.join()).to.match(/2 monitors vote: .*use at least three/);
  });

  it('name an even number of voters, peers without a secret, and a group with one server', () => {
    const peers = 'without_secret: anybody-may-command\n  peers: [10.0.0.6, 10.0.0.7, 10.0.0.8]';
    const text = TEXT.replace('5\n', `5\n  ${peers}\n`).replace(', 10.0.0.9', '');
    expect(loadText(text).warnings).to.deep.equal([
      '4 monitors vote: this tolerates no more failures than 3; add an arbiter, or remove a monitor',
      'monitor.without_secret: anyone who can reach resp_port can replace all data on the servers',
      'group telemetry has one server: there is nothing to fail over to',
    ]);
  });

  it('name a server without a monitor on its host, and what it cannot do', () => {
    expect(warningsFor('own-host')).to.have.length(1);
    expect(warningsFor('own-host')[0]).to.include('10.0.0.9:6379 cannot become master or follow a new master without');
    expect(warningsFor('anywhere').join()).to.include('group telemetry: 10.0.0.9:6379 cannot become master without');
  });

  it('name the servers that share an address', () => {
    const warnings = warningsFor('anywhere', ['10.0.0.5:6379', '10.0.0.5:6380']);
    expect(warnings.filter((each) => each.includes('give each server its own host'))).to.have.length(2);
  });

  it('do not name a server if each has its monitor, or if the group is only watched', () => {
    expect(warningsFor('own-host', ['10.0.0.5:6379'])).to.deep.equal([]);
    expect(loadText(`${TEXT}    watch_only: true\n`).warnings.join()).not.to.include('cannot become master');
  });
});
