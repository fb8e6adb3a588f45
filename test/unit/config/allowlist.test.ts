import { expect } from 'chai';
import { allowlistOf } from '../../../src/config/allowlist.js';
import { loadText } from './load-text.js';

const GROUPS = `
  - name: a
    engine: redis
    servers: [10.0.0.5, 10.0.0.6]
    virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }, { address: 'fd00::100', interface: eth1 }]
  - name: b
    engine: redis
    servers: ['[fd00::5]:6380', 10.0.0.7]
  - name: c
    engine: redis
    servers: [10.0.0.5:6381]
    virtual_addresses: [{ address: 10.0.0.101/32, interface: eth0 }]
    address_mode: hooks
    address_hooks: { claim: [/a], release: [/b], verify: [/c], assign: false }
  - name: routed
    engine: service
    servers: [10.0.0.44:80]
    virtual_addresses: [{ address: 192.0.2.1/32, interface: eth0 }]
    address_mode: hooks
    address_hooks: { claim: [/a], release: [/b], verify: [/c] }
`;

describe('the servers and addresses that privileged helpers may act on', () => {
  const entry = { netmask: '', mac: '', internal: false, cidr: null, scopeid: 0 };
  const interfaces = { eth1: [{ ...entry, family: 'IPv6' as const, address: 'fd00::5' }] };
  const allowedOn = (own: string) =>
    allowlistOf(loadText(`monitor: { address: ${own} }\ngroups:${GROUPS}`), interfaces);

  it('include an address that hooks only route', () => {
    expect(allowedOn('10.0.0.44')).to.include('address eth0 192.0.2.1/32\n');
  });

  it('are those of the configuration on this host', () => {
    expect(allowedOn('10.0.0.5')).to.equal(`server 10.0.0.5:6379
address eth0 10.0.0.100/32
address eth1 fd00::100/128
server [fd00::5]:6380
server 10.0.0.5:6381
`);
  });

  it('are none on the host of an arbiter', () => {
    expect(allowlistOf(loadText(`monitor: { address: 10.0.0.9 }\ngroups:${GROUPS}`), {})).to.equal('');
  });
});
