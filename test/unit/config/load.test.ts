import { expect } from 'chai';
import fc from 'fast-check';
import { loadText, problemsIn } from './load-text.js';

const MINIMAL = `monitor:
  address: 10.0.0.5
groups:
  - name: telemetry
    engine: redis
    servers: [10.0.0.5, 10.0.0.6:6380]
`;

const readReferencedFile = (path: string) => {
  throw new Error(`ENOENT ${path}`);
};
const load = (text: string) => loadText(text, { readReferencedFile });

const problemsOf = (text: string): string[] => problemsIn(() => load(text)).split('\n');

describe('loadConfig', () => {
  it('fills in every default', () => {
    expect(load(MINIMAL.replace('    engine: redis\n', ''))).to.deep.equal({
      name: 'ts01',
      address: '10.0.0.5',
      monitor: '10.0.0.5:26379',
      respPort: 26379,
      httpPort: 8379,
      listen: null,
      httpNames: [],
      stateFile: '/var/lib/quorate/state.json',
      lockFile: '/var/lib/quorate/lock',
      eventFile: '/var/lib/quorate/events.jsonl',
      notifications: [],
      keepalived: null,
      lostAndFound: {
        directory: '/var/lib/quorate/lost-and-found',
        retentionMs: 30 * 86_400_000,
        maxBytes: 10_000_000_000,
      },
      peers: [],
      secrets: [],
      tls: null,
      password: null,
      logLevel: 'info',
      groups: [
        {
          name: 'telemetry',
          engine: 'redis',
          engineKeys: { replica_timeout: 10_000, renamed_commands: [], scratch_server: [] },
          servers: ['10.0.0.5:6379', '10.0.0.6:6380'],
          actsFrom: 'anywhere',
          resyncsByItself: true,
          voters: ['10.0.0.5:26379'],
          quorum: null,
          downAfterMs: 5000,
          rebootAfterMs: 50_000,
          maxLagBytes: 1_000_000,
          maxLagMs: 10_000,
          switchoverTimeoutMs: 2000,
          hasWatchdog: true,
          hasVirtualAddress: false,
          virtualAddresses: [],
          addressMode: 'quorate',
          virtualAddressConflict: 'refuse',
          addressHooks: null,
          keepalived: null,
          lease: { lengthMs: 5000, marginMs: 500 },
          minHealthyReplicas: null,
          actionTimeoutMs: 1000,
          parallelSyncs: 2,
          isWatched: false,
          auth: null,
          tls: null,
        },
      ],
      warnings: [
        '1 monitor votes: no monitor failure is tolerated; use at least three',
        'group telemetry: 10.0.0.6:6380 cannot become master without exactly one monitor on its host; run one there, and list it in monitor.peers',
      ],
    });
  });

  it('uses the local RESP port for peers without a port, and derives the quorum from their number', () => {
    const peers =
      'peers: [10.0.0.6, "10.0.0.7:26379", "[FD00:0::8]:1", fd00::9]\n  without_secret: anybody-may-command';
    const config = load(MINIMAL.replace('5\n', `5\n  resp_port: 5000\n  ${peers}\n`));
    expect(config.peers).to.deep.equal(['10.0.0.6:5000', '10.0.0.7:26379', '[fd00::8]:1', '[fd00::9]:5000']);
    expect(config.groups[0]).to.include({ quorum: null });
    expect(config.groups[0]?.voters).to.deep.equal(['10.0.0.5:5000', ...config.peers]);
  });

  it('derives min_healthy_replicas from the number of servers', () => {
    const servers = (count: number) => Array.from({ length: count }, (_, place) => `10.0.1.${place}`).join(', ');
    const groupOf = (count: number) => load(MINIMAL.replace(/servers: \[.*\]/, `servers: [${servers(count)}]`));
    expect(groupOf(5).groups[0]?.minHealthyReplicas).to.equal(null);
  });

  it('adds to the lease of a command group the time that its fence program may run beyond it', () => {
    const programs = ['check', 'promote', 'follow', 'fence', 'unfence'].map((name) => `${name}: [/bin/${name}]`);
    const leaseOf = (timeout: string) =>
      load(
        `${MINIMAL.replace('redis', 'command').replace('0.5,', '0.5:6380,')}    command: { ${programs.join(', ')}, timeout: ${timeout} }\n`,
      ).groups[0]?.lease;
    // The fence starts a fifth of the lease before its end, and a tenth is added for clock drift.
    expect(leaseOf('10s')).to.deep.equal({ lengthMs: 5000, marginMs: 500, stopMs: 10_000 });
    expect(leaseOf('900ms')).to.deep.equal({ lengthMs: 5000, marginMs: 500 });
  });

  const monitorWith = (line: string) => MINIMAL.replace('address: 10.0.0.5\n', `address: 10.0.0.5\n  ${line}\n`);
  const groupWith = (line: string) => `${MINIMAL}    ${line}\n`;
  const cases: readonly [string, string, string][] = [
    ['an empty file', '', '1:1  is empty; the keys monitor and groups are required'],
    ['a file with only a comment', '# x\n', '1:1  is empty; the keys monitor and groups are required'],
    ['a text', 'x', '1:1  is not a mapping (found "x"); write "key: value" lines below it'],
    ['a list', '- x', '1:1  is not a mapping (found a list); write "key: value" lines below it'],
    [
      'a repeated key',
      'monitor:\n  name: a\n  name: b\n',
      '3:3  this key appears twice in the same mapping; keep one of them',
    ],
    ['a second document', `${MINIMAL}---\na: 1\n`, '7:1  found a second YAML document; only one is allowed'],
    [
      'a renamed key',
      groupWith('handover_limit: 5s'),
      '7:5  groups[0]: unknown key "handover_limit"; use "switchover_timeout" instead',
    ],
    [
      'a removed key',
      groupWith('app: { protocol: role }'),
      '7:5  groups[0]: unknown key "app"; "app.protocol" was removed: delete "app", and start the program with ts run',
    ],
    [
      'the former name of an event',
      `${MINIMAL}notifications:\n  - name: chat\n    type: webhook\n    url: https://example.org/\n    events: [server-opened]\n`,
      '11:14  notifications[0].events[0]: is not an event (found "server-opened"); it was renamed to server-unfenced',
    ],
    [
      'a removed event',
      `${MINIMAL}notifications:\n  - name: chat\n    type: webhook\n    url: https://example.org/\n    events: [replica-found]\n`,
      '11:14  notifications[0].events[0]: is not an event (found "replica-found"); it was removed with discovery; use member-added',
    ],
    [
      'a receiver without a key that its type requires',
      `${MINIMAL}notifications:\n  - { name: ops, type: mail, url: "smtp://a", from: a@b.org, to: [] }\n`,
      '8:66  notifications[0].to: is missing (found a list); the type mail requires it',
    ],
    [
      'a key of another type of receiver',
      `${MINIMAL}notifications:\n  - { name: log, type: syslog, url: "udp://a", exchange: x }\n`,
      '8:58  notifications[0].exchange: does not apply to the type syslog (found "x"); remove it',
    ],
    [
      'a URL of another type of receiver',
      `${MINIMAL}notifications:\n  - { name: log, type: syslog, url: "http://a" }\n`,
      '8:37  notifications[0].url: does not match the type syslog (found "http://a"); a URL that begins with udp://',
    ],
    [
      'a misspelled key',
      groupWith('down_afer: 5s'),
      '7:5  groups[0]: unknown key "down_afer"; did you mean "down_after"?',
    ],
    [
      'an unknown key with no close match',
      `${MINIMAL}virtual_addresses: []\n`,
      '7:1  unknown key "virtual_addresses"; known keys: monitor, notifications, groups',
    ],
    [
      'a duration without a unit',
      groupWith('down_after: 5'),
      '7:17  groups[0].down_after: a duration needs a unit (found 5); write 5ms or 5s',
    ],
    [
      'a duration below the minimum',
      groupWith('down_after: 99ms'),
      '7:17  groups[0].down_after: is out of range (found "99ms"); 100ms to 10m',
    ],
    [
      'a quorum above the number of voters',
      groupWith('quorum: 2'),
      '7:13  groups[0].quorum: is larger than the number of voters (found 2); 1 to 1: this monitor and its peers',
    ],
    [
      'a min_healthy_replicas above the number of replicas',
      groupWith('min_healthy_replicas: 2'),
      '7:27  groups[0].min_healthy_replicas: is larger than the number of replicas, so the master would refuse all writes (found 2); 0 to 1',
    ],
    [
      'a quorum of 0',
      groupWith('quorum: 0'),
      '7:13  groups[0].quorum: is not a number in range (found 0); a whole number from 1 to 1001',
    ],
    [
      'a reboot_after below down_after',
      groupWith('reboot_after: 1s'),
      '7:19  groups[0].reboot_after: is shorter than down_after (found "1s"); use at least down_after; the default is 10 times as long',
    ],
    [
      'a never_promote that names no server',
      groupWith('never_promote: [10.0.0.9]'),
      '7:21  groups[0].never_promote[0]: is not in servers (found "10.0.0.9"); one of: 10.0.0.5:6379, 10.0.0.6:6380',
    ],
    [
      'a never_promote with all servers',
      groupWith('never_promote: [10.0.0.5, 10.0.0.6:6380]'),
      '7:20  groups[0].never_promote: lists all servers, so none could be the master (found a list); remove at least one',
    ],
    [
      'an unknown failback',
      groupWith('failback: auto'),
      '7:15  groups[0].failback: is not known (found "auto"); one of: manual',
    ],
    [
      'a repeated server',
      MINIMAL.replace('6:6380', '5:6379'),
      '6:25  groups[0].servers[1]: is already listed, at groups[0].servers[0] (found "10.0.0.5:6379"); list each server once, in one group',
    ],
    [
      'a server with the address of a monitor',
      MINIMAL.replace('6:6380', '5:26379'),
      '6:25  groups[0].servers[1]: is the address of a monitor (found "10.0.0.5:26379"); use the port that the server listens on',
    ],
    [
      'a peer that is listed twice',
      monitorWith('without_secret: anybody-may-command\n  peers: [10.0.0.6, 10.0.0.6]'),
      '4:21  monitor.peers[1]: is already listed, at monitor.peers[0] (found "10.0.0.6"); list each monitor once',
    ],
    [
      'a peer on another host without a secret, with the command that creates one',
      monitorWith('peers: [127.0.0.6, 10.0.0.6]'),
      '2:3  monitor.secret_file: is required when peers are on other hosts; run (umask 027; head -c 32 /dev/urandom | base64 > /etc/quorate/secret; chgrp quorate /etc/quorate/secret) on one host, copy that file to the others, and set secret_file on every host',
    ],
    [
      'a host name among IP addresses',
      MINIMAL.replace('10.0.0.6:6380', 'ts02:6379'),
      '6:25  groups[0].servers[1]: is a host name, but the monitors are listed by IP address (found "ts02:6379"); write each host in the same way everywhere: 10.0.0.5',
    ],
    [
      'a port for Patroni that is in use',
      monitorWith('patroni_ports: [{ group: a, port: 8379 }]'),
      '3:37  monitor.patroni_ports[0].port: is the same as http_port (found 8379); use different ports',
    ],
    [
      'equal ports',
      monitorWith('http_port: 26379'),
      '3:14  monitor.http_port: is the same as resp_port (found 26379); use different ports',
    ],
    [
      'a port above 65535',
      monitorWith('resp_port: 65536'),
      '3:14  monitor.resp_port: is not a port (found 65536); a whole number from 1 to 65535',
    ],
    ['a key without a value', monitorWith('data_dir:'), '3:3  monitor.data_dir: has no value; add a path'],
    [
      'a number as a password',
      monitorWith('password: 12345'),
      '3:13  monitor.password: is a number, not a password (its value is not shown); put it in quotes',
    ],
    [
      'a missing address',
      'monitor: {}\n' + MINIMAL.slice(MINIMAL.indexOf('groups')),
      '1:10  monitor.address: is missing; add a host name, or an IPv4 or IPv6 address',
    ],
    [
      'an invalid group name',
      MINIMAL.replace('telemetry', 'tele metry'),
      '4:11  groups[0].name: is not a name (found "tele metry"); at most 128 letters, digits and the characters . _ -, the first a letter or digit',
    ],
    [
      'a user without a password',
      groupWith('auth: {user: x}'),
      '7:18  groups[0].auth.user: has no password (found "x"); add password or password_file',
    ],
    [
      'a file that cannot be read',
      monitorWith('secret_file: no'),
      '3:16  monitor.secret_file: cannot be read: ENOENT no (found "no"); check the path and permissions',
    ],
  ];
  for (const [title, text, expected] of cases) {
    it(`refuses ${title}`, () => {
      expect(problemsOf(text)).to.deep.equal([`q.yaml:${expected}`]);
    });
  }

  for (const line of [
    'peers: [127.0.0.6, "[::1]:26380"]',
    'peers: []',
    'without_secret: anybody-may-command\n  peers: [10.0.0.6]',
    'secret_file: secret\n  peers: [10.0.0.6]',
  ]) {
    it(`does not ask for a secret with ${line.replace('\n ', ',')}`, () => {
      expect(problemsIn(() => loadText(monitorWith(line)))).to.equal('');
    });
  }

  it('reports every problem, in the order of the file', () => {
    const text = `monitor:
  adress: 10.0.0.5
groups:
  - name: a
    engine: informix
    servers: [10.0.0.5, 10.0.0.5]
  - name: a
    engine: redis
    servers: [10.0.0.5]
zzz: 1
`;
    expect(problemsOf(text).map((line) => line.split('  ')[0])).to.deep.equal([
      'q.yaml:2:3',
      'q.yaml:2:3',
      'q.yaml:5:13',
      'q.yaml:6:25',
      'q.yaml:7:11',
      'q.yaml:9:15',
      'q.yaml:10:1',
    ]);
  });

  it('reports the location of a YAML error', () => {
    for (const text of ['monitor: [1\n', 'a: b: c\n', '\tx: 1\n', 'a: "x\n', '"']) {
      expect(problemsOf(text)[0], text).to.match(/^q\.yaml:\d+:\d+ {2}\S/);
    }
  });

  it('never shows the value of a password', () => {
    const text = groupWith('auth: {password: [s3cret-value], password_file: x}') + '    password: s3cret-value\n';
    expect(problemsOf(text).join('\n')).to.not.contain('s3cret-value');
  });

  it('never throws an unexpected error, whatever the text', () => {
    const special = ['{', '[', '&a ', '*a', '!!x ', '<<', '\t', '__proto__', '0x'];
    const parts = fc.array(fc.constantFrom(...MINIMAL.split(/(\W)/), ...special), { maxLength: 40 });
    const isHandled = fc.property(parts, (each) => void problemsOf(each.join('')));
    fc.assert(isHandled, { numRuns: 300 });
  });
});
