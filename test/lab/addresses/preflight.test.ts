import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../../tools/root.js';
import { namespaceName, removeLab } from '../../kit/lab/hosts/lifecycle.js';
import { createNetwork, type Network } from '../../kit/lab/hosts/network.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';

const TIMEOUT_MS = 20_000;

describe('ts check config, on a real host', () => {
  let network: Network;
  let dir: string;

  before(() => {
    network = createNetwork(3);
    dir = mkdtempSync(join(tmpdir(), 'quorate-preflight-'));
  });

  after(() => {
    if (dir !== undefined) rmSync(dir, { recursive: true });
    removeLab(process.pid);
  });

  const ip = (host: number, ...args: readonly string[]) => runTool('ip', ['-n', namespaceName(host), ...args]);
  const cardOf = (host: number) => /link\/ether (\S+)/.exec(ip(host, 'link', 'show', 'eth0'))?.[1] ?? 'none';

  /** Runs a function while a host has a change, and undoes the change. */
  async function given<T>(host: number, [add, remove]: readonly [string, string], run: () => T): Promise<T> {
    ip(host, ...add.split(' '));
    try {
      return run();
    } finally {
      ip(host, ...remove.split(' '));
    }
  }

  /** Runs `ts check config` on host 1, for a group of the hosts 1 and 2. */
  function check({ interfaceName = 'eth0', address = '10.77.0.100/32', prefix = [] as readonly string[] } = {}) {
    const file = join(dir, 'quorate.yaml');
    const text = `monitor: { address: 10.77.0.1, peers: [10.77.0.2], data_dir: ${dir}, without_secret: anybody-may-command }
groups:
  - name: telemetry
    engine: redis
    servers: [10.77.0.1, 10.77.0.2]
    virtual_addresses: [{ address: "${address}", interface: ${interfaceName} }]
`;
    writeFileSync(file, text);
    const words = [...network.inside(1), ...prefix, process.execPath, join(ROOT, 'bin/ts'), 'check', 'config', file];
    const { status, stdout, stderr } = spawnSync('/usr/sbin/ip', words, { encoding: 'utf8', timeout: TIMEOUT_MS });
    const told = stderr
      .split('\n')
      .filter((line) => /^(?:problem|warning: .*virtual_addresses|note|this host)/.test(line));
    return { status, stdout, told: told.join('\n'), stderr };
  }

  for (const address of ['10.77.0.100/32', '10.77.0.100/24', 'fd77::100']) {
    it(`finds a host ready for ${address}`, () => {
      const { status, stdout, told, stderr } = check({ address });
      expect([status, told], stderr).to.deep.equal([0, '']);
      expect(stdout).to.include('this host is ready for 1 virtual address');
    });
  }

  for (const [address, copy] of [
    ['10.77.0.100/32', '10.77.0.100/32'],
    ['fd77::100', 'fd77::100/128'],
  ] as const) {
    it(`finds another machine that has ${address}, and names its MAC address`, async () => {
      const changes = [`addr add ${copy} dev eth0 nodad`, `addr del ${copy} dev eth0`] as const;
      const { status, told } = await given(3, changes, () => check({ address }));
      expect(told).to.include('virtual_addresses[0].address: in use by another machine').and.include(cardOf(3));
      expect(status).to.equal(1);
    });

    it(`reports nothing when a host of the group has ${address}`, async () => {
      const changes = [`addr add ${copy} dev eth0 nodad`, `addr del ${copy} dev eth0`] as const;
      const { status, told } = await given(2, changes, () => check({ address }));
      expect([status, told]).to.deep.equal([0, '']);
    });
  }

  it('reports a permanent copy of the address, and accepts one that expires', async () => {
    const lasting = ['addr add 10.77.0.100/24 dev eth0', 'addr del 10.77.0.100/24 dev eth0'] as const;
    const { status, told } = await given(1, lasting, () => check());
    expect(told).to.include('is statically configured on this host, as 10.77.0.100/24');
    expect(status).to.equal(1);
    const ending = 'addr add 10.77.0.100/32 dev eth0 valid_lft 60 preferred_lft 60';
    const other = await given(1, [ending, 'addr del 10.77.0.100/32 dev eth0'], () => check());
    expect([other.status, other.told]).to.deep.equal([0, '']);
  });

  it('reports an interface that is missing, and one that is down', async () => {
    expect(check({ interfaceName: 'eth9' }).told).to.include('no such interface on this host');
    ip(1, 'link', 'add', 'spare', 'type', 'veth', 'peer', 'name', 'other');
    const { status, told } = check({ interfaceName: 'spare' });
    ip(1, 'link', 'del', 'spare');
    expect(told).to.include('virtual_addresses[0].interface: is down on this host');
    expect(status).to.equal(1);
  });

  it('reports that it could not probe the network, and which capabilities are missing', () => {
    const { status, told, stderr } = check({ prefix: ['setpriv', '--bounding-set=-all', '--inh-caps=-all'] });
    expect(told, stderr).to.include(
      'this user is missing CAP_NET_ADMIN and CAP_NET_RAW, so the network was not probed',
    );
    expect(status).to.equal(0);
  });
});
