import { expect } from 'chai';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { removeLab } from '../../kit/lab/hosts/lifecycle.js';
import { FLOOD_LANES, MoverClient } from '../../kit/lab/addresses/mover-client.js';
import { createNetwork, type Network } from '../../kit/lab/hosts/network.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { SOON_MS } from '../../kit/soon.js';
import { waitFor } from '../../kit/wait-for.js';

const ADDRESS = '10.77.0.100';
const FAMILIES = [
  ['IPv4', ADDRESS, 32],
  ['IPv6', 'fd77::100', 128],
] as const;
const WANTED = { address: ADDRESS, prefix: 32, interfaceName: 'eth0' };

/** A mover reports a repair after it has made it, and repeats an inspection that has timed out. */
function waitForFinding(mover: MoverClient, text: string): Promise<void> {
  return waitFor(`the finding "${text}"`, async () => (await mover.findings()).join().includes(text));
}

describe('virtual address management, on a real kernel', () => {
  let network: Network;
  let movers: MoverClient[] = [];

  before(() => {
    network = createNetwork(2);
  });

  afterEach(async () => {
    for (const mover of movers) mover.kill('SIGKILL');
    movers = [];
    for (const host of [1, 2]) await waitForAway(host);
  });

  after(() => removeLab(process.pid));

  const start = async (host: number, change: Partial<typeof WANTED> = {}, prefix: readonly string[] = []) => {
    const mover = await MoverClient.start(network, host, [{ ...WANTED, ...change }], prefix);
    movers.push(mover);
    return mover;
  };
  const ip = (host: number, ...args: readonly string[]) => runTool('ip', [...network.inside(host), 'ip', ...args]);
  const copies = (host: number, address = ADDRESS) =>
    ip(host, '-o', 'addr', 'show')
      .split('\n')
      .filter((line) => line.includes(` ${address}/`));
  const isHere = (host: number) => copies(host).length > 0;
  const waitForAway = (host: number) => waitFor('the address to go', () => !isHere(host));

  it('adds an address for a limited time, and removes it', async () => {
    const mover = await start(1);
    expect(await mover.claim(59_000)).to.deep.equal({ isDone: true });
    expect(copies(1).join()).to.match(/inet 10\.77\.0\.100\/32 .*valid_lft (5\d)sec preferred_lft \1sec/s);
    const [report] = await mover.report();
    expect(report).to.include({ address: '10.77.0.100/32', isHere: true, problem: null });
    expect(await mover.release()).to.deep.equal({ isDone: true });
    expect(copies(1)).to.deep.equal([]);
  });

  it('adds an IPv6 address that can be used immediately', async () => {
    const mover = await start(1, { address: 'fd77::100', prefix: 128 });
    expect(await mover.claim(5000)).to.deep.equal({ isDone: true });
    expect(copies(1, 'fd77::100').join()).to.include('nodad').and.not.to.include('tentative');
    expect(await mover.release()).to.deep.equal({ isDone: true });
    expect(copies(1, 'fd77::100')).to.deep.equal([]);
  });

  it('removes every copy of the address, whatever its prefix and interface', async () => {
    const mover = await start(1);
    await mover.claim(5000);
    ip(1, 'addr', 'add', `${ADDRESS}/24`, 'dev', 'eth0');
    ip(1, 'addr', 'add', `${ADDRESS}/32`, 'dev', 'lo');
    ip(1, 'addr', 'add', '110.77.0.100/32', 'dev', 'lo');
    expect(await mover.release()).to.deep.equal({ isDone: true });
    expect(copies(1)).to.deep.equal([]);
    expect(copies(1, '110.77.0.100')).to.have.length(1);
    ip(1, 'addr', 'del', '110.77.0.100/32', 'dev', 'lo');
  });

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`leaves it to the watchdog to remove the address at its deadline when its process gets ${signal}`, async () => {
      const mover = await start(1);
      const earliestMs = timers.nowMs() + 5000;
      expect(await mover.claim(5000)).to.deep.equal({ isDone: true });
      // Otherwise the kernel would remove it first.
      ip(1, 'addr', 'change', `${ADDRESS}/32`, 'dev', 'eth0', 'valid_lft', '40', 'preferred_lft', '40');
      mover.kill(signal);
      await waitFor('the removal', () => !isHere(1), SOON_MS);
      expect(timers.nowMs()).to.be.at.least(earliestMs);
    });
  }

  it('keeps the address without a gap when a new process renews it after a crash', async () => {
    const first = await start(1);
    await first.claim(3000);
    first.kill('SIGKILL');
    const second = await start(1);
    expect(await second.claim(9000)).to.deep.equal({ isDone: true });
    const untilMs = timers.nowMs() + 3200;
    while (timers.nowMs() < untilMs) {
      expect(isHere(1)).to.equal(true);
      await pause(timers, 10);
    }
    await second.release();
  });

  it('does not take a second interface of its host for another machine', async () => {
    const lines = ['link add back up type veth peer name front', 'link set front up', 'addr add 10.1.0.1/24 dev front'];
    for (const line of lines) ip(1, ...line.split(' '));
    const wanted = { address: '10.1.0.100', interfaceName: 'front' };
    const [holder, prober] = [await start(1, wanted), await start(1, wanted)];
    expect(await holder.claim(60_000)).to.deep.equal({ isDone: true });
    await prober.ask({ do: 'prepare' });
    await prober.report();
    // Each report waits for the kernel: the probe was sent, its reply read, and then its sender looked up.
    await holder.report();
    const [report] = await holder.report();
    ip(1, 'link', 'del', 'front');
    expect(report).to.include({ isHere: true, problem: null });
  });

  it('removes an address that is configured in the system, and reports it', async () => {
    ip(1, 'addr', 'add', `${ADDRESS}/32`, 'dev', 'eth0');
    const mover = await start(1);
    await waitForFinding(mover, 'remove it from the network configuration, or it will return');
    expect(copies(1)).to.deep.equal([]);
  });

  for (const [family, address, prefix] of FAMILIES) {
    it(`does not take an ${family} address from another machine, and reports the MAC address of that machine`, async () => {
      ip(2, 'addr', 'add', `${address}/${prefix}`, 'dev', 'eth0', ...(prefix === 128 ? ['nodad'] : []));
      const mac = ip(2, '-br', 'link', 'show', 'eth0').split(/\s+/)[2] ?? '';
      const mover = await start(1, { address, prefix });
      const result = await mover.claim(5000);
      expect(result).to.have.property('reason').that.includes('in use by another machine').and.includes(mac);
      expect(copies(1, address)).to.deep.equal([]);
      expect((await mover.report())[0]).to.include({ isHere: false, seenAt: mac });
      ip(2, 'addr', 'del', `${address}/${prefix}`, 'dev', 'eth0');
      await pause(timers, 600);
      expect(await mover.claim(5000)).to.deep.equal({ isDone: true });
      await mover.release();
    });

    it(`reports another machine that announces an ${family} address of this host`, async () => {
      const mover = await start(1, { address, prefix });
      const other = await start(2, { address, prefix });
      await mover.claim(5000);
      await other.ask({ do: 'announce', address });
      await waitFor('the conflict', async () => (await mover.findings()).some((each) => each.startsWith('conflict')));
      await mover.release();
    });
  }

  for (const address of [ADDRESS, 'fd77::100']) {
    it(`leaves no connection to ${address} open when it releases the address`, async () => {
      const isIpv6 = address.includes(':');
      if (isIpv6) for (const host of [1, 2]) ip(host, 'addr', 'replace', `fd77::${host}/64`, 'dev', 'eth0', 'nodad');
      const [mover, other] = [await start(1, { address, prefix: isIpv6 ? 128 : 32 }), await start(2)];
      await mover.claim(5000);
      await mover.ask({ do: 'serve' });
      await other.ask({ do: 'flood', address });
      expect(await mover.release()).to.deep.equal({ isDone: true });
      // One handshake in each lane may have been interrupted. Its client notices that only when it sends something.
      const missing = async () => {
        const left = Number(await other.ask({ do: 'left' }));
        return left <= FLOOD_LANES ? null : `${left} did not hear of the end`;
      };
      await waitUntil({ what: 'all connections to be reset', timeoutMs: SOON_MS, timers, missing });
      const kept = runTool('ip', [...network.inside(1), 'ss', '-Htn', 'state', 'established', 'sport', '=', ':7000']);
      expect(kept).to.equal('');
    });
  }

  it('immediately removes a permanent copy of the address, on its holder and on other hosts', async () => {
    const [mover, other] = [await start(1), await start(2)];
    await mover.claim(5000);
    ip(1, 'addr', 'add', `${ADDRESS}/24`, 'dev', 'eth0');
    ip(2, 'addr', 'add', `${ADDRESS}/24`, 'dev', 'eth0');
    await waitForAway(2);
    await waitFor('one copy to be left', () => copies(1).length === 1, SOON_MS);
    expect(copies(1).join()).to.include(`${ADDRESS}/32`);
    for (const each of [mover, other]) await waitForFinding(each, 'remove it from the network configuration');
    await mover.release();
  });

  for (const [, address, prefix] of FAMILIES) {
    it(`adds ${address} again when somebody removes it, and reports that`, async () => {
      const mover = await start(1, { address, prefix });
      await mover.claim(5000);
      ip(1, 'addr', 'del', `${address}/${prefix}`, 'dev', 'eth0');
      await waitFor('the address to be back', () => copies(1, address).length === 1, SOON_MS);
      await waitForFinding(mover, 'was removed from this host by another program');
      await mover.release();
      expect(copies(1, address)).to.deep.equal([]);
    });
  }

  it('works again after its interface was down @long', async () => {
    network.setLink(1, 'down');
    const mover = await start(1);
    await waitForFinding(mover, 'the interface eth0 is down');
    await mover.claim(5000);
    network.setLink(1, 'up');
    await waitFor('the warning to clear', async () => (await mover.findings()).at(-1) === 'warning: null');
    expect(await mover.claim(5000)).to.deep.equal({ isDone: true });
    expect((await mover.report())[0]).to.include({ isHere: true, problem: null });
    await mover.release();
  });

  it('claims an address completely after a release that stopped halfway', async () => {
    const first = await start(1);
    await first.claim(5000);
    ip(1, 'route', 'del', 'local', ADDRESS, 'dev', 'eth0', 'table', 'local');
    first.kill('SIGKILL');
    const second = await start(1);
    expect(await second.claim(5000)).to.deep.equal({ isDone: true });
    expect(ip(1, 'route', 'show', 'table', 'local')).to.include(`local ${ADDRESS} `);
    await second.release();
  });

  it('makes the gateway learn an IPv4 and an IPv6 address', async () => {
    ip(2, 'addr', 'replace', 'fd77::2/64', 'dev', 'eth0', 'nodad');
    ip(1, 'addr', 'replace', 'fd77::1/64', 'dev', 'eth0', 'nodad');
    ip(1, 'route', 'replace', 'default', 'via', network.address(2));
    ip(1, '-6', 'route', 'replace', 'default', 'via', 'fd77::2');
    for (const [, address, prefix] of FAMILIES) {
      const mover = await start(1, { address, prefix });
      ip(2, 'neigh', 'flush', 'dev', 'eth0');
      await mover.claim(5000);
      await waitFor('the gateway to learn the address', () => ip(2, 'neigh', 'show', address).includes('lladdr'));
      await mover.release();
    }
    ip(1, 'route', 'del', 'default');
    ip(1, '-6', 'route', 'del', 'default');
  });

  it('diagnoses an interface that is missing or down', async () => {
    const missing = await start(1, { interfaceName: 'eth9' });
    expect(await missing.claim(5000))
      .to.have.property('reason')
      .that.includes('there is no interface eth9');
    await waitForFinding(missing, 'there is no interface eth9');
    network.setLink(1, 'down');
    const down = await start(1);
    expect(await down.claim(5000))
      .to.have.property('reason')
      .that.includes('is down: ip link set eth0 up');
    network.setLink(1, 'up');
  });

  it('warns of an address outside the subnets of its interface', async () => {
    const mover = await start(1, { address: '192.0.2.9' });
    await waitForFinding(mover, 'outside the subnets of eth0 (10.77.0.1/24');
  });

  it('resets an idle connection before it removes the address, with only CAP_NET_ADMIN and CAP_NET_RAW', async () => {
    const rights = '-all,+net_admin,+net_raw';
    const nobody = ['--reuid=65534', '--regid=65534', '--clear-groups', '--no-new-privs'];
    const held = [`--bounding-set=${rights}`, `--inh-caps=${rights}`, `--ambient-caps=${rights}`];
    const mover = await start(1, {}, ['setpriv', ...nobody, ...held]);
    const other = await start(2);
    expect(await mover.claim(5000)).to.deep.equal({ isDone: true });
    await mover.ask({ do: 'serve' });
    expect(await other.ask({ do: 'connect', address: ADDRESS })).to.deep.equal({ isConnected: true });
    const ended = other.next();
    expect((await mover.report())[0]).to.include({ isHere: true, problem: null });
    expect(await mover.release()).to.deep.equal({ isDone: true });
    expect(await ended).to.equal('ECONNRESET');
    expect(copies(1)).to.deep.equal([]);
  });

  it('reports which capability is missing', async () => {
    const mover = await start(1, {}, ['setpriv', '--reuid=65534', '--clear-groups']);
    expect(await mover.claim(5000))
      .to.have.property('reason')
      .that.includes('CAP_NET_ADMIN');
  });
});
