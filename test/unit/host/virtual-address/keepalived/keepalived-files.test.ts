import { expect } from 'chai';
import { findBlocks, getField, parse } from 'keepalived-conf';
import { keepalivedFiles } from '../../../../../src/host/virtual-address/keepalived/keepalived-files.js';
import { sampleHostFile } from '../../../../kit/monitor/sample-host-file.js';

function filesOf(servers: readonly string[], address: string) {
  const moved = { address_mode: 'keepalived', keepalived: { virtual_router_id: 51 } };
  const group = { name: 'telemetry', servers, virtual_addresses: [{ address, interface: 'eth0' }], ...moved };
  return keepalivedFiles(sampleHostFile([group], { address: servers[0], peers: [] }).config);
}

describe('the keepalived.conf of each host', () => {
  for (const [servers, address] of [
    [['10.0.0.5', '10.0.0.6', '10.0.0.7'], '10.0.0.100/32'],
    [['fd00::5', 'fd00::6', 'fd00::7'], 'fd00::100/128'],
  ] as const) {
    it(`has the other hosts as peers, for servers such as ${servers[0]}`, () => {
      const files = filesOf(servers, address);
      expect(files.map(({ host }) => host)).to.deep.equal(servers);
      for (const { host, text } of files) {
        const [instance] = findBlocks(parse({ text, file: 'k.conf', configId: 'x' }), 'vrrp_instance');
        if (instance === undefined) throw new Error('there is no instance');
        expect(getField(instance, 'vrrp_instance', 'unicast_src_ip')).to.equal(host);
        const peers = servers.filter((each) => each !== host);
        expect(text.split('\n').map((line) => line.trim())).to.include.members([...peers, address]);
      }
    });
  }
});
