// A master, a slave and an arbitrator on stock hosts, with the shipped times. The application polls into its local
// Galera node, so the database shows who has worked, and when.

import { expect } from 'chai';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import type { GroupDocument } from '../../../src/api/group.js';
import { renderServerTable } from '../../../src/cli/tables/server-table.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { advised } from '../../kit/suggested-commands.js';
import type { DebianHost } from '../debian-host.js';
import { InstallSite } from '../site.js';

const INSTALLED = ['mariadb-server', 'galera-4', 'galera-arbitrator-4', 'nftables', 'curl'];
const CONFIRM_DELAY_MS = 60_000;
const TIMEOUT_MS = 120_000;

/** Only ssh, the application, Quorate and the ports that the Galera guide lists. */
const FIREWALL = `cat > /etc/nftables.conf <<END
table inet site {
  chain input {
    type filter hook input priority 0;
    iifname eth0 tcp flags syn / syn,ack tcp dport != { 22, 443, 8379, 26379, 3306, 4444, 4567, 4568 } drop
  }
}
END
systemctl enable --now nftables`;

const node = ({ address }: DebianHost): string => `cat > /etc/mysql/mariadb.conf.d/70-cluster.cnf <<END
[mysqld]
bind_address = 0.0.0.0
skip_name_resolve
binlog_format = ROW
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_cluster_name = appliance
wsrep_cluster_address = gcomm://10.0.0.5,10.0.0.6,10.0.0.7
wsrep_node_address = ${address}
END
install -Dm644 -t /etc/systemd/system/mariadb.service.d /usr/lib/quorate/conf/galera/quorate.conf
systemctl daemon-reload`;

const GARBD = `printf '%s\\n' 'GALERA_NODES="10.0.0.5:4567 10.0.0.6:4567"' GALERA_GROUP=appliance > /etc/default/garb
systemctl enable garb
systemctl restart garb`;

const APPLICATION = `cat > /usr/local/bin/poller <<'END'
/usr/lib/quorate/node -e 'http.createServer((_, response) => response.end(os.hostname())).listen(443)' &
while sleep 1; do mariadb -e "INSERT INTO app.polls (host, token) VALUES (@@hostname, $QUORATE_TOKEN)"; done
END
cat > /etc/systemd/system/poller.service <<END
[Service]
ExecStart=/usr/bin/quorate run --group appliance -- sh /usr/local/bin/poller
Restart=always
Delegate=yes
[Install]
WantedBy=multi-user.target
END
systemctl enable --now poller`;

const SCHEMA = `CREATE DATABASE app; USE app;
CREATE TABLE devices (id INT PRIMARY KEY, name TEXT);
INSERT INTO devices SELECT seq, MD5(seq) FROM seq_1_to_10000;
CREATE TABLE polls (id SERIAL PRIMARY KEY, host TEXT, token BIGINT, at TIMESTAMP(3) DEFAULT NOW(3));
CREATE USER quorate@'10.0.0.%' IDENTIFIED BY 'the password';
GRANT SUPER ON *.* TO quorate@'10.0.0.%'`;

