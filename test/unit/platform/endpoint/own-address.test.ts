import { expect } from 'chai';
import { isOwnAddress, ownInterfaces, type Interfaces } from '../../../../src/platform/endpoint/own-address.js';

describe('an address', () => {
  const entry = { netmask: '', mac: '', internal: false, cidr: null };
  const interfaces: Interfaces = {
    eth0: [
      { ...entry, family: 'IPv4', address: '10.0.0.5' },
      { ...entry, family: 'IPv6', address: 'fd00::5', scopeid: 0 },
    ],
    down: undefined,
  };

  const cases: readonly [string, boolean][] = [
    ['10.0.0.5', true],
    ['10.0.0.6', false],
    ['fd00:0::5', true],
    ['fd00::6', false],
    ['127.0.0.1', true],
    ['127.9.9.9', true],
    ['::1', false],
    ['localhost', false],
    ['', false],
  ];
  for (const [host, isOwn] of cases) {
    it(`"${host}" is ${isOwn ? '' : 'not '}local`, () => {
      expect(isOwnAddress(host, interfaces)).to.equal(isOwn);
    });
  }

  it('is local only within 127.0.0.0/8 if the interfaces are unknown', () => {
    const unreadable = ownInterfaces(() => {
      throw new Error('uv_interface_addresses returned Unknown system error 97');
    });
    expect(unreadable).to.equal(null);
    expect(isOwnAddress('127.0.0.1', unreadable)).to.equal(true);
    expect(isOwnAddress('10.0.0.5', unreadable)).to.equal(false);
  });
});
