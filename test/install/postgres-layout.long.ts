// PostgreSQL as its RPM packages lay it out: other paths, the configuration and the log in the data directory, and a
// unit that runs the postmaster itself. The hosts and the binaries are still Debian's.

import { expect } from 'chai';
import { InstallSite } from './site.js';

const BIN = '/usr/pgsql-15/bin';
const DATA = '/var/lib/pgsql/15/data';
const PSQL = `cd /; timeout 10 runuser -u postgres -- ${BIN}/psql -qAt -c`;

const LAYOUT = `cd /
systemctl disable --now redis-server postgresql
systemctl stop postgresql@15-main
rm -r /etc/postgresql /var/lib/postgresql
install -d -o postgres -g postgres -m 700 /var/lib/pgsql /var/lib/pgsql/15
usermod -d /var/lib/pgsql postgres
mkdir /usr/pgsql-15
mv /usr/lib/postgresql/15/bin ${BIN}
ln -s /usr/lib/postgresql/15/lib /usr/pgsql-15/lib
runuser -u postgres -- ${BIN}/initdb --no-sync --auth-local=peer --auth-host=scram-sha-256 ${DATA}
echo 'logging_collector = on' >> ${DATA}/postgresql.conf
cat > /etc/systemd/system/postgresql-15.service <<END
[Unit]
After=network-online.target
[Service]
Type=notify
User=postgres
ExecStart=${BIN}/postmaster -D ${DATA}/
KillMode=mixed
KillSignal=SIGINT
TimeoutSec=0
[Install]
WantedBy=multi-user.target
END
systemctl enable --now postgresql-15`;

describe("three hosts with Red Hat's layout of PostgreSQL", function () {
  this.bail(true);
  let site: InstallSite;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(['nftables'], { installed: ['redis-server', 'postgresql', 'nftables'] });
    await Promise.all(site.hosts.map((host) => host.run(LAYOUT)));
    await site.installQuorate();
  });
  after(() => site?.close());

  async function expectEverywhere(count: number): Promise<void> {
    await site.settle();
    for (const host of site.hosts) {
      await host.until(`${PSQL} 'SELECT count(*) FROM orders' | grep -x ${count}`);
      await host.until('systemctl is-active postgresql-15');
    }
  }

  it('form a cluster without being told the paths', async () => {
    const first = site.host('10.0.0.5');
    await first.run(`${PSQL} 'CREATE TABLE orders AS SELECT generate_series(1, 1000)'; ts setup --yes`);
    for (const host of site.hosts.slice(1)) await site.join(host, first);
    await expectEverywhere(1000);
    expect(await first.run('cat /etc/quorate/quorate.yaml'))
      .to.include(BIN)
      .and.include('postgresql-15');
  });

  it('perform a switchover', async () => {
    await site.host('10.0.0.6').run(`ts switchover 10.0.0.6; ${PSQL} 'INSERT INTO orders VALUES (0)'`);
    await expectEverywhere(1001);
  });

  it('replace a master that loses power, and rejoin it', async () => {
    await site.host('10.0.0.6').powerOff();
    const master = await site
      .host('10.0.0.5')
      .until("ts show server | awk '$2 == \"master\" { print $1 }' | grep -x '10.0.0.[57]'");
    await site.host(master.trim()).until(`${PSQL} 'INSERT INTO orders VALUES (0)'`);
    await site.host('10.0.0.6').powerOn();
    await expectEverywhere(1002);
  });
});
