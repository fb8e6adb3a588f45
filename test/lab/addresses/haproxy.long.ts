import { expect } from 'chai';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { PROXY_ADDRESS, PROXY_GROUP, PROXY_HOSTS, Proxies } from '../../kit/fleet/proxies.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { overlapMs } from '../../kit/lab/watch/holdings.js';
import type { AddressWatch } from '../../kit/lab/watch/watch.js';
import { waitFor } from '../../kit/wait-for.js';

const TIMEOUT_MS = 40_000;

describe('a pair of HAProxy with a virtual address', () => {
  let fleet: Fleet;
  let proxies: Proxies;
  let watch: AddressWatch;
  let master: number;
  let standby: number;

  const servedBy = async (n: number): Promise<void> => {
    await watch.waitFor(n, TIMEOUT_MS);
    await waitFor(`a response from host ${n}`, async () => (await proxies.get()).includes(`host ${n}`), TIMEOUT_MS);
  };
  const staysDuring = async (work: () => Promise<unknown>): Promise<void> => {
    const before = watch.holdings();
    await work();
    expect(await fleet.settle('proxy', TIMEOUT_MS)).to.equal(master);
    expect(watch.holdings()).to.deep.equal(before);
  };
  const expectUntouched = async (n: number) => expect(await proxies.get(fleet.address(n))).to.include(`host ${n}`);
  const ip = async (n: number, line: string) =>
    expect(await fleet.exec(n, ['ip', ...line.split(' ')])).to.deep.equal({ code: 0, said: '' });
  const set = (key: string, value: string) => fleet.order(3, 'config', 'set', key, value, '--group', 'proxy');

  before(async () => {
    proxies = new Proxies((fleet = new Fleet('namespaces')));
    for (const n of PROXY_HOSTS) await proxies.start(n);
    watch = await proxies.watch();
    for (const n of PROXY_HOSTS) {
      await ip(n, 'link add cable up type veth peer name front');
      await ip(n, 'link set front up');
      await ip(n, `address add 10.1.0.${n}/24 dev front`);
    }
    const addresses = [
      { address: `${PROXY_ADDRESS}/32`, interface: 'eth0' },
      { address: '10.1.0.100/32', interface: 'front' },
    ];
    await fleet.startMonitors([{ ...PROXY_GROUP, virtual_addresses: addresses }]);
  });
  beforeEach(async () => {
    master = await fleet.settle('proxy', TIMEOUT_MS);
    standby = 3 - master;
    await servedBy(master);
  });
  afterEach(function () {
    fleet.explain(this.currentTest);
    expect(overlapMs(watch.holdings(), sharedNowMs()), 'the time with two holders').to.equal(0);
  });
  after(async () => {
    await watch?.stop();
    await fleet?.close();
  });

  it('keeps the address in place while HAProxy is reloaded', () =>
    staysDuring(async () => {
      for (let count = 0; count < 20; count += 1) await proxies.reload(master);
    }));

  it('moves the address when HAProxy is killed, and leaves it there when it returns', async () => {
    proxies.signal(master, 'SIGKILL');
    await servedBy(standby);
    await proxies.start(master);
    expect(await fleet.settle('proxy', TIMEOUT_MS)).to.equal(standby);
  });

  it('switches over, and leaves both services running', async () => {
    await fleet.order(3, 'switchover');
    await servedBy(standby);
    await expectUntouched(master);
  });

  it('gives the address to the first service that returns after both were down', async () => {
    proxies.signal(master, 'SIGKILL');
    await servedBy(standby);
    proxies.signal(standby, 'SIGKILL');
    await watch.waitFor(null, TIMEOUT_MS);
    await proxies.start(master);
    await servedBy(master);
    await proxies.start(standby);
  });

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`moves the address when the monitor gets ${signal}, and leaves its service running`, async () => {
      const monitor = fleet.monitors.get(master);
      monitor?.kill(signal);
      await servedBy(standby);
      await expectUntouched(master);
      monitor?.kill('SIGCONT');
      await monitor?.restart();
    });
  }

  it('moves the address off a host that only the clients can reach', async () => {
    fleet.network?.cut(between([master], HOSTS));
    await servedBy(standby);
    await expectUntouched(master);
    fleet.network?.cut([]);
  });

  it('moves the addresses off a host whose second interface loses its carrier', async () => {
    await ip(master, 'link set cable down');
    await servedBy(standby);
    await fleet.shows(3, 'proxy', /front\shas\sno\scarrier/);
    await ip(master, 'link set cable up');
  });

  it('passes ts check access, by TCP and by URL', async () => {
    await fleet.order(3, 'check', 'access', PROXY_ADDRESS);
    await fleet.order(3, 'check', 'access', `http://${PROXY_ADDRESS}/`);
    expect((await fleet.ts(3, 'check', 'access', `${PROXY_ADDRESS}:81`)).said).to.match(/FAIL.*refuses/);
  });

  it('moves the address when an HTTP check fails, and shows why', async () => {
    await set('check.path', '/healthz');
    await proxies.reload(master, 503);
    await servedBy(standby);
    await fleet.shows(3, 'proxy', /returned\sstatus\s503/);
    expect((await fleet.ts(3, 'switchover')).code).to.equal(1);
    await proxies.reload(master);
  });

  it('moves the address off a HAProxy that hangs, without killing it', async () => {
    await set('check.path', '/healthz');
    proxies.signal(master, 'SIGSTOP');
    await servedBy(standby);
    await fleet.shows(3, 'proxy', /got\sno\sresponse/);
    proxies.signal(master, 'SIGCONT');
    await expectUntouched(master);
  });

  it('keeps the address in place while the monitor restarts', async () => {
    // A restarted monitor must get its lease within a tenth of this, even on a busy machine.
    await set('down_after', '60s');
    // The address gets the longer lifetime with the next renewals.
    await pause(systemTimers, 6000);
    await staysDuring(async () => {
      const monitor = fleet.monitors.get(master);
      monitor?.kill('SIGUSR2');
      await monitor?.ended();
      await monitor?.restart();
    });
  });
});
