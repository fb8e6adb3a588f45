import { expect } from 'chai';
import { loadText, problemsIn } from '../load-text.js';

function load(lines: string, more = '') {
  const group = `  - name: telemetry\n    engine: redis\n    servers: [10.0.0.5, 10.0.0.6]\n${lines}`;
  return loadText(`monitor: { address: 10.0.0.5 }\ngroups:\n${group}${more}`);
}

const problemOf = (lines: string, more = '') => problemsIn(() => load(lines, more));

const oneOf = (address: string, iface = 'eth0') =>
  `    virtual_addresses: [{ address: "${address}", interface: "${iface}" }]\n`;

describe('virtual addresses in the configuration', () => {
  for (const [written, address, prefix] of [
    ['10.0.0.100/32', '10.0.0.100', 32],
    ['10.0.0.100', '10.0.0.100', 32],
    ['10.0.0.100/24', '10.0.0.100', 24],
    ['fd00::100', 'fd00::100', 128],
    ['FD00:0::100/64', 'fd00::100', 64],
    ['10.0.1.0/23', '10.0.1.0', 23],
    ['10.0.0.0/31', '10.0.0.0', 31],
    ['10.0.0.255', '10.0.0.255', 32],
    ['fd00::/127', 'fd00::', 127],
    ['fd00::ffff/112', 'fd00::ffff', 112],
    ['::ffff:1', '::ffff:1', 128],
  ] as const) {
    it(`may be written as ${written}`, () => {
      const [group] = load(oneOf(written)).groups;
      expect(group?.virtualAddresses).to.deep.equal([{ address, prefix, interfaceName: 'eth0' }]);
      expect(group).to.include({ hasVirtualAddress: true, addressMode: 'quorate', addressHooks: null });
    });
  }

  for (const [written, problem] of [
    ['10.0.0.100/33', 'has an invalid prefix length'],
    ['10.0.0.100/0', 'has an invalid prefix length'],
    ['10.0.0.100/', 'has an invalid prefix length'],
    ['10.0.0.100/24/24', 'has an invalid prefix length'],
    ['fd00::1/129', 'has an invalid prefix length'],
    ['10.0.0.300/32', 'is not an address'],
    ['ts01/32', 'is a host name where an IP address is required'],
    ['10.0.0.100:6379', 'must not have a port'],
    ['127.0.0.9/32', 'is a loopback address, which other hosts cannot reach'],
    ['::1', 'is a loopback address, which other hosts cannot reach'],
    ['224.0.0.18/32', 'is a multicast or reserved address'],
    ['ff02::12', 'is a multicast or reserved address'],
    ['fe80::1', 'is a link-local address'],
    ['0.0.0.0', 'is the wildcard address'],
    ['0.1.2.3', 'is in 0.0.0.0/8, which is reserved'],
    ['10.0.0.0/24', 'is the first address of its network'],
    ['10.0.0.255/24', 'is the broadcast address of its network'],
    ['10.0.0.7/30', 'is the broadcast address of its network'],
    ['10.255.255.255/8', 'is the broadcast address of its network'],
    ['fd00::/64', 'is the subnet-router anycast address of its network'],
    ['::ffff:10.0.0.100', 'is an IPv4-mapped IPv6 address'],
    ['::ffff:a00:64/128', 'for example 10.0.0.100/32'],
    ['10.0.0.6/32', 'is the address of a server or a monitor'],
    ['10.0.0.5/24', 'is the address of a server or a monitor'],
  ] as const) {
    it(`may not be written as ${written}`, () => {
      expect(problemOf(oneOf(written)))
        .to.include('groups[0].virtual_addresses[0].address')
        .and.include(problem);
    });
  }

  for (const name of ['', 'a/b', 'a b', '.', '..', 'sixteen-letters-', 'eth0:1']) {
    it(`may not use an interface named "${name}"`, () => {
      expect(problemOf(oneOf('10.0.0.100', name))).to.include('is not an interface name');
    });
  }

  it('are refused on the loopback interface, because no other host can reach it', () => {
    expect(problemOf(oneOf('10.0.0.100', 'lo'))).to.include(
      'is the loopback interface, which other hosts cannot reach',
    );
  });

  it('must be unique across all groups, regardless of prefix', () => {
    const more = `  - name: other\n    engine: redis\n    servers: [10.0.0.5:7000]\n${oneOf('10.0.0.100/24')}`;
    expect(problemOf(oneOf('10.0.0.100/32'), more)).to.include(
      'groups[1].virtual_addresses[0].address: is already listed, at groups[0].virtual_addresses[0].address',
    );
  });

  it('can be moved by hooks only if the hooks are configured', () => {
    expect(problemOf(`${oneOf('10.0.0.100')}    address_mode: hooks\n`)).to.include('has no commands');
    const hooks = '    address_hooks: { claim: [/c, x], release: [/r], verify: [/v] }\n';
    const config = load(`${oneOf('10.0.0.100')}    address_mode: hooks\n${hooks}`);
    expect(config.groups[0]?.addressHooks).to.deep.equal({
      claim: ['/c', 'x'],
      release: ['/r'],
      verify: ['/v'],
      assign: true,
    });
    expect(config.warnings.join()).not.to.include('address_hooks');
    expect(load(`${oneOf('10.0.0.100')}${hooks}`).warnings.join()).to.include('address_hooks are never run');
  });
});
