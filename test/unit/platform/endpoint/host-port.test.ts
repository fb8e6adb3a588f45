import { expect } from 'chai';
import {
  canonicalHost,
  joinAddress,
  readAddress,
  readPort,
  splitAddress,
  splitGiven,
  parseAddress,
  shownAddresses,
} from '../../../../src/platform/endpoint/host-port.js';
import fc from 'fast-check';
import { AppError } from '../../../../src/platform/errors.js';
import { compareAddresses } from '../../../../src/platform/endpoint/address-order.js';

describe('address', () => {
  const IDS: readonly [string, string, number][] = [
    ['10.0.0.5:6379', '10.0.0.5', 6379],
    ['[fe80::1]:26379', 'fe80::1', 26_379],
    ['[2001:db8::5]:1', '2001:db8::5', 1],
    ['ts01:65535', 'ts01', 65_535],
  ];
  for (const [id, host, port] of IDS) {
    it(`round-trips ${id}`, () => {
      expect(splitAddress(id)).to.deep.equal({ host, port });
      expect(readAddress(id)).to.deep.equal({ host, port });
      expect(joinAddress(host, port)).to.equal(id);
      expect(joinAddress(host, String(port))).to.equal(id);
    });
  }

  for (const text of ['', ':', ':6379', '10.0.0.5', 'a:', 'a:0', 'a:65536', 'a:6x', 'a:-1', 'a:1e3', 'a: 1', '[]:1']) {
    it(`rejects ${JSON.stringify(text)}`, () => {
      expect(readAddress(text)).to.equal(null);
    });
  }

  it('accepts only IDs that are written as they would be formatted', () => {
    const ids = fc.stringMatching(/^[-.[\w]{0,3}:{0,2}\]?:(?:0|6553)?\d{0,5}\n?$/);
    const isCanonical = (id: string): boolean => {
      const address = readAddress(id);
      return address === null || (joinAddress(address.host, address.port) === id && address.port <= 65_535);
    };
    fc.assert(fc.property(ids, isCanonical), { numRuns: 3000 });
  });

  const GIVEN: readonly [string, string, string | null][] = [
    ['10.0.0.5', '10.0.0.5', null],
    ['10.0.0.5:6379', '10.0.0.5', '6379'],
    ['ts02:', 'ts02', ''],
    ['fd00::5', 'fd00::5', null],
    ['[fd00::5]', 'fd00::5', null],
    ['[fd00::5]:6379', 'fd00::5', '6379'],
    ['[10.0.0.5]', '[10.0.0.5]', null],
    ['', '', null],
  ];
  for (const [text, host, port] of GIVEN) {
    it(`splits ${JSON.stringify(text)} without normalizing it`, () => {
      expect(splitGiven(text)).to.deep.equal({ host, port });
    });
  }

  for (const [digits, port] of [
    ['1', 1],
    ['65535', 65_535],
    ['0', null],
    ['65536', null],
    ['', null],
    ['6379x', null],
    ['000001', null],
  ] as const) {
    it(`reads the port ${JSON.stringify(digits)} as ${port}`, () => {
      expect(readPort(digits)).to.equal(port);
    });
  }

  for (const [host, canonical] of [
    ['10.0.0.5', '10.0.0.5'],
    ['FD00:0:0::5', 'fd00::5'],
    ['::ffff:10.0.0.5', '::ffff:a00:5'],
    ['fe80::1%eth0', null],
    ['10.0.0', null],
    ['ts02', null],
  ] as const) {
    it(`canonicalizes ${host} to ${canonical}`, () => {
      expect(canonicalHost(host)).to.equal(canonical);
    });
  }
});

describe('addresses', () => {
  for (const [text, host, port] of [
    ['10.0.0.5', '10.0.0.5', null],
    ['10.0.0.5:6379', '10.0.0.5', 6379],
    ['fd00::5', 'fd00::5', null],
    ['FD00::0:5', 'fd00::5', null],
    ['[fd00::5]', 'fd00::5', null],
    ['[fd00::5]:6379', 'fd00::5', 6379],
  ] as const) {
    it(`include ${text}`, () => {
      expect(parseAddress(text)).to.deep.equal({ host, port });
    });
  }

  for (const text of [
    '',
    '-ts02',
    'ts02..example.org',
    '0x7f',
    '10.0.0',
    '10.0.0.5:',
    '10.0.0.5:0',
    '10.0.0.5:65536',
    '[10.0.0.5]',
    '10.0.0.256',
  ]) {
    it(`exclude "${text}", with E_HOST_NAME`, () => {
      expect(() => parseAddress(text))
        .to.throw(AppError, `"${text}" is not a host name or an IP address`)
        .with.property('code', 'E_HOST_NAME');
    });
  }

  it('sort numerically, IPv4 before IPv6, then by port', () => {
    const ordered = [
      '9.0.0.1:1',
      '10.0.0.5:6379',
      '10.0.0.5:16379',
      '10.0.0.10:6379',
      '[::1]:1',
      '[fd00::5]:1',
      '[fd00::10]:1',
      'ts01:1',
    ];
    expect(ordered.toReversed().toSorted(compareAddresses)).to.deep.equal(ordered);
  });

  it('are totally ordered for arbitrary strings', () => {
    const address = fc.oneof(
      fc.string(),
      fc.ipV4(),
      fc.ipV6().map((host) => `[${host}]:1`),
      fc.ipV4().map((host) => `${host}:2`),
    );
    fc.assert(
      fc.property(address, address, address, (a, b, c) => {
        expect(Math.sign(compareAddresses(a, b))).to.equal(0 - Math.sign(compareAddresses(b, a)));
        if (compareAddresses(a, b) <= 0 && compareAddresses(b, c) <= 0) expect(compareAddresses(a, c)).to.be.at.most(0);
        if (compareAddresses(a, b) === 0) expect(a).to.equal(b);
      }),
    );
  });

  it('are shown without ports if all hosts differ', () => {
    expect(['10.0.0.5:6379', '[fd00::5]:6379'].map(shownAddresses(['10.0.0.5:6379', '[fd00::5]:6379']))).to.deep.equal([
      '10.0.0.5',
      'fd00::5',
    ]);
    const sameHost = ['127.0.0.1:6379', '127.0.0.1:6380'];
    expect(sameHost.map(shownAddresses(sameHost))).to.deep.equal(sameHost);
  });
});
