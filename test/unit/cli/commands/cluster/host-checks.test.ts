import { expect } from 'chai';
import type { CheckDocument } from '../../../../../src/api/check.js';
import { firewallNeeds, firewallScript } from '../../../../../src/cli/commands/cluster/firewall.js';
import { latencyResults } from '../../../../../src/cli/commands/cluster/latency-check.js';
import { machineResults } from '../../../../../src/cli/commands/cluster/machine-check.js';
import { sampleCheck } from '../../../../kit/monitor/sample-diagnosis.js';

const HOSTS = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];

/** The changes apply to the first two hosts. */
function checks(changes: Partial<CheckDocument>, hosts = HOSTS) {
  return hosts.map((host, index) => {
    const document = { ...sampleCheck(host, hosts), ...(index < 2 ? changes : {}) };
    return { host, document, sentAtMs: 0, receivedAtMs: 0 };
  });
}

describe('the latency check', () => {
  const slowLinks = sampleCheck('10.0.0.5').links.map((link) => ({ ...link, round_trip_ms: 350 }));
  for (const [title, changes, expected] of [
    ['passes up to a tenth of the times', { fsync_ms: 500 }, /^pass/],
    ['warns of a slow disk', { fsync_ms: 620 }, /^warn an fsync takes 620 ms.* down_after 7s --group telemetry$/],
    ['ignores the disk in a watched group', { fsync_ms: 620, settings: { down_after: 5, watch_only: true } }, /^pass/],
    ['warns of a disk that fails', { fsync_ms: null }, /^warn .* failed or timed out/],
    ['uses the shorter time', { links: slowLinks, settings: { down_after: 5, lease: 3 } }, /^warn a round .* lease 4s/],
  ] as const) {
    it(title, () => {
      const [first] = latencyResults(checks(changes));
      expect(`${first?.result} ${first?.text}; ${first?.hint}`).to.match(expected);
    });
  }
});

describe('the check for members on one machine', () => {
  const textsOf = (...given: Parameters<typeof checks>) => [
    ...new Set(machineResults(checks(...given)).map(({ text }) => text)),
  ];

  it('names the hosts that share a kernel, and the servers that share a host', () => {
    expect(textsOf({ machine: 'one' })).to.deep.equal(['10.0.0.5 and 10.0.0.6 run on the same machine']);
    const servers = ['10.0.0.5:6379', '10.0.0.5:6380'].map((server) => ({ server, problem: null, hint: null }));
    expect(textsOf({ servers })).to.deep.equal(['10.0.0.5:6379 and 10.0.0.5:6380 of telemetry run on the same host']);
  });

  it('accepts separate machines, unknown ones, and loopback addresses', () => {
    const loopback = textsOf({ machine: 'one' }, ['127.0.0.5', '127.0.0.6']);
    expect([...textsOf({}), ...textsOf({ machine: null }), ...loopback]).to.deep.equal([]);
  });
});

describe('the firewall rules', () => {
  it('cover the hosts that did not respond', () => {
    const needs = firewallNeeds([sampleCheck('10.0.0.5')], [8379]);
    expect(needs).to.deep.equal({ hosts: HOSTS, tcp_ports: [6379, 8379, 26_379], has_vrrp: false });
  });

  for (const [name, rule] of [
    ['nftables', "nft 'insert rule inet filter input ip6 saddr { fd00::6 } meta l4proto 112 accept'"],
    ['ufw', 'ufw allow from 10.0.0.5 to any port 6379 proto tcp'],
    [
      'firewalld',
      "firewall-cmd --permanent --add-rich-rule='rule family=ipv6 source address=fd00::6 port port=6379 protocol=tcp accept'",
    ],
  ] as const) {
    it(`are commands for ${name}`, async () => {
      const script = await firewallScript(name)({ hosts: ['10.0.0.5', 'fd00::6'], tcp_ports: [6379], has_vrrp: true });
      expect(script.split('\n')).to.include(rule);
    });
  }

  it('are refused for another firewall', () => {
    expect(() => firewallScript('constructor')).to.throw('unknown firewall');
  });
});
