import { expect } from 'chai';
import { nearest } from 'keepalived-conf/nearest';
import { endpoint, hostAddress } from '../../../../src/platform/values/address.js';
import { url } from '../../../../src/platform/values/word.js';
import { duration, lag, size, wholeSeconds } from '../../../../src/platform/values/quantity.js';

const outcomeOf = <T>(reading: { value: T } | { problem: string }) =>
  'value' in reading ? reading.value : reading.problem;

describe('configuration value parsing', () => {
  const durations: readonly [unknown, number | string][] = [
    ['500ms', 500],
    ['5s', 5000],
    ['1.5s', 1500],
    ['10m', 600_000],
    ['1h', 3_600_000],
    ['5', 'a duration needs a unit'],
    [5, 'a duration needs a unit'],
    ['5 s', 'is not a duration'],
    ['-5s', 'is not a duration'],
    ['1.5ms', 'is not a duration'],
    ['5S', 'is not a duration'],
    [['5s'], 'is not a duration'],
    ['2h', 'is out of range'],
    ['0s', 'is out of range'],
    ['99999999999999h', 'is not a duration'],
  ];
  for (const [text, expected] of durations) {
    it(`reads the duration ${JSON.stringify(text)}: ${expected}`, () => {
      expect(outcomeOf(duration('100ms', '1h').read(text))).to.equal(expected);
    });
  }

  for (const [text, expected] of [
    ['2s', 2000],
    ['2000ms', 2000],
    ['1500ms', 'has fractional seconds'],
    ['2.5s', 'has fractional seconds'],
    ['11m', 'is out of range'],
  ] as const) {
    it(`reads ${text} in whole seconds: ${expected}`, () => {
      expect(outcomeOf(wholeSeconds('1s', '10m').read(text))).to.equal(expected);
    });
  }

  const sizes: readonly [unknown, number | string][] = [
    ['0B', 0],
    ['100B', 100],
    ['512KB', 512_000],
    ['1MB', 1_000_000],
    ['1MiB', 1_048_576],
    ['1.5KB', 1500],
    ['1mb', 'is not a size'],
    [1000, 'a size needs a unit'],
    ['2GB', 'is out of range'],
  ];
  for (const [text, expected] of sizes) {
    it(`reads the size ${JSON.stringify(text)}: ${expected}`, () => {
      expect(outcomeOf(size('0B', '1GB').read(text))).to.equal(expected);
    });
  }

  const lags: readonly [unknown, object | string][] = [
    ['10s', { ms: 10_000 }],
    ['1m', { ms: 60_000 }],
    ['1MB', { bytes: 1_000_000 }],
    ['0B', { bytes: 0 }],
    ['2h', 'is out of range'],
    ['1mb', 'is not a size'],
  ];
  for (const [text, expected] of lags) {
    it(`reads the lag ${JSON.stringify(text)}: ${JSON.stringify(expected)}`, () => {
      expect(outcomeOf(lag('1h', '1GB').read(text))).to.deep.equal(expected);
    });
  }

  const endpoints: readonly [unknown, string][] = [
    ['10.0.0.5', '10.0.0.5 null'],
    ['10.0.0.5:6379', '10.0.0.5 6379'],
    ['fd00::5', 'fd00::5 null'],
    ['[FD00:0:0::5]:6379', 'fd00::5 6379'],
    ['[fd00::5]', 'fd00::5 null'],
    ['10.0.0.5:', 'is not a port'],
    ['10.0.0.5:0', 'is not a port'],
    ['10.0.0.5:65536', 'is not a port'],
    ['10.0.0.5:6379x', 'is not a port'],
    ['10.0.0', 'is not an address'],
    ['10.0.0.256', 'is not an address'],
    ['010.0.0.1', 'is not an address'],
    ['[fd00::zz]:1', 'is not an address'],
    ['', 'is not an address'],
    [6379, 'is not an address'],
    ['0.0.0.0:6379', 'is the wildcard address, which other hosts cannot connect to'],
    ['::', 'is the wildcard address, which other hosts cannot connect to'],
    ['fe80::1%eth0', 'has a zone ID, which is meaningless on other hosts'],
    ['ts01', 'ts01 null'],
    ['TS01.example.org.:6379', 'ts01.example.org 6379'],
    ['ts01 ts02', 'is not a host name'],
  ];
  for (const [text, expected] of endpoints) {
    it(`reads the address ${JSON.stringify(text)}: ${expected}`, () => {
      const reading = endpoint.read(text);
      expect('value' in reading ? `${reading.value.host} ${reading.value.port}` : reading.problem).to.equal(expected);
    });
  }

  for (const [text, problem] of [
    ['smtp://ops@10.0.0.25:587', null],
    ['https://example.org/hook?token=x', null],
    ['smtp://ops:secret@10.0.0.25', 'has a password'],
    ['https://token@example.org/hook', 'has a password'],
    ['ftp://example.org', 'is not a supported URL'],
    ['smtp:10.0.0.25', 'is not a supported URL'],
    ['10.0.0.25', 'is not a supported URL'],
  ] as const) {
    it(`finds that ${text} ${problem ?? 'is a URL'}`, () => {
      const reading = url('smtp', 'https').read(text);
      expect('value' in reading ? null : reading.problem).to.equal(problem);
    });
  }

  it('refuses a port if only an address is allowed', () => {
    expect(hostAddress.read('10.0.0.5:1')).to.deep.equal({
      problem: 'must not have a port, which is set by a separate key',
      hint: 'write 10.0.0.5',
    });
  });

  it('suggests the closest match for a typo', () => {
    const words = ['down_after', 'reboot_after', 'max_lag', 'tls'];
    expect(nearest('down_afer', words)).to.equal('down_after');
    expect(nearest('downafter', words)).to.equal('down_after');
    expect(nearest('maxlag', words)).to.equal('max_lag');
    expect(nearest('virtual_addresses', words)).to.equal(null);
    expect(nearest('x'.repeat(10_000), words)).to.equal(null);
  });
});
