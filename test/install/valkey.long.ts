import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';
import { BACKPORTS } from './stock-debian.js';

const HOOK_TIMEOUT_MS = 900_000;
const VALKEY = 'valkey-cli -e --no-auth-warning -a $(cat /etc/quorate/redis-password)';

// These hosts have no user redis, so quorate-process runs only with the drop-in of ts setup and ts join.
describe("three stock Debian hosts with Debian's Valkey", function () {
  this.timeout(400_000);
  let site: InstallSite;

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    site = await InstallSite.open([`valkey-server/${BACKPORTS}`, 'nftables']);
    await site.follow('README.md#Quick start', (script) => script.replace('redis-server', 'valkey-server'));
  });
  after(() => site?.close());

  async function master(): Promise<DebianHost> {
    await site.settle();
    return site.shownMaster();
  }

  async function replicate(from: DebianHost, key: string): Promise<void> {
    await from.until(`${VALKEY} SET ${key} kept`);
    for (const host of site.hosts) await host.until(`${VALKEY} GET ${key} | grep -x kept`);
  }

  it('fail over, and take back a host that has rebooted', async () => {
    const first = await master();
    await replicate(first, 'first');
    await first.run('systemctl mask --runtime valkey-server && kill -KILL $(pidof valkey-server)');
    await first.until(`ts show server | grep -E '^[0-9.]+ +master ' | grep -v '^${first.address} '`);
    await first.reboot();
    await replicate(await master(), 'second');
  });

  it('replace a master that hangs, and keep its process', async () => {
    const hung = await master();
    const pid = (await hung.run('systemctl show --value --property=MainPID valkey-server')).trim();
    await hung.run(`kill -STOP ${pid}`);
    await hung.until(`ts show server | grep -E '^[0-9.]+ +master ' | grep -v '^${hung.address} '`);
    await hung.run(`kill -CONT ${pid}`);
    await replicate(await master(), 'third');
  });

  it('go on replicating after the release and the purge, also after a reboot of the master', async () => {
    const last = await master();
    await site.follow('docs/guides/uninstall.md', (script) => script.replace('ts release', '$& --force'));
    for (const host of site.hosts) {
      await host.run('test ! -e /etc/systemd/system/quorate-process@.service.d');
      expect(await host.run('cat /etc/valkey/valkey.conf')).not.to.include('redis-managed.conf');
    }
    await last.reboot();
    await replicate(last, 'fourth');
    expect(await last.run(`${VALKEY} MGET first second third`)).to.equal('kept\nkept\nkept\n');
  });
});
