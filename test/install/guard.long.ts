import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';

const HOOK_TIMEOUT_MS = 900_000;
const REDIS = 'timeout 5 redis-cli --no-auth-warning -a $(cat /etc/quorate/redis-password)';
const STATE = 'grep State: /proc/$(pidof -s redis-server)/status';

describe('stock Debian hosts without nftables', () => {
  let site: InstallSite;
  let output = '';

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    site = await InstallSite.open();
    const withoutNft = (script: string) => script.replace(/^apt-get install.*/m, '$&; rm /usr/sbin/nft');
    output = await site.follow('README.md#Quick start', withoutNft);
    // Redis itself would never refuse the writes.
    await site.host('10.0.0.5').run('ts config set min_healthy_replicas 0 --yes');
  });
  beforeEach(() => site.settle());
  after(() => site?.close());

  /** Stops every process of the monitor's unit, cuts the host off, and waits until another server accepts writes. */
  async function replace(old: DebianHost): Promise<void> {
    const others = site.hosts.filter((host) => host !== old);
    await old.run('systemctl kill --signal=STOP quorated');
    site.partition([old], others);
    await site.other(old).until(others.map(({ address }) => `${REDIS} -e -h ${address} SET key new`).join(' || '));
  }

  async function repair(old: DebianHost): Promise<void> {
    site.heal();
    await old.run('systemctl kill --signal=CONT quorated');
    await site.settle();
  }

  it('are set up with a guard, and show the guarantee as in force', async () => {
    expect(output.match(/use a guard as the watchdog/g)).to.have.length(3);
    await site.host('10.0.0.7').until('ts status | grep "Guarantees in force: never two masters,"');
  });

  it('fence a master whose monitor hangs, before another accepts writes', async () => {
    const old = await site.shownMaster();
    await replace(old);
    expect(await old.run(`${REDIS} SET key old`)).to.include('NOREPLICAS');
    await old.until('journalctl -u quorate-fence | grep "the server refuses writes"');
    await repair(old);
  });

  it('suspend that master if it is busy, although it runs as another user', async () => {
    const old = await site.shownMaster();
    const loop = "redis.call('SET', 'key', 'busy') while true do end";
    await old.run(`kill -STOP $(systemctl show --property=MainPID --value quorated)
      ${REDIS} EVAL "${loop}" 0 > /dev/null 2>&1 &`);
    await replace(old);
    expect(await old.run(STATE)).to.include('stopped');
    await old.run('kill -KILL $(pidof redis-server)');
    await repair(old);
  });

  it('report a guard that cannot run, and no longer claim the guarantee', async () => {
    const master = await site.shownMaster();
    await master.run(`ts pause --for 10m --reason test
      systemctl stop quorate-fence.socket; systemctl kill --signal=KILL quorate-fence`);
    await master.until('ts show server | grep "The guard of"');
    await master.until('ts status | grep "Not in force for telemetry: never two masters"');
  });
});
