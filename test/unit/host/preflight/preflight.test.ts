import { expect } from 'chai';
import { pathText } from '../../../../src/config/file/path.js';
import type { HostView } from '../../../../src/host/preflight/host-view.js';
import { findingsOf, localGroups } from '../../../../src/host/preflight/preflight.js';
import { ALL_RIGHTS, NO_RIGHTS, QUIET, fakeHost, interfaceWith } from './fake-host.js';
import { loadText } from '../../config/load-text.js';

const ONE = '{ address: 10.0.0.100/32, interface: eth0 }';
const MAC = '02:00:00:00:00:66';

function configOf({ addresses = ONE, own = '10.0.0.5', servers = '10.0.0.5, 10.0.0.6', more = '' } = {}) {
  const text = `monitor: { address: '${own}', peers: [10.0.0.6, 10.0.0.1], without_secret: anybody-may-command }
groups:
  - name: telemetry
    engine: redis
    servers: [${servers}]
    virtual_addresses: [${addresses}]
${more}`;
  return loadText(text);
}

/** `problem` or `warning`, the path, the problem and the hint. */
async function findingsOn(
  host: Partial<HostView>,
  given: Parameters<typeof configOf>[0] = {},
): Promise<readonly string[]> {
  const findings = await findingsOf({ config: configOf(given), host: fakeHost(host) });
  return findings.map(
    ({ isBlocking, path, problem, hint }) =>
      `${isBlocking ? 'problem' : 'warning'} ${pathText(path.slice(2))}: ${problem}; ${hint}`,
  );
}

async function onlyFindingOn(host: Partial<HostView>): Promise<string | undefined> {
  const findings = await findingsOn(host);
  expect(findings).to.have.length(1);
  return findings[0];
}

/** A process, as `runningMonitor` or `serverProcess` finds it. */
function running(pid: number, owner: string | null, capabilities = NO_RIGHTS) {
  return async () => ({ pid, owner, capabilities });
}

const withInterface = (change: Parameters<typeof interfaceWith>[0]): Partial<HostView> => ({
  inspectInterface: () => Promise.resolve(interfaceWith(change)),
});
const copy = (address: string, validSeconds: number | null, prefix = 32) => ({
  address,
  prefix,
  interfaceIndex: 2,
  validSeconds,
});
/** The MAC address that responds for each of these addresses. */
const withMacs = (macs: Record<string, string>) =>
  withInterface({ macs: new Map(Object.entries(macs).map(([address, mac]) => [address, [mac]])) });
const withCopy = (...copies: readonly ReturnType<typeof copy>[]) =>
  withInterface({ all: [...(QUIET.all ?? []), ...copies], own: [...QUIET.own, ...copies] });
const HOOKS = `    address_mode: hooks
    address_hooks: { claim: [/claim, x], release: [release], verify: [/verify], assign: false }
`;
const KEEPALIVED = '    address_mode: keepalived\n    keepalived: { virtual_router_id: 51 }\n';

