import { expect } from 'chai';
import { monitorId } from '../../../../sentinel/index.js';
import { sharedPartOf } from '../../../../src/config/file/document.js';
import { documentProblems, effectiveConfig } from '../../../../src/config/cluster/effective.js';
import { ADDRESSES, HOSTS, sampleHostFile, TELEMETRY } from '../../../kit/monitor/sample-host-file.js';

const sharing = (...groups: readonly object[]) => ({ document: sharedPartOf({ groups }), hosts: HOSTS });

describe('the effective configuration', () => {
  it("takes shared settings from the cluster, and credentials from the host's entry of the same name", () => {
    const cache = { name: 'cache', servers: ['10.0.0.5:6380'] };
    const file = sampleHostFile([cache, { ...TELEMETRY, down_after: '9s', auth: { password_file: '/telemetry' } }]);
    const { groups } = effectiveConfig(file, sharing({ ...TELEMETRY, down_after: '3s' }, cache)).config;
    expect(groups.map(({ downAfterMs, auth }) => [downAfterMs, auth?.password])).to.deep.equal([
      [3000, '/telemetry'],
      [5000, undefined],
    ]);
  });

  it('takes no command and no path from the cluster', () => {
    const powerFence = { command: ['/bin/evil', '{host}'], check: ['/bin/evil'] };
    const group = { ...TELEMETRY, power_fence: powerFence, auth: { password_file: '/etc/shadow' } };
    const { entries } = effectiveConfig(sampleHostFile(), {
      ...sharing(),
      document: { ...sharing().document, groups: [group] },
    });
    expect(entries.get('telemetry')).to.have.all.keys('name', 'servers');
  });

  it('runs the other groups if one has an invalid value, or lacks a key of the host', () => {
    const broken = { name: 'cache', servers: ['10.0.0.5:6380'], down_after: 'soon' };
    const orders = { name: 'orders', engine: 'postgres', servers: ADDRESSES };
    const { config, unusable } = effectiveConfig(sampleHostFile(), sharing(broken, TELEMETRY, orders));
    expect(config.groups.map(({ name }) => name)).to.deep.equal(['telemetry']);
    expect([...unusable.keys()]).to.have.members(['cache', 'orders']);
  });

  describe('of a group whose entry has a password', () => {
    const broker = { name: 'broker', engine: 'rabbitmq', servers: ['10.0.0.20'] };
    const auth = { user: 'quorate', password: 'secret' };
    const file = sampleHostFile([
      { ...TELEMETRY, auth },
      { ...broker, auth },
    ]);
    const withServer = (group: typeof TELEMETRY, server: string) =>
      sharing({ ...group, servers: [...group.servers, server] });

    for (const group of [broker, TELEMETRY]) {
      it(`does not run ${group.name} with a server on a foreign host`, () => {
        const shared = withServer(group, '10.0.0.66');
        expect(effectiveConfig(file, shared).config.groups).to.deep.equal([]);
        expect(documentProblems(file, shared).join()).to.match(/password is not sent to 10\.0\.0\.66:\d+, which/);
      });
    }

    it('runs it with servers on present and former hosts, and with the members of its group state', () => {
      for (const shared of [
        withServer(broker, '10.0.0.7'),
        { ...withServer(TELEMETRY, '10.0.0.8'), formerHosts: [monitorId('10.0.0.8:26379')] },
        { ...withServer(TELEMETRY, '10.0.0.66'), formed: ['telemetry'] },
      ])
        expect(effectiveConfig(file, shared).config.groups).to.have.length(1);
    });
  });

  it('keeps running a group whose quorum exceeds the remaining hosts', () => {
    const { unusable } = effectiveConfig(sampleHostFile(), sharing({ ...TELEMETRY, quorum: 4 }));
    expect([...unusable]).to.deep.equal([]);
  });

  for (const key of ['lease', 'down_after']) {
    it(`refuses a ${key} with which the watchdog device could reset a healthy host`, () => {
      const file = sampleHostFile([TELEMETRY], { watchdog_device: '/dev/watchdog' });
      const { unusable } = effectiveConfig(file, sharing({ ...TELEMETRY, [key]: '1s' }));
      expect(unusable.get('telemetry')).to.include('is too short for monitor.watchdog_device');
    });
  }

  it('reports an interface name that keepalived.conf cannot hold', () => {
    const file = sampleHostFile([{ ...TELEMETRY, keepalived: { virtual_router_id: 51 } }]);
    const addresses = [{ address: '10.0.0.100/32', interface: 'eth0}' }];
    const shared = sharing({ ...TELEMETRY, address_mode: 'keepalived', virtual_addresses: addresses });
    expect(documentProblems(file, shared).join()).to.include('whose name keepalived cannot read');
  });
});
