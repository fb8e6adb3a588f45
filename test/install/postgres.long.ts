import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite, POSTGRES_PACKAGES } from './site.js';
import { waitFor } from '../kit/wait-for.js';

const GUIDE = 'docs/guides/postgresql.md';
const HOOK_TIMEOUT_MS = 900_000;
const SETTLE_TIMEOUT_MS = 90_000;
const DATA = '/var/lib/postgresql/15/main';
const TABLESPACE = '/srv/fast';
const PID = `$(head -1 ${DATA}/postmaster.pid)`;
const ANY_MASTER = 'host=10.0.0.5,10.0.0.6,10.0.0.7 target_session_attrs=read-write';
const COUNT = "select count(*) from orders where item like 'item %'";

/** The rows of the guide's table: what `start` is, in which unit the server then runs, and how its log is read. */
const STARTS = [
  {
    address: '10.0.0.5',
    start: "[pg_ctlcluster, '15', main, start]",
    stop: '[systemctl, stop, postgresql@15-main]',
    unit: 'postgresql@15-main',
    log: 'cat /var/log/postgresql/*.log',
  },
  {
    address: '10.0.0.6',
    start: '[/usr/local/sbin/start-postgres]',
    unit: 'quorate-postgres',
    log: 'journalctl -b -u quorate-postgres -o cat',
  },
  { address: '10.0.0.7', start: null, unit: 'quorate-postgres', log: `cat ${DATA}.quorate/server.log` },
];
/** It stays in the foreground, unlike the other commands. */
const OWN_COMMAND = `#!/bin/sh
exec setpriv --reuid=postgres --regid=postgres --init-groups \\
  /usr/lib/postgresql/15/bin/postgres -D ${DATA} --config-file=/etc/postgresql/15/main/postgresql.conf`;

