import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { runCommand } from '../kit/run-command.js';
import { RECENT_POSTGRES, requireRecentPostgres } from '../kit/servers/conda-forge.js';
import { waitFor } from '../kit/wait-for.js';
import type { DebianHost } from './debian-host.js';
import { InstallSite, POSTGRES_PACKAGES } from './site.js';

const BACKUPS = 'docs/guides/backups.md';
const DATA = '/var/lib/postgresql/15/main';

describe('a database administrator on three stock Debian hosts', function () {
  this.timeout(400_000);
  this.bail(true);
  let site: InstallSite;
  let first: DebianHost;

  before(async function () {
    await requireRecentPostgres(this);
    this.timeout(900_000);
    site = await InstallSite.open(POSTGRES_PACKAGES);
    first = site.host('10.0.0.5');
    for (const section of ['Install', 'Start']) await site.follow(`docs/guides/postgresql.md#${section}`);
  });
  afterEach(() => site.settle(90_000));
  after(() => site?.close());

  const sql = async (host: DebianHost, statement: string): Promise<string> =>
    (
      await host.run(`cd / && runuser -u postgres -- psql -qAt -h /run/postgresql -p 5432 app -c "${statement}"`)
    ).trim();
  async function expectEverywhere(query: string, value: string): Promise<void> {
    for (const host of site.hosts)
      await waitFor(`${value} on ${host.address}`, async () => (await sql(host, query)) === value);
  }

  it('changes a parameter on all servers', async () => {
    await site.follow('docs/guides/postgresql.md#Change a parameter');
    await expectEverywhere('show max_connections', '200');
  });

  it('rebuilds a standby that has a tablespace and a separate WAL directory', async () => {
    for (const host of site.hosts) await host.run('install -d -o postgres -m 700 /srv/fast /srv/wal');
    // If the unit is still starting, systemd signals all its processes at once, and PostgreSQL can hang in its shutdown.
    await first.run(`systemctl start postgresql@15-main && systemctl stop postgresql@15-main
      mv -T ${DATA}/pg_wal /srv/wal && ln -s /srv/wal ${DATA}/pg_wal
      systemctl start postgresql@15-main`);
    const master = await site.shownMaster(first);
    await sql(master, "create tablespace fast location '/srv/fast'");
    await sql(master, 'alter table orders set tablespace fast');
    await site.settle(90_000);
    await first.run('touch /srv/wal/stale && ts reinit 10.0.0.5 --yes && test ! -e /srv/wal/stale');
    expect(await first.run(`readlink ${DATA}/pg_wal ${DATA}/pg_tblspc/*`)).to.equal('/srv/wal\n/srv/fast\n');
    await expectEverywhere('select count(*) from orders', '100000');
    await first.run('ts switchover 10.0.0.5');
  });

  it('backs such a group up from a standby, and undoes a wrong DELETE', async () => {
    await site.follow(`${BACKUPS}#PostgreSQL`);
    await site.follow(`${BACKUPS}#Back up from a standby`);
    await first.run('ts switchover 10.0.0.5');
    await site.settle(90_000);
    expect(await first.run('ts backup --verify')).to.match(/^Backup \S+ of 10\.0\.0\.[67]/m);
    const time = await sql(first, 'select clock_timestamp() from pg_sleep(1)');
    await sql(first, 'delete from orders');
    await first.run(`ts restore --time '${time}' --yes`);
    await expectEverywhere('select count(*) from orders', '100000');
    expect(await first.run(`readlink ${DATA}/pg_wal ${DATA}/pg_tblspc/*`)).to.equal('/srv/wal\n/srv/fast\n');
    const former = `cd ${DATA}.quorate/replaced-* && rm standby.signal && touch postgresql.conf
      echo 'select count(*) from orders' | runuser -u postgres -- /usr/lib/postgresql/15/bin/postgres --single -D . app`;
    expect(await first.run(former)).to.contain('count = "0"');
  });

  it('upgrades to PostgreSQL 18', async () => {
    // This build finds its time zones only where it was installed.
    const prefix = dirname(RECENT_POSTGRES);
    for (const host of site.hosts) {
      await runCommand('cp', ['-aT', prefix, join(host.files(), 'usr/lib/postgresql/18')], 120_000);
      await host.run(`mkdir -p ${dirname(prefix)} && ln -s /usr/lib/postgresql/18 ${prefix}`);
    }
    await site.follow('docs/guides/postgresql-upgrade.md', undefined, { hasDowntime: true });
    await expectEverywhere("select count(*), left(current_setting('server_version'), 2) from orders", '100000|18');
    await first.run('ts switchover 10.0.0.6');
    await sql(site.host('10.0.0.6'), 'delete from orders');
    await expectEverywhere('select count(*) from orders', '0');
  });
});
