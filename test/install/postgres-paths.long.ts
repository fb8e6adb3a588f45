// Data and WAL directories outside the agent's packaged sandbox, or below a directory of root.

import { dirname } from 'node:path';
import { expect } from 'chai';
import { advised } from '../kit/suggested-commands.js';
import { asTyped, InstallSite } from './site.js';

const PSQL = 'cd /; timeout 10 runuser -u postgres -- psql -qAt -c';
const DROP_INS = '/etc/systemd/system/quorate-postgres.service.d';
const WAL = '/usr/local/wal';
const PLACES = [
  { address: '10.0.0.5', data: '/home/postgres/data', parentOwner: 'postgres' },
  { address: '10.0.0.6', data: '/usr/local/pgsql/data', parentOwner: 'root' },
  { address: '10.0.0.7', data: '/data/pgdata', parentOwner: 'root' },
];

const ENABLE_LOCALE = "echo 'de_DE.UTF-8 UTF-8' >> /etc/locale.gen";

const moveTo = (data: string, parentOwner: string): string => `cd /
systemctl disable --now redis-server
systemctl start postgresql@15-main; systemctl stop postgresql@15-main
install -d -o ${parentOwner} ${dirname(data)}
mv /var/lib/postgresql/15/main ${data}
mv ${data}/pg_wal ${WAL}; ln -s ${WAL} ${data}/pg_wal
pg_conftool 15 main set data_directory ${data}
systemctl start postgresql@15-main`;

describe('three hosts with PostgreSQL in other directories than those of Debian', function () {
  this.timeout(400_000);
  this.bail(true);
  let site: InstallSite;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(['nftables'], { installed: ['redis-server', 'postgresql', 'nftables'] });
    await Promise.all(
      PLACES.map(({ address, data, parentOwner }) => site.host(address).run(moveTo(data, parentOwner))),
    );
    await site.installQuorate();
  });
  after(() => site?.close());

  it("change nothing if the operator's own drop-in hides the data from the agent", async () => {
    const first = site.host('10.0.0.5');
    await first.run(`mkdir ${DROP_INS}; printf '[Service]\\nProtectHome=yes\\n' > ${DROP_INS}/override.conf`);
    const { output } = await first.attempt('ts setup --yes');
    expect(output).to.match(/\/home\/postgres is not writable there.*Nothing was changed/s);
    expect(await first.run(advised('systemctl cat', output))).to.include(`${DROP_INS}/override.conf`);
    await first.run(`rm ${DROP_INS}/override.conf; rmdir ${DROP_INS}; test ! -e /etc/quorate/quorate.yaml`);
  });

  it("cannot join without the master's locale", async () => {
    const first = site.host('10.0.0.5');
    const output = await first.run(`${ENABLE_LOCALE}; locale-gen; pg_conftool 15 main set lc_monetary de_DE.UTF-8
      systemctl restart postgresql@15-main; ts setup --yes --virtual-address 10.0.0.100`);
    const refused = await site.host('10.0.0.6').attempt(asTyped('ts join 10.0.0.5', [output]));
    expect(refused.output).to.match(/lacks the locale de_DE\.UTF-8.*Nothing was changed.*locale-gen/s);
    const generate = advised('locale-gen', refused.output);
    await Promise.all(site.hosts.slice(1).map((host) => host.run(`${ENABLE_LOCALE}; ${generate}`)));
  });

  it("cannot join without a place for the master's tablespace", async () => {
    const first = site.host('10.0.0.5');
    const invitation = await first.run(`install -d -o postgres -m 700 /srv/fast
      ${PSQL} "CREATE TABLESPACE fast LOCATION '/srv/fast'"; ts invite`);
    const { output } = await site.host('10.0.0.6').attempt(asTyped('ts join 10.0.0.5', [invitation]));
    await Promise.all(site.hosts.slice(1).map((host) => host.run(advised('install postgres', output))));
  });

  it('form a cluster, and keep their WAL directories', async () => {
    const first = site.host('10.0.0.5');
    await first.run(`${PSQL} 'CREATE TABLE orders AS SELECT generate_series(1, 1000)'`);
    for (const host of site.hosts.slice(1)) await site.join(host, first);
    await site.settle();
    await site.host('10.0.0.6').run(`ts switchover 10.0.0.6; ${PSQL} 'INSERT INTO orders VALUES (0)'`);
    await first.until('pg_isready -h 10.0.0.100');
    for (const { address, data } of PLACES) {
      await site.host(address).until(`${PSQL} 'SELECT count(*) FROM orders' | grep -x 1001`);
      expect(await site.host(address).run(`readlink ${data}/pg_wal`)).to.equal(`${WAL}\n`);
    }
  });

  it('lose the drop-in with the package', async () => {
    await site
      .host('10.0.0.7')
      .run(`test -e ${DROP_INS}/50-setup-5432.conf; apt-get purge -y quorate; test ! -e ${DROP_INS}`);
  });
});
