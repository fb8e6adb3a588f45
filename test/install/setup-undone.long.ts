import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite, POSTGRES_PACKAGES } from './site.js';

/** What an operator would compare. The order of the settings is not stable. */
const STATE = `cat /etc/redis/redis.conf; find /etc/redis /etc/quorate /var/lib/quorate -type f | sort
redis-cli CONFIG GET '*' | paste - - | sort
nft list tables; systemctl list-units --plain --no-legend --state=active 'quorate*'; systemctl is-enabled quorated || true`;

describe('ts setup on a stock host', function () {
  this.timeout(600_000);
  let site: InstallSite;
  let host: DebianHost;

  before(async () => {
    site = await InstallSite.open(undefined, { hosts: 1 });
    host = site.host('10.0.0.5');
    await host.run('apt-get install -y redis-server');
    await site.installQuorate();
  });

  after(() => site?.close());

  it('says beforehand if a container forbids the system call that keeps a starting server closed', async () => {
    const filter = 'systemd-run --pipe --quiet -p SystemCallFilter=~pidfd_getfd -p SystemCallErrorNumber=EPERM';
    expect(await host.run(`${filter} ts setup --dry-run`)).to.include('fenced but not closed (pidfd_getfd:');
    expect(await host.run('ts setup --dry-run')).not.to.include('not closed');
  });

  it('leaves the host as it was if it fails after the monitor has started, and succeeds once the cause is gone', async () => {
    // The operator's own limit keeps a lone server from accepting writes.
    await host.run('redis-cli SET kept yes; redis-cli CONFIG SET min-replicas-to-write 1');
    const before = await host.run(STATE);
    for (const option of ['', '--tls']) {
      const { code, output } = await host.attempt(`ts setup --yes --timeout 15 ${option}`);
      expect(output).to.match(/is not ready yet.*\nNothing was changed/);
      expect([code, await host.run(STATE)]).to.deep.equal([1, before]);
    }
    await host.run('redis-cli CONFIG SET min-replicas-to-write 0; redis-cli -e SET later yes');
    await host.run('systemctl restart redis-server');
    await host.until('redis-cli -e SET restarted yes');
    await host.run('ts setup --yes');
    expect(await host.run('REDISCLI_AUTH=$(cat /etc/quorate/redis-password) redis-cli GET kept')).to.equal('yes\n');
  });
});

const PSQL = 'cd /; runuser -u postgres -- psql -XAtc';

const POSTGRES_STATE = `cat /etc/postgresql/15/main/pg_hba.conf /var/lib/postgresql/15/main/postgresql.auto.conf
ls /etc/postgresql/15/main /var/lib/postgresql/15; find /etc/quorate /var/lib/quorate -type f; nft list tables
${PSQL} "select pg_is_in_recovery(), array(select rolname from pg_roles order by 1), (select count(*) from pg_replication_slots), current_setting('ssl_cert_file')"`;

describe('ts setup on a stock host with PostgreSQL', function () {
  this.timeout(600_000);
  let site: InstallSite;

  after(() => site?.close());

  it('takes the server back from its agent if it is interrupted', async () => {
    site = await InstallSite.open(POSTGRES_PACKAGES, { hosts: 1 });
    const host = site.host('10.0.0.5');
    await host.run('apt-get install -y postgresql');
    await site.installQuorate();
    const before = await host.run(POSTGRES_STATE);
    for (const option of ['', '--tls']) {
      // The command is held until the agent has prepared the server, so that it cannot end before the signal.
      const { output } = await host.attempt(`ts setup --yes ${option} & command=$!
      until systemctl is-active --quiet quorated; do sleep 0.05; done; kill -STOP $command
      until ts show server > /dev/null 2>&1; do sleep 0.5; done; kill -TERM $command; kill -CONT $command; wait $command`);
      expect(output).to.match(/interrupted.*\nNothing was changed/);
      expect(await host.run(POSTGRES_STATE)).to.equal(before);
    }
    await host.run(`systemctl restart postgresql; ${PSQL} 'create table later ()'`);
  });
});
