import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import type { DebianHost } from '../debian-host.js';
import type { InstallSite } from '../site.js';
import { VOLUME_GUIDE, nfsHas, nfsWrite, openVolumeSite } from '../volume-site.js';

const ADDRESS = { database: '10.0.0.100', volume: '10.0.0.101', balancer: '10.0.0.102' };
const SITE_URL = 'https://app.example.org:8181';
const GET = `curl -fsS -m 20 --cacert /etc/ssl/certs/web.pem ${SITE_URL}`;
const PGDATA = '/var/lib/postgresql/15/main';
const PASSWORD = randomUUID();

const NOTIFICATIONS = `notifications:
  - { name: ops, type: mail, url: 'smtp://10.0.0.9', from: quorate@example.org, to: [ops@example.org] }
`;
const POSTGRES_SETUP = `install -m 600 -o postgres /mnt/database.key /etc/postgresql/
cat > /etc/postgresql/15/main/conf.d/site.conf <<END
ssl_cert_file = '/etc/ssl/certs/database.pem'
ssl_key_file = '/etc/postgresql/database.key'
archive_mode = on
archive_command = 'cp %p /mnt/archive/%f'
END
systemctl add-wants multi-user.target postgresql`;
const WEB_SETUP = `cat > /etc/nginx/sites-enabled/default <<END
server {
  listen 8181 ssl;
  ssl_certificate /etc/ssl/certs/web.pem;
  ssl_certificate_key /mnt/web.key;
  return 200 '\\$server_addr';
}
END
systemctl enable --now nginx`;

const certificate = (name: string, commonName: string, names: string): string =>
  `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=${commonName} \\
    -addext subjectAltName=${names} -keyout /mnt/${name}.key -out /mnt/${name}.pem`;
const asOwner = (sql: string): string => `cd /; runuser -u postgres -- psql -qAt -c "${sql}"`;
const asApp = (sql: string, mode = 'verify-full'): string =>
  `psql -qAt -c "${sql}" 'host=${ADDRESS.database} user=app password=${PASSWORD} connect_timeout=10
    sslmode=${mode} sslrootcert=/etc/ssl/certs/database.pem'`;
const order = (item: string): string => asApp(`insert into orders values ('${item}') on conflict do nothing`);