describe('the arbitrator profile, with a Galera database,', function () {
  this.timeout(900_000);
  let site: InstallSite;
  let master: DebianHost;
  let slave: DebianHost;
  let arbitrator: DebianHost;

  const settle = async (): Promise<void> => {
    for (const host of site.hosts) for (const group of ['database', 'appliance']) await shows(host, group, /^ok\n/);
  };
  const expectSameData = async (): Promise<void> => {
    const last = await sql(master, 'SELECT MAX(id) FROM app.polls');
    const digest = `CHECKSUM TABLE app.devices; SELECT COUNT(*), SUM(id) FROM app.polls WHERE id <= ${last}`;
    expect(await sql(slave, digest)).to.equal(await sql(master, digest));
  };
  /** Follows the advice below the table, which must name the slave. */
  const bootstrapSlave = async (): Promise<void> => {
    const advice = /Bootstrap from \.6:3306.*galera_new_cluster/;
    for (const host of site.hosts) await shows(host, 'database', advice);
    const bootstrap = advised('galera_new_cluster', (await slave.attempt('ts show server --group database')).output);
    await arbitrator.run('systemctl stop garb');
    await slave.run(`sed -i '/^safe_to_bootstrap/s/0/1/' /var/lib/mysql/grastate.dat; ${bootstrap}`);
    await master.run('systemctl start mariadb');
    await arbitrator.run('systemctl start garb');
    await shows(master, 'database', /^ok\n/);
  };

  before(async () => {
    site = await InstallSite.open(['nftables'], { installed: INSTALLED });
    [master, slave, arbitrator] = [site.host('10.0.0.5'), site.host('10.0.0.6'), site.host('10.0.0.7')];
    // The first boot of an image enables every unit.
    const stop = 'systemctl disable --now mariadb.socket; systemctl stop mariadb';
    await Promise.all(site.hosts.map((host) => host.run(`${stop}\n${FIREWALL}`)));
    await arbitrator.run('systemctl disable mariadb');
    await site.installQuorate();
  });
  after(() => site?.close());

  it('begins with a master that has production data', async () => {
    await master.run(`${node(master)}\ngalera_new_cluster`);
    await sql(master, SCHEMA);
    await site.applyProfile('arbitrator', { files: { 'galera-password': 'the password' } });
    await master.run(APPLICATION);
    await shows(master, 'database', /^degraded\n[^]*\.5\S* active - - ok[^]*Members working: 1\/3/);
  });

  it('counts the members up as the arbitrator and the slave join through the documented ports', async () => {
    await arbitrator.run(GARBD);
    await shows(master, 'database', /\.7\S* arbitrator - - ok[^]*Members working: 2\/3/);
    await slave.run(`${node(slave)}\nsystemctl start mariadb\n${APPLICATION}`);
    await shows(master, 'database', /Members working: 3\/3\. 1 more may fail/);
    expect(await sql(slave, 'SELECT COUNT(*) FROM app.devices')).to.equal('10000');
  });

  it('shows the master and the slave as ACTIVE, and lets only the master work', async () => {
    await settle();
    for (const host of [master, slave])
      await shows(host, 'appliance', /\.5 master \.5 \.6 ACTIVE.*\n\.6 slave \.5 - ACTIVE[^]*Members ready: 3\/3/);
    await master.until('ts show server --group appliance --color always | grep -F "[32mACTIVE"');
    await polls(master);
    expect(await workers(master)).to.equal('ts01');
  });

  it('checks the hosts, and shows the latency between them', async () => {
    expect((await master.attempt('ts check cluster')).output)
      .to.match(/round trip/i)
      .and.not.match(/^fail/im);
    await master.until('ts show server 10.0.0.5:3306 --group database | grep -i "latency.*[0-9]"');
  });

  it('replicates each change of the configuration synchronously', async () => {
    for (const name of ['router', 'switch', 'firewall']) {
      await sql(master, `UPDATE app.devices SET name = '${name}' WHERE id = 1`);
      expect(await sql(slave, 'SELECT name FROM app.devices WHERE id = 1')).to.equal(name);
    }
  });

  it('stops and starts automatic takeover from the master', async () => {
    await master.run('ts pause --for 1h --reason maintenance');
    await shows(slave, 'appliance', /master \.5 \.6 ACTIVE.*\n\.6 slave \.5 - INACTIVE[^]*paused.*maintenance/);
    await slave.until('ts show server --group appliance --color always | grep -F "[90mINACTIVE"');
    await master.run('ts resume');
    await settle();
  });

  it('does not take over from a master that is back within the minute', async () => {
    await master.run('systemctl stop poller');
    await shows(slave, 'appliance', /Members ready: 2\/3[^]*It will be replaced if it stays down/);
    await sleep(CONFIRM_DELAY_MS / 4);
    await master.run('systemctl start poller');
    await polls(master);
    await settle();
    expect(await workers(master)).to.equal('ts01');
  });

  it('lets the slave take over at its own address after a minute, and stops the isolated master', async () => {
    const cutAtMs = Date.now();
    site.partition([master], [slave, arbitrator]);
    await shows(master, 'database', /^no-writes\n[^]*\.5\S* active - - non-primary/);
    await shows(slave, 'database', /^degraded\n[^]*A primary component has 2 of 3 members: \.6\S*, garbd/);
    await shows(slave, 'appliance', /\.6 master \.6 \.5 TAKEOVER[^]*Members ready: 2\/3/);
    expect(await isServing(master)).to.equal(false);
    await polls(slave);
    expect(await arbitrator.until('curl -s http://10.0.0.6:443')).to.equal('ts02');
    const first = await sql(slave, "SELECT UNIX_TIMESTAMP(MIN(at)) FROM app.polls WHERE host = 'ts02'");
    expect(1000 * Number(first) - cutAtMs).to.be.at.least(CONFIRM_DELAY_MS);
  });

  it('keeps the master FAILED after a reboot, while its database catches up', async () => {
    await master.powerOff();
    site.heal();
    await master.powerOn();
    await shows(master, 'database', /^ok\n/);
    await shows(master, 'appliance', /\.5 slave \.6 - FAILED.*\n\.6 master \.6 \.5 TAKEOVER/);
    await polls(slave);
    await expectSameData();
    expect(await workers(master)).to.equal('ts01 ts02');
  });

  it('returns the work to the master only on command', async () => {
    await master.run('ts rejoin --group appliance');
    await polls(master);
    await settle();
    expect(await workers(master)).to.equal('ts01 ts02 ts01');
  });

  it('restarts the database on each host in turn', async () => {
    const restart =
      'if systemctl -q is-enabled mariadb; then systemctl restart mariadb; else systemctl restart garb; fi';
    const output = await arbitrator.run(`ts rolling -- ssh {host} '${restart}'`);
    expect(output).to.include('10.0.0.5:3306 is desynced').and.include('All 3 hosts are done');
    await polls(master);
    await expectSameData();
  });

  it('names the node that stopped last after a full stop', async () => {
    await master.run('systemctl stop mariadb');
    await sql(slave, "INSERT INTO app.devices VALUES (20001, 'only on the slave')");
    await slave.run('systemctl stop mariadb');
    await shows(master, 'database', /^no-writes\n[^]*first stop \.7:4567/);
    await bootstrapSlave();
    expect(await sql(master, 'SELECT MAX(id) FROM app.devices')).to.equal('20001');
  });

  it('keeps the master working without the slave, and reports the lost redundancy', async () => {
    await slave.powerOff();
    await shows(master, 'database', /^degraded\n[^]*Members working: 2\/3\. No more may fail/);
    await shows(master, 'appliance', /^degraded\n[^]*Members ready: 2\/3/);
    await polls(master);
    await slave.powerOn();
    await settle();
  });

  it('keeps the master working without the arbitrator, and reports its loss', async () => {
    await arbitrator.powerOff();
    await shows(master, 'database', /\.7\S* arbitrator - - down[^]*No more may fail/);
    await shows(master, 'appliance', /^degraded\n[^]*Members ready: 2\/3/);
    await polls(master);
  });

  it('does not let the slave take over when it is the only member', async () => {
    await master.powerOff();
    await shows(slave, 'appliance', /^no-quorum\n[^]*\.6 slave \.5 - INACTIVE/);
    await sleep(1.25 * CONFIRM_DELAY_MS);
    expect(await isServing(slave)).to.equal(false);
    await shows(slave, 'database', /^no-writes\n[^]*non-primary[^]*Do not bootstrap yet: \.5:3306 cannot be queried/);
    await master.powerOn();
    await arbitrator.powerOn();
    await shows(slave, 'database', /^ok\n/);
  });

  it('names the node to bootstrap after all hosts have lost power', async () => {
    const nodes = [master, slave];
    // A boot would not complete while MariaDB waits for its last component.
    for (const host of nodes) await host.run('systemctl disable mariadb');
    await master.powerOff();
    await shows(slave, 'database', /A primary component has 2 of 3/);
    await sql(slave, "INSERT INTO app.devices VALUES (20002, 'only on the slave')");
    await Promise.all([slave.powerOff(), arbitrator.powerOff()]);
    await Promise.all(site.hosts.map((host) => host.powerOn()));
    await shows(master, 'database', /Do not bootstrap yet: (?:\S+ has not recorded its position.*){2}/);
    for (const host of nodes) await host.run('systemctl start --no-block mariadb');
    await shows(master, 'database', /Do not bootstrap yet: (?:\S+ is waiting for other members.*){2}/);
    for (const host of nodes)
      await host.run('systemctl stop --no-block mariadb; systemctl kill --kill-whom=main -s KILL mariadb');
    await bootstrapSlave();
    expect(await sql(master, 'SELECT MAX(id) FROM app.devices')).to.equal('20002');
    await expectSameData();
  });

  it('keeps a copy of the database on the arbitrator, which never works', async () => {
    await arbitrator.run(`${node(arbitrator)}
      systemctl disable --now garb
      systemctl enable --now mariadb
      ts config set servers '[10.0.0.5, 10.0.0.6, 10.0.0.7]' --group database`);
    await shows(master, 'database', /^ok\n[^]*\.7\S* active - - ok/);
    await sql(master, "INSERT INTO app.devices VALUES (20003, 'after the copy')");
    expect(await sql(arbitrator, 'SELECT COUNT(*) FROM app.devices')).to.equal('10003');
    expect(await arbitrator.run('mariadb-dump --single-transaction app devices | tail -30')).to.include(
      'after the copy',
    );
    expect((await master.attempt('ts switchover 10.0.0.7 --group appliance')).output).to.include('E_UNKNOWN_SERVER');
  });
});