describe('the preflight check of a host', () => {
  it("checks IPv6 addresses, and does not report the group's own hosts as unknown machines", async () => {
    const given = {
      own: 'fd00::5',
      servers: "'fd00::5', 'fd00::6'",
      addresses: "{ address: 'fd00::100', interface: eth0 }",
    };
    const isOwnAddress = (host: string) => host === 'fd00::5';
    const answering = (mac: string) => withMacs({ 'fd00::6': MAC, 'fd00::100': mac });
    expect(await findingsOn({ isOwnAddress, ...answering(MAC) }, given)).to.deep.equal([]);
    expect((await findingsOn({ isOwnAddress, ...answering('02:00:00:00:00:77') }, given)).join()).to.include(
      'in use by another machine',
    );
  });

  it('finds no problem on a host that is set up correctly', async () => {
    expect(await findingsOn({})).to.deep.equal([]);
    expect(await findingsOn({}, { more: HOOKS })).to.deep.equal([]);
    expect(await findingsOn({}, { more: KEEPALIVED })).to.deep.equal([]);
  });

  it('checks only groups with a server on this host, and nothing for another host', async () => {
    const host = fakeHost(withInterface({ state: 'missing' }));
    const elsewhere = configOf({ servers: '10.0.0.6, 10.0.0.7' });
    expect(localGroups({ config: configOf(), host })).to.have.length(1);
    expect(localGroups({ config: elsewhere, host })).to.deep.equal([]);
    expect(await findingsOf({ config: elsewhere, host })).to.deep.equal([]);
    const other = fakeHost({ ...withInterface({ state: 'missing' }), isOwnAddress: () => false });
    expect(await findingsOf({ config: configOf(), host: other })).to.deep.equal([]);
  });

  for (const [state, says] of [
    ['missing', 'no such interface on this host; it has eth0, eth1'],
    ['down', 'is down on this host; ip link set eth0 up'],
    ['no carrier', 'has no carrier on this host; check its cable or switch'],
  ] as const) {
    it(`reports the interface state "${state}", and no other problem that this causes`, async () => {
      const finding = await onlyFindingOn(withInterface({ state, all: [], own: [] }));
      expect(finding).to.include(`problem virtual_addresses[0].interface: ${says}`);
    });
  }

  it('warns of an address outside the subnets of its interface, separately for IPv4 and IPv6', async () => {
    const addresses = `{ address: 10.9.0.100, interface: eth0 }, { address: "fd09::1", interface: eth0 }, ${ONE}`;
    const findings = await findingsOn({}, { addresses });
    expect(findings).to.have.length(2);
    expect(findings[0]).to.include(
      'warning virtual_addresses[0].address: is outside the subnets of eth0, which are 10.0.0.5/24',
    );
    expect(findings[1]).to.include('warning virtual_addresses[1].address').and.include('which are fd00::5/64');
  });

  it('does not count the virtual address itself as a network of the interface', async () => {
    const findings = await findingsOn(
      withInterface({ all: [copy('10.0.0.100', 4, 24)], own: [copy('10.0.0.100', 4, 24)] }),
    );
    expect(findings.join()).to.include('is outside the subnets of eth0, which are none');
  });

  it('reports nothing about networks if the kernel does not respond', async () => {
    expect(await findingsOn(withInterface({ all: null, own: [] }))).to.deep.equal([]);
  });

  it('reports an address that was added without a lifetime, whatever its prefix, but not the one that Quorate has added', async () => {
    const finding = await onlyFindingOn(withCopy(copy('10.0.0.100', 3), copy('10.0.0.100', null, 24)));
    expect(finding).to.include(
      'problem virtual_addresses[0].address: is statically configured on this host, as 10.0.0.100/24;',
    );
    expect(await findingsOn(withCopy(copy('10.0.0.100', 3)))).to.deep.equal([]);
  });

  it("warns if the host's own address is dynamic", async () => {
    const finding = await onlyFindingOn(withInterface({ all: [copy('10.0.0.5', 3600, 24)] }));
    expect(finding).to.match(/^warning .*10\.0\.0\.5 is assigned dynamically/);
  });

  it('accepts an address without a lifetime if keepalived moves it', async () => {
    expect(await findingsOn(withCopy(copy('10.0.0.100', null)), { more: KEEPALIVED })).to.deep.equal([]);
  });

  it('reports another machine that responds for the address', async () => {
    const finding = await onlyFindingOn(withMacs({ '10.0.0.100': MAC }));
    expect(finding).to.include(
      `problem virtual_addresses[0].address: in use by another machine: ${MAC} on eth0 responds`,
    );
  });

  for (const host of ['10.0.0.6', '10.0.0.1']) {
    it(`accepts a reply from the host ${host} of this group`, async () => {
      expect(await findingsOn(withMacs({ '10.0.0.100': MAC, [host]: MAC }))).to.deep.equal([]);
    });
  }

  it('probes once on each interface, for the virtual addresses there and for the hosts', async () => {
    const asked: string[] = [];
    const inspectInterface: HostView['inspectInterface'] = (name, addresses) => {
      asked.push(`${name}: ${addresses.join(' ')}`);
      return Promise.resolve(QUIET);
    };
    const addresses = `${ONE}, { address: 10.0.0.101, interface: eth1 }, { address: 10.0.0.102, interface: eth0 }`;
    await findingsOn({ inspectInterface }, { addresses });
    expect(asked).to.deep.equal([
      'eth0: 10.0.0.100 10.0.0.102 10.0.0.5 10.0.0.6 10.0.0.1',
      'eth1: 10.0.0.101 10.0.0.5 10.0.0.6 10.0.0.1',
    ]);
  });

  it('names the capabilities that the running monitor is missing', async () => {
    const runningMonitor = running(812, null, ALL_RIGHTS & ~(1n << 13n));
    expect(await onlyFindingOn({ runningMonitor }))
      .to.include('problem virtual_addresses[0].address: the local monitor (process 812) is missing CAP_NET_RAW;')
      .and.include('run the monitor as its service: systemctl restart quorated');
    expect(await findingsOn({ runningMonitor, offers: () => true })).to.deep.equal([]);
  });

  it('warns that the network was not checked if the user is unprivileged', async () => {
    expect(await onlyFindingOn({ capabilities: () => Promise.resolve(NO_RIGHTS) }))
      .to.match(/^warning .*: this user is missing CAP_NET_ADMIN and CAP_NET_RAW, so the network was not probed/)
      .and.include('run this as root');
  });

  describe('and of its server', () => {
    const serverFindings = (change: Partial<HostView>) => findingsOn(change, { addresses: '' });
    const replying = (line: string): Partial<HostView> => ({
      findProcess: () => Promise.resolve({ isAnswered: true, line }),
    });
    const UNKILLABLE = 'warning servers[0]: could not be killed if it hung';

    it('reports settings that slow down a failover, with the corrected line', async () => {
      const adviseOn: HostView['adviseOn'] = async (server) => [{ problem: `${server} is slow`, hint: 'add a line' }];
      expect(await serverFindings({ adviseOn })).to.deep.equal([
        'warning servers[0]: 10.0.0.5:6379 is slow; add a line',
      ]);
    });

    it('reports that the server cannot be killed, but only if that is certain', async () => {
      const runningMonitor = running(812, null);
      const user = 'it runs as the user valkey, and quorate-process as redis';
      expect((await serverFindings(replying(`skipped ${user}`))).join()).to.include(
        `${UNKILLABLE}: ${user}; run systemctl edit quorate-process@ and set User=`,
      );
      expect((await serverFindings({ runningMonitor })).join()).to.include(
        `${UNKILLABLE}: the local monitor (process 812) does not have permission`,
      );
      for (const fine of ['done 406', 'skipped nothing is listening there', 'refused 10.0.0.5:6379 is new']) {
        expect(await serverFindings({ ...replying(fine), runningMonitor }), fine).to.deep.equal([]);
      }
      expect(await serverFindings({})).to.deep.equal([]);
    });

    for (const [what, server, isFine] of [
      ['the user of the monitor', running(406, '0 0 a'), true],
      ['another user', running(406, '999 999 a'), false],
      ['the same user with more privileges', running(406, '0 0 a', ALL_RIGHTS), false],
      ['an unknown user', running(406, null), false],
    ] as const) {
      it(`${isFine ? 'accepts' : 'warns of'} a server that runs as ${what} if the monitor has no privileges`, async () => {
        const warnings = await serverFindings({ runningMonitor: running(812, '0 0 a'), serverProcess: server });
        expect(warnings).to.have.length(isFine ? 0 : 1);
      });
    }
  });

  it('requires no privileges if another program moves the address', async () => {
    const nothing: Partial<HostView> = { capabilities: () => Promise.resolve(NO_RIGHTS) };
    expect(await findingsOn(nothing, { more: HOOKS })).to.deep.equal([]);
    expect(await findingsOn(nothing, { more: KEEPALIVED })).to.deep.equal([]);
  });

  for (const [mode, more] of [
    ['quorate', ''],
    ['keepalived', KEEPALIVED],
  ] as const) {
    it(`reports a missing perl in the mode ${mode}`, async () => {
      const whyNotRun = (program: string) => (program === '/usr/bin/perl' ? 'does not exist' : null);
      const findings = await findingsOn({ whyNotRun }, { more });
      expect(findings.join()).to.include(
        'needs /usr/bin/perl, which does not exist; apt-get install --reinstall perl-base',
      );
    });
  }

  it('reports each hook that cannot be run, and checks no interface when hooks are used', async () => {
    const inspectInterface: HostView['inspectInterface'] = () => Promise.reject(new Error('looked at'));
    const whyNotRun = (program: string) => (program === '/verify' ? null : `does not exist: ${program}`);
    const findings = await findingsOn({ inspectInterface, whyNotRun }, { more: HOOKS });
    expect(findings.map((line) => line.split(';')[0])).to.deep.equal([
      'problem address_hooks.claim[0]: does not exist: /claim',
      'problem address_hooks.release[0]: does not exist: release',
    ]);
  });

  it('requires privileges for an address that hooks only route', async () => {
    const more = HOOKS.replace(', assign: false', '');
    expect(await findingsOn({}, { more })).to.deep.equal([]);
    expect((await findingsOn({ capabilities: async () => NO_RIGHTS }, { more })).join()).to.include('CAP_NET_ADMIN');
  });

  it('says so if it cannot try the hooks in the sandbox of the monitor', async () => {
    const sandbox = async () => ({ kind: 'unavailable', reason: 'that needs root' }) as const;
    expect((await findingsOn({ sandbox }, { more: HOOKS }))[0]).to.match(/^warning .*was not tried.*needs root/);
  });

  it('warns of a power fence that cannot be run', async () => {
    const more = "    power_fence: { command: [/power, '{host}'], check: ['true'] }\n";
    const whyNotRun = (program: string) => (program === '/power' ? 'does not exist' : null);
    const findings = await findingsOn({ whyNotRun }, { more });
    expect(findings.map((line) => line.split(';')[0])).to.deep.equal([
      'warning power_fence.command[0]: does not exist',
    ]);
  });

  it('reports a missing keepalived, and a missing directory for its track file', async () => {
    const findings = await findingsOn({ keepalived: () => null, isDirectory: () => false }, { more: KEEPALIVED });
    expect(findings).to.have.length(2);
    expect(findings[0]).to.include(
      'problem address_mode: needs keepalived, which is not installed on this host; apt-get',
    );
    expect(findings[1]).to.include(
      'problem keepalived.track_file: its directory /run/quorate does not exist; create it before',
    );
  });
});
