import { expect } from 'chai';
import { loadText, problemsIn } from '../load-text.js';

interface Given {
  readonly name?: string;
  readonly servers?: string;
  readonly addresses?: string;
  readonly keepalived?: string | null;
  readonly monitor?: string;
  readonly more?: string;
}

const ONE = '{ address: 10.0.0.100/32, interface: eth0 }';

function textOf(given: Given): string {
  const { name = 'telemetry', servers = '10.0.0.5, 10.0.0.6', addresses = ONE, keepalived = '', monitor = '' } = given;
  const own = keepalived === null ? '' : `    keepalived: { virtual_router_id: 51${keepalived} }\n`;
  return `monitor: { address: 10.0.0.5${monitor} }
groups:
  - name: ${name}
    engine: redis
    servers: [${servers}]
    virtual_addresses: [${addresses}]
    address_mode: keepalived
${own}${given.more ?? ''}`;
}

const load = (given: Given = {}) => loadText(textOf(given));

describe('keepalived in the configuration', () => {
  it('needs a router ID, and has a default for every other key', () => {
    const { keepalived, groups } = load();
    expect(keepalived).to.deep.equal({
      configFile: '/etc/keepalived/keepalived.conf',
      pidFile: '/run/keepalived.pid',
      notify: null,
      mail: null,
    });
    expect(groups[0]?.keepalived).to.deep.equal({
      virtualRouterId: 51,
      trackFile: '/run/quorate/telemetry.hold',
      advertMs: 1000,
      password: null,
    });
  });

  it('accepts every key', () => {
    const mail = 'mail: { to: [a@b.c, d@e.f], from: ha@b.c, server: 10.0.0.25, timeout: 2s }';
    const file = `config_file: /k.conf, pid_file: /k.pid, notify_command: /n, notify_user: ops, ${mail}`;
    const { keepalived, groups } = load({
      monitor: `, keepalived: { ${file} }`,
      keepalived: ', track_file: /x/t.hold, advert_interval: 2s, password: "a b"',
    });
    expect(keepalived).to.deep.equal({
      configFile: '/k.conf',
      pidFile: '/k.pid',
      notify: { command: '/n', user: 'ops' },
      mail: { to: ['a@b.c', 'd@e.f'], from: 'ha@b.c', server: '10.0.0.25', port: 25, timeoutSeconds: 2 },
    });
    expect(groups[0]?.keepalived).to.deep.equal({
      virtualRouterId: 51,
      trackFile: '/x/t.hold',
      advertMs: 2000,
      password: 'a b',
    });
  });

  const second = (routerId: number, trackFile: string) => `  - name: other
    engine: redis
    servers: [10.0.0.5:7000, 10.0.0.6:7000]
    virtual_addresses: [{ address: 10.0.0.101/32, interface: eth0 }]
    address_mode: keepalived
    keepalived: { virtual_router_id: ${routerId}, track_file: ${trackFile} }
`;

  const REFUSED: readonly (readonly [what: string, given: Given, says: string])[] = [
    ['no settings for keepalived', { keepalived: null }, 'groups[0].address_mode: requires keepalived settings'],
    ['a router ID above 255', { more: second(256, '/o') }, 'virtual_router_id: is not a number in range'],
    ['a name that is too long', { name: 'x'.repeat(65) }, 'groups[0].name: is too long for keepalived'],
    ['servers on one host', { servers: '10.0.0.5:1, 10.0.0.5:2' }, 'groups[0].servers: are all on one host'],
    [
      'servers with IPv4 and IPv6 addresses',
      { servers: '10.0.0.5, "fd00::6"' },
      'servers: mixes IPv4 and IPv6 addresses',
    ],
    [
      'two interfaces',
      { addresses: `${ONE}, { address: 10.0.0.101, interface: eth1 }` },
      'groups[0].virtual_addresses: are on several interfaces',
    ],
    [
      'no address of the IP version of the servers',
      { addresses: '{ address: "fd00::1", interface: eth0 }' },
      'groups[0].virtual_addresses: have no address of the same family (IPv4 or IPv6) as the servers',
    ],
    ['a password that is too long', { keepalived: ', password: "123456789"' }, 'not a valid VRRP password'],
    ['a password with a quote', { keepalived: ", password: 'a\"b'" }, 'not a valid VRRP password'],
    [
      'a password and a fractional interval',
      { keepalived: ', password: x, advert_interval: 500ms' },
      'needs an advert_interval in whole seconds (its value is not shown)',
    ],
    [
      'a password and IPv6',
      {
        servers: '"fd00::5", "fd00::6"',
        addresses: '{ address: "fd00::1", interface: eth0 }',
        keepalived: ', password: x',
      },
      'cannot be used with IPv6',
    ],
    [
      'an interval that is not a multiple of the resolution',
      { keepalived: ', advert_interval: 15ms' },
      'is not an interval that keepalived',
    ],
    ['a relative path', { keepalived: ', track_file: t.hold' }, 'is not a path that keepalived can read'],
    ['a path that contains a space', { keepalived: ', track_file: "/a b"' }, 'is not a path that keepalived can read'],
    [
      'a mail without a recipient',
      { monitor: ', keepalived: { mail: { to: [ops], from: a@b, server: 10.0.0.1 } }' },
      'is not a mail address',
    ],
    [
      'a fractional mail timeout',
      { monitor: ', keepalived: { mail: { to: [a@b], from: a@b, server: 10.0.0.1, timeout: 1500ms } }' },
      'mail.timeout: has fractional seconds (found "1500ms"); whole seconds, as in 1s or 2s',
    ],
    [
      'the same router ID twice',
      { more: second(51, '/o') },
      'groups[1].keepalived.virtual_router_id: is already used, at groups[0].keepalived.virtual_router_id',
    ],
    [
      'the same track file twice',
      { keepalived: ', track_file: /o', more: second(52, '/o') },
      'groups[1].keepalived.track_file: is already used, at groups[0].keepalived.track_file',
    ],
  ];
  for (const [what, given, says] of REFUSED) {
    it(`is refused with ${what}`, () => {
      expect(problemsIn(() => load(given))).to.include(says);
    });
  }

  it('can be used by several groups, each with its own router ID and track file', () => {
    const { groups } = load({ more: second(52, '/o') });
    expect(groups.map(({ keepalived }) => keepalived?.virtualRouterId)).to.deep.equal([51, 52]);
  });

  it('causes a warning when keepalived does not move the addresses, and then its file is not checked', () => {
    const text = textOf({}).replace('address_mode: keepalived', 'address_mode: quorate');
    const { keepalived, warnings } = loadText(text);
    expect(keepalived).to.equal(null);
    expect(warnings.join()).to.include('group telemetry: keepalived does nothing without');
    expect(load().warnings.join()).not.to.include('keepalived');
  });
});