/** Waits until the group's health and table match. Columns are separated by one space, and hosts appear as `.5`. */
async function shows(host: DebianHost, group: string, pattern: RegExp): Promise<void> {
  const missing = async (): Promise<string | null> => {
    const document: GroupDocument = JSON.parse(
      await host.run(`curl -sSm5 http://${host.address}:8379/api/v1/groups/${group}`),
    );
    const text = `${document.state}\n${renderServerTable(document)}`.replaceAll('10.0.0', '').replace(/ +/g, ' ');
    return pattern.test(text) ? null : `\n${text}`;
  };
  const what = `a table on ${host.address} with ${pattern}`;
  await waitUntil({ what, timeoutMs: TIMEOUT_MS, timers, missing: () => missing().catch(String), everyMs: 500 });
}

/** Reads see every transaction that the cluster has committed. */
async function sql(host: DebianHost, statements: string): Promise<string> {
  return (await host.run(`mariadb -NBe "SET wsrep_sync_wait = 1; ${statements}"`)).trim();
}

/** Waits for a new poll by the host's application. */
async function polls(host: DebianHost): Promise<void> {
  const query = `SELECT id FROM app.polls WHERE host = @@hostname AND at > FROM_UNIXTIME(${Date.now() / 1000})`;
  await host.until(`mariadb -NBe '${query}' | grep .`, TIMEOUT_MS);
}

/** The hosts that have polled, in turn. Two that worked at once would alternate. */
async function workers(host: DebianHost): Promise<string> {
  const names = (await sql(host, 'SELECT host FROM app.polls ORDER BY at')).split('\n');
  return names.filter((name, index) => name !== names[index - 1]).join(' ');
}

async function isServing(host: DebianHost): Promise<boolean> {
  return (await host.run('ss -Hltn sport = 443')) !== '';
}
