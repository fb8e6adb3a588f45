import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite, POSTGRES_PACKAGES } from './site.js';

const PSQL = 'env -C / runuser -u postgres -- psql -XAt -c';

describe('ts setup --tls on a cluster of PostgreSQL servers that was set up without it', function () {
  this.timeout(400_000);
  let site: InstallSite;
  let master: DebianHost;

  /** Gives the server a certificate of its own for the duration of the script. */
  const withOwnCertificate = (host: DebianHost, script: string) =>
    host.attempt(`cp /etc/ssl/certs/ssl-cert-snakeoil.pem /etc/ssl/own.pem
      ${PSQL} "alter system set ssl_cert_file = '/etc/ssl/own.pem'" -c 'select pg_reload_conf()'
      until ${PSQL} 'show ssl_cert_file' | grep own.pem; do sleep 0.1; done
      ${script} || true
      ${PSQL} 'alter system reset ssl_cert_file' -c 'select pg_reload_conf()'
      until ${PSQL} 'show ssl_cert_file' | grep snakeoil; do sleep 0.1; done`);

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(POSTGRES_PACKAGES);
    const edit = (script: string) => script.replace('redis-server', 'postgresql').replace(/^ts switchover.*/m, '');
    await site.follow('README.md#Quick start', edit);
    master = site.host('10.0.0.5');
    await master.run(`${PSQL} 'create table kept ()'`);
  });
  after(() => site?.close());

  it('is refused, and after a release and a purge would leave a server its own certificate', async () => {
    expect((await master.attempt('ts setup --tls --yes')).output).to.include('tls.md#an-existing-cluster');
    await site.follow('docs/guides/uninstall.md', (script) => script.replace('ts release', '$& --force'));
    await site.installQuorate();
    const { output } = await withOwnCertificate(master, 'ts setup --tls --dry-run');
    expect(output).to.include('keeps its own certificate /etc/ssl/own.pem').and.not.to.include('issued-');
  });

  it('works after the steps in the guide, and the standbys keep their data', async () => {
    await master.run('ts setup --tls --yes; umask 077; echo AnyTokenOfTheOperatorsOwnChoice123 > token');
    await master.run('ts invite --hosts 2 --token-file token');
    const join = 'QUORATE_TOKEN=AnyTokenOfTheOperatorsOwnChoice123 ts join 10.0.0.5 --yes';
    const standbys = site.hosts.filter((host) => host !== master);
    expect((await withOwnCertificate(site.other(master), join)).output).to.include('has its own certificate');
    for (const host of standbys) expect(await host.run(join)).to.include('keep the data of PostgreSQL');
    await site.settle();
    for (const host of standbys)
      await host.until(`${PSQL} 'select conninfo from pg_stat_wal_receiver' | grep sslmode=verify-full`);
    await master.run('ts switchover 10.0.0.6');
    await site.settle();
    await site.host('10.0.0.6').run(`${PSQL} 'insert into kept default values'`);
  });
});