describe('three stock Debian hosts, installed as the guide for PostgreSQL says', () => {
  let site: InstallSite;
  let isSupervised = true;

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    site = await InstallSite.open(POSTGRES_PACKAGES);
    await site.follow(`${GUIDE}#Install`);
  });
  after(() => site?.close());
  afterEach(() => (isSupervised ? settle() : undefined));

  const settle = () => site.settle(SETTLE_TIMEOUT_MS);
  const sql = async (to: string, statement: string): Promise<string> =>
    (await site.host('10.0.0.7').run(`psql -qAt '${to} user=app connect_timeout=5' -c "${statement}"`)).trim();
  const master = async (): Promise<DebianHost> => site.host(await sql(ANY_MASTER, 'select host(inet_server_addr())'));

  async function awaitOtherThan(old: DebianHost): Promise<void> {
    await waitFor('another master', async () => (await master().catch(() => old)) !== old, 60_000);
  }

  async function switchTo({ address }: Pick<DebianHost, 'address'>): Promise<void> {
    const others = site.hosts.map((host) => host.address).filter((each) => each !== address);
    await site.host(address).run(`ts add server ${address} ${others.join(' ')}`);
    await settle();
  }

  it('preview the changes, and then become a cluster with the data of the first', async () => {
    const output = await site.follow(`${GUIDE}#Start`);
    expect(output).to.include('create the role quorate');
    expect(output.match(/clone the master's database/g)).to.have.length(2);
    expect(output.match(/^PASS/gm)).to.have.length(6);
    for (const host of site.hosts) {
      expect(await sql(`host=${host.address}`, COUNT)).to.equal('100000');
      expect(await host.run('ts check config /etc/quorate/quorate.yaml')).to.match(/^\S+ is valid: [^\n]*\n$/);
      expect(await host.run('stat -c %a /etc/postgresql/15/main/pg_hba.conf')).to.equal('640\n');
    }
  });

  it('perform a switchover', async () => {
    await site.follow(`${GUIDE}#Switchover`);
    expect((await master()).address).to.equal('10.0.0.6');
  });

  it('replace a master that is killed, and rejoin it as a standby', async () => {
    await site.follow(`${GUIDE}#Test a failover`);
    expect((await master()).address).to.not.equal('10.0.0.6');
    // Debian's start command polls the server only occasionally.
    const unit = () => site.host('10.0.0.6').attempt('systemctl is-active postgresql@15-main');
    await waitFor('the unit of the server', async () => (await unit()).output === 'active\n');
  });

  it('save the diverged writes of a former master, and rewind it', async () => {
    const old = await master();
    await old.run(`nft 'table ip cut { chain out { type filter hook output priority 0; oif eth0 tcp sport 5432 drop; }; }'
      psql 'host=${old.address} user=app' -c "insert into orders (item) values ('alone')"
      kill -KILL ${PID}`);
    await awaitOtherThan(old);
    await old.run('nft delete table ip cut');
    await settle();
    const [id = 'none'] = /^\d{8}T\S+/m.exec(await old.run('ts lost list')) ?? [];
    expect(await old.run(`ts lost show ${id}`)).to.match(/^app +public\.orders +1 /m);
    expect(await old.run(`ts lost show ${id} --csv orders`)).to.match(/^id,item\n\d+,alone\n$/);
    expect(await old.run('journalctl -u quorate-postgres -o cat')).to.include('server rewound');
    await (await master()).run(
      `cd / && runuser -u postgres -- psql <<'END'\n${await old.run(`ts lost show ${id} --sql`)}END`,
    );
    expect(await sql(ANY_MASTER, "select count(*) from orders where item = 'alone'")).to.equal('1');
    expect(await sql(ANY_MASTER, "select nextval('orders_id_seq') > max(id) from orders")).to.equal('t');
  });

  it('rejoin a killed master whose port was blocked, because its agent was down', async () => {
    const old = await master();
    await old.run(`systemctl stop quorate-postgres && kill -KILL ${PID}`);
    await awaitOtherThan(old);
    await old.run('nft list table inet quorate && systemctl start quorate-postgres');
  });

  it('rejoin a killed master whose watchdog is armed by a renewal that had timed out', async () => {
    const old = await master();
    // Of the two instances, the one that renews is the first to have an unread request.
    const stalled = await old.run(`pkill -STOP -x quorate-block
      until pid=$(ss -xpH | awk '$3 > 0' | grep -oP '^.*?"quorate-block",pid=\\K\\d+'); do sleep 0.1; done
      pgrep -x quorate-block | grep -vx $pid | xargs kill -CONT
      kill -KILL ${PID}; printf $pid`);
    await awaitOtherThan(old);
    await settle();
    await old.run(`kill -CONT ${stalled}; while test -e /proc/${stalled}; do sleep 0.1; done`);
    await waitFor('a reader', async () => (await sql(`host=${old.address}`, COUNT)) === '100000', SETTLE_TIMEOUT_MS);
  });

  it('replace a hung master', async () => {
    const old = await master();
    await old.run(`kill -STOP ${PID} $(cat /proc/${PID}/task/*/children)`);
    await awaitOtherThan(old);
  });

  it('leave the server alone when the agent is restarted or killed', async () => {
    const host = await master();
    const pid = await host.run(`echo ${PID}`);
    for (const command of ['restart', 'kill --kill-whom=main --signal=KILL']) {
      await host.run(`systemctl ${command} quorate-postgres && sleep 3`);
      await settle();
    }
    expect(await master()).to.equal(host);
    expect(await host.run(`echo ${PID}`)).to.equal(pid);
  });

  it('keep a standby down that the operator has stopped, and clone it when its directory is emptied', async () => {
    const host = site.other(await master());
    await host.run(`systemctl stop postgresql@15-main && sleep 4 && test ! -e ${DATA}/postmaster.pid`);
    await host.run(`find ${DATA} -mindepth 1 -delete`);
    await settle();
    expect(await sql(`host=${host.address}`, COUNT)).to.equal('100000');
  });

  it('resume a clone after a power cut, including a tablespace', async () => {
    const first = await master();
    const host = site.other(first);
    for (const each of site.hosts) await each.run(`install -d -o postgres -g postgres ${TABLESPACE}`);
    await first.run(`cd / && runuser -u postgres -- psql -v ON_ERROR_STOP=1 app <<END
      create tablespace fast owner app location '${TABLESPACE}';
      set role app;
      create table large tablespace fast as select n, repeat(md5(n::text), 30) as text from generate_series(1, 60000) as n;
      vacuum freeze large;\nEND`);
    await first.run('tc qdisc add dev eth0 root tbf rate 80mbit burst 256kb latency 20ms');
    await host.run(`systemctl stop postgresql@15-main && find ${TABLESPACE} ${DATA} -mindepth 1 -delete
      until test $(du -sm ${TABLESPACE} | cut -f1) -gt 30; do sleep 0.1; done
      echo mine > ${TABLESPACE}/notes.txt; sync`);
    await host.cutPower();
    await first.run('tc qdisc del dev eth0 root');
    await settle();
    const sum = 'select sum(hashtext(n || text)) from large';
    expect(await sql(`host=${host.address}`, sum)).to.equal(await sql(ANY_MASTER, sum));
    const [, reused] = /reusedBytes\D+(\d+)/.exec(await host.run('journalctl -b -u quorate-postgres -o cat')) ?? [];
    expect(Number(reused)).to.be.above(25_000_000);
    expect(await host.run(`readlink ${DATA}/pg_tblspc/*`)).to.equal(`${TABLESPACE}\n`);
    expect(await host.run(`cat ${TABLESPACE}/notes.txt`)).to.equal('mine\n');
    await sql(ANY_MASTER, 'drop table large');
    await sql(ANY_MASTER, 'drop tablespace fast');
  });

  it('serve clients by a list of hosts, by a virtual address, and through PgBouncer without an error in a switchover', async () => {
    await site.follow(`${GUIDE}#Clients`);
    const client = site.host('10.0.0.7');
    await client.run(`echo "insert into orders (item) values ('pooled')" > write.sql`);
    const old = await master();
    const writes = client.run('pgbench -n -f write.sql -R 20 -T 10 -h 10.0.0.7 -p 6432 -U app app');
    await Promise.all([writes, old.run('sleep 2 && ts switchover')]);
    await settle();
    expect(await master()).to.not.equal(old);
    expect(await sql('host=10.0.0.100', 'select pg_is_in_recovery()')).to.equal('f');
  });

  it('replicate synchronously when configured to', async () => {
    await site.follow(`${GUIDE}#Synchronous replication`);
    await waitFor('the setting', async () =>
      (await sql(ANY_MASTER, 'show synchronous_standby_names')).startsWith('ANY 1 '),
    );
  });

  it('rotate the password of the role without a failed write, and pause PgBouncer with the old one', async () => {
    const [client, other] = [site.host('10.0.0.7'), site.host('10.0.0.5')];
    const password = () => client.run('cat /etc/quorate/postgres-password');
    const old = await password();
    const failuresDuring = async (command: string): Promise<string> => {
      const writes = client.run(`until rm stop 2> /dev/null; do
        psql -q '${ANY_MASTER} user=app' -c "insert into orders (item) values ('rotated')" || echo failed; done`);
      const { code, output } = await other.attempt(command);
      await client.run('touch stop');
      expect(code, output).to.equal(0);
      return writes;
    };
    expect(await failuresDuring('ts rotate password')).to.equal('');
    const former = await master();
    await former.run('ts switchover');
    await settle();
    expect(await former.run('journalctl -u quorate-postgres -o cat | grep PAUSE | tail -1')).to.include(
      '"result":"done"',
    );
    await client.run(`ts rotate save
      sed -i "s/^\\"quorate\\" .*/\\"quorate\\" \\"$(cat /etc/quorate/postgres-password)\\"/" /etc/pgbouncer/userlist.txt
      systemctl reload pgbouncer`);
    expect(await password()).to.not.equal(old);
    expect(await failuresDuring('ts rotate password --finish && ts rotate secret')).to.equal('');
  });

  it('recover from a reboot of the master', async () => {
    await (await master()).reboot();
  });

  it('recover from a power cut of all hosts, with every commit', async () => {
    await sql(ANY_MASTER, "insert into orders (item) values ('last')");
    await Promise.all(site.hosts.map((host) => host.cutPower()));
    await settle();
    expect(await sql(ANY_MASTER, "select count(*) from orders where item = 'last'")).to.equal('1');
  });

  for (const { address, start, stop = '[]', unit, log } of STARTS) {
    it(`start a server by ${start ?? 'pg_ctl'}: after a crash, after a switchover, and at a boot`, async () => {
      const host = site.host(address);
      await host.run(`echo '${OWN_COMMAND}' > /usr/local/sbin/start-postgres && chmod +x /usr/local/sbin/start-postgres
        sed -i "${start === null ? '/ start: /d' : `s|^\\( *\\)start: .*|\\1start: ${start}\\n\\1stop: ${stop}|`}" /etc/quorate/quorate.yaml
        echo ${unit === 'quorate-postgres' ? 'manual' : 'auto'} > /etc/postgresql/15/main/start.conf
        systemctl restart quorate-postgres && sleep 3`);
      await settle();
      await host.run(`kill -KILL ${PID} && sleep 2`);
      await settle();
      await switchTo(host);
      await host.run('ts switchover');
      await settle();
      if (stop !== '[]') await host.run(`journalctl -u ${unit} --since -60s | grep 'Stopping '`);
      const pid = await host.run(`echo ${PID}`);
      await host.run('systemctl restart quorate-postgres && sleep 3');
      await settle();
      expect(await host.run(`echo ${PID}`)).to.equal(pid);
      await host.reboot();
      await settle();
      expect(await host.run(`cat /proc/${PID}/cgroup`)).to.include(`/${unit}.service`);
      expect(await host.run(`${log} | grep 'database system was' | tail -1`)).to.include('was shut down');
    });
  }

  it('have logged no bug and no failed start', async () => {
    for (const host of site.hosts) {
      const log = await host.run('journalctl -u quorated -u quorate-postgres -o cat');
      const alarming = /^.*(?:internal error: please report this bug|server failed to start|stop command failed).*$/gm;
      const lines = log.match(alarming) ?? [];
      expect(lines, lines.join('\n')).to.deep.equal([]);
    }
  });

  it('keep their master when Quorate is disabled as the guide says', async () => {
    await switchTo({ address: '10.0.0.5' });
    isSupervised = false;
    await site.host('10.0.0.5').run("ts pause --for 10m --reason 'without Quorate'");
    for (const host of site.hosts) await host.run('systemctl disable --now quorated quorate-postgres && sleep 5');
    await site.host('10.0.0.5').run(`rm ${DATA}/standby.signal && systemctl restart postgresql@15-main`);
    await site.host('10.0.0.5').run('/usr/lib/quorate/bin/quorate-open');
    await sql('host=10.0.0.5', "insert into orders (item) values ('without')");
  });
});