describe('the profile database-and-volume on seven stock hosts', function () {
  this.timeout(400_000);
  let site: InstallSite;

  before(async function () {
    this.timeout(1_200_000);
    site = await openVolumeSite(7);
  });
  after(() => site?.close());

  /** By the last number of its address: 5 and 6 have the database, 7 and 8 the volume, 9 and 10 the web servers. */
  const host = (n: number): DebianHost => site.host(`10.0.0.${n}`);
  const onEach = (numbers: readonly number[], script: string) => Promise.all(numbers.map((n) => host(n).run(script)));
  const settle = (group: string) => host(9).until(`ts show server --group ${group}`, 180_000);
  const awaitAddress = (n: number, address: string) => host(n).until(`ip -o address | grep ' ${address}/'`);

  async function holdersOf(address: string): Promise<readonly string[]> {
    const lists = await Promise.all(site.hosts.map((each) => each.run('ip -o address')));
    return site.hosts.filter((_, place) => lists[place]?.includes(` ${address}/`)).map((each) => each.address);
  }

  async function awaitReplayed(n: number, item: string): Promise<void> {
    await host(n).until(`${asOwner('table orders')} app | grep -x '${item}'`);
  }

  it('gives seven servers their roles and three virtual addresses in one file', async () => {
    await host(5).run(`${certificate('database', ADDRESS.database, `IP:${ADDRESS.database},IP:10.0.0.5,IP:10.0.0.6`)}
      ${certificate('web', 'app.example.org', 'DNS:app.example.org,IP:10.0.0.9,IP:10.0.0.10')}
      install -d -o postgres /mnt/archive`);
    const trust = `cp /mnt/*.pem /etc/ssl/certs/; echo ${ADDRESS.balancer} app.example.org >> /etc/hosts`;
    await Promise.all(site.hosts.map((each) => each.run(trust)));
    await host(9).run('systemd-run -u mailbox python3 -u -m smtpd -n -c DebuggingServer 10.0.0.9:25');
    await onEach([5, 6], POSTGRES_SETUP);
    await host(5).run('systemctl start postgresql@15-main');
    await host(6).run(`rm -r ${PGDATA}/*`);
    const files = { 'postgres-password': randomUUID() };
    await site.applyProfile('database-and-volume', { files, edit: (text) => text + NOTIFICATIONS });
    expect(await host(11).until('ts check config')).to.match(/is valid[^]*ready for \d virtual address/);
    for (const [group, address] of Object.entries(ADDRESS))
      await host(11).until(`ts status | grep '^${group} .* ${address}'`);
  });

  it('exports the volume at its virtual address to both web servers, and to nobody else', async () => {
    await site.follow(VOLUME_GUIDE);
    await host(9).run(nfsWrite('package'));
    await host(10).until(nfsHas('package'));
    expect((await host(11).attempt(nfsHas('package'))).output).to.include('NFS4ERR');
    expect(await holdersOf(ADDRESS.volume)).to.deep.equal(['10.0.0.7']);
  });

  it('replicates the files to the standby NFS server', async () => {
    await host(8).until('grep package /srv/volume/data/package');
  });

  it('configures the primary for replication, with TLS and a WAL archive', async () => {
    await awaitAddress(5, ADDRESS.database);
    await host(5).until(asOwner(`create role app login password '${PASSWORD}'`));
    await host(5).run(asOwner('create database app owner app'));
    const segment = await host(5).run(asOwner('select pg_walfile_name(pg_switch_wal())'));
    await host(5).until(`test -e /mnt/archive/${segment}`);
  });

  it('clones the standby, which streams over TLS and listens for the virtual address too', async () => {
    expect(await settle('database')).to.match(/^10\.0\.0\.6 +standby +10\.0\.0\.5 /m);
    const streams = 'select client_addr, state, ssl from pg_stat_replication join pg_stat_ssl using (pid)';
    await host(5).until(`${asOwner(streams)} | grep -Fx '10.0.0.6|streaming|t'`);
    expect(await host(6).run(asOwner('show listen_addresses'))).to.equal('*\n');
  });

  it('replicates a table and its removal, and refuses to create one on the standby', async () => {
    await host(5).run(asOwner('create table trial (n int)'));
    await host(6).until(asOwner('table trial'));
    await host(5).run(asOwner('drop table trial'));
    await host(6).until(`${asOwner("select to_regclass('trial') is null")} | grep -x t`);
    const { output } = await host(6).attempt(asOwner('create table trial (n int)'));
    expect(output).to.include('cannot execute CREATE TABLE in a read-only transaction');
    expect((await host(11).until('ts check replication --group database')).match(/^PASS/gm)).to.have.length(4);
  });

  it('has the database address on the primary only', async () => {
    expect(await holdersOf(ADDRESS.database)).to.deep.equal(['10.0.0.5']);
    expect(await host(11).until('ts show address --group database')).to.match(/100\/32 +10\.0\.0\.5 +10\.0\.0\.5 /);
  });

  it('admits only the web servers to the database, at its virtual address and over TLS', async () => {
    await onEach([9, 10], WEB_SETUP);
    await host(9).run(asApp('create table orders (item text primary key)'));
    await host(10).run(order('first'));
    expect((await host(9).attempt(asApp('table orders', 'disable'))).output).to.include('no pg_hba.conf entry');
    expect((await host(11).attempt(asApp('table orders'))).output).to.include('no pg_hba.conf entry');
    for (const n of [5, 9]) await host(n).until(`ts check access ${ADDRESS.database} --group database`);
  });

  it('passes TLS through HAProxy on port 8181, with a certificate for the name of the balancer', async () => {
    await settle('web');
    for (const n of [11, 8]) {
      await host(n).run(`ts print haproxy --group web --bind '*:8181' > /etc/haproxy/haproxy.cfg
        printf 'frontend health\\n bind :8404\\n mode http\\n no log\\n monitor-uri /healthz\\n' >> /etc/haproxy/haproxy.cfg
        systemctl enable --now haproxy`);
    }
    await settle('balancer');
    expect(await holdersOf(ADDRESS.balancer)).to.deep.equal(['10.0.0.11']);
    expect(await host(9).until(`ts check access ${SITE_URL} --group web`)).to.include('the certificate of a member');
    const { output } = await host(9).attempt(`ts check access https://${ADDRESS.balancer}:8181 --group web`);
    expect(output).to.include(`is not valid for ${ADDRESS.balancer}`);
  });

  it('reaches every port from every host, and lists the ports for the firewall', async () => {
    await host(11).until('ts status');
    const report = await host(11).until(
      'ts check cluster > report || true; cat report; test $(grep -c ^FAIL report) = 0',
    );
    expect(report).to.match(/^Firewall: .*5432, 8181/m);
  });

  it('sends new clients to the web servers in turn, and keeps each with its server', async () => {
    const servers = [await host(5).run(GET), await host(6).run(GET)];
    expect(servers).to.have.members(['10.0.0.9', '10.0.0.10']);
    for (const [place, server] of servers.entries())
      expect(await host(5 + place).run(`${GET}; ${GET}; ${GET}`)).to.equal(server.repeat(3));
  });

  it('moves a client to the other web server without an error, where it stays', async () => {
    const first = site.host(await host(5).run(GET));
    await first.run('systemctl stop nginx');
    const second = await host(5).run(GET);
    expect(second).to.not.equal(first.address);
    await first.run('systemctl start nginx');
    await settle('web');
    expect(await host(5).run(`${GET}; ${GET}; ${GET}`)).to.equal(second.repeat(3));
  });

  it('moves the address to the standby balancer when the active one is lost, while writes continue', async () => {
    await host(11).powerOff();
    await host(9).run(order('without a balancer'));
    await host(5).until(GET);
    await host(11).powerOn();
    await settle('balancer');
    expect(await holdersOf(ADDRESS.balancer)).to.deep.equal(['10.0.0.8']);
    await awaitReplayed(6, 'without a balancer');
  });

  it('promotes the standby when the primary host is lost, moves the address, and sends mail', async () => {
    await host(5).powerOff();
    await host(9).until(order('after the power cut'));
    await awaitAddress(6, ADDRESS.database);
    await host(9).until("journalctl -u mailbox | grep -F 'Subject: [database] 10.0.0.6:5432 is now the master'");
  });

  it('makes the former primary a standby, and leaves the address with the new one', async () => {
    await host(5).powerOn();
    await awaitReplayed(5, 'after the power cut');
    expect(await settle('database')).to.match(/^10\.0\.0\.5 +standby +10\.0\.0\.6 /m);
    expect(await holdersOf(ADDRESS.database)).to.deep.equal(['10.0.0.6']);
  });

  it('fails over when only PostgreSQL dies', async () => {
    await host(6).run(`kill -KILL $(head -1 ${PGDATA}/postmaster.pid)`);
    await awaitAddress(5, ADDRESS.database);
    await host(10).until(order('after the crash'));
    await awaitReplayed(6, 'after the crash');
    await settle('database');
  });

  it('takes the address and the writes from a primary that is cut off', async () => {
    site.partition([host(5)], site.hosts.slice(1));
    await awaitAddress(6, ADDRESS.database);
    expect(await holdersOf(ADDRESS.database)).to.deep.equal(['10.0.0.6']);
    const local = `psql 'host=127.0.0.1 user=app password=${PASSWORD} connect_timeout=5' -c 'update orders set item = item'`;
    expect((await host(5).attempt(local)).code).to.not.equal(0);
    await host(6).until(local);
    site.heal();
    await settle('database');
    expect(await host(9).until(asApp('select count(*) from orders'))).to.equal('4\n');
  });

  it('serves the files from the standby NFS server when the active one is lost, and takes that back as a replica', async () => {
    expect(await settle('volume')).to.match(/^10\.0\.0\.7 +master /m);
    await host(7).powerOff();
    await host(9).until(nfsHas('package'));
    await host(10).run(nfsWrite('update'));
    await host(7).powerOn();
    await host(7).until('grep update /srv/volume/data/update');
    await host(11).until('ts status');
    expect(await holdersOf(ADDRESS.volume)).to.deep.equal(['10.0.0.8']);
  });
});
