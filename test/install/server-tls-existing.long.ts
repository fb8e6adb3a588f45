import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';
import { BACKPORTS } from './stock-debian.js';

const VALKEY = 'valkey-cli -e --no-auth-warning -a $(cat /etc/quorate/redis-password)';
const VERIFYING = `${VALKEY} --tls --cacert /etc/quorate/ca.pem`;
const SET_UP = 'ts setup 10.0.0.5 10.0.0.6 10.0.0.7 --tls --group telemetry --token-file token --assume-new --yes';

describe('ts setup --tls on a cluster of Valkey servers that was set up without it', function () {
  this.timeout(400_000);
  let site: InstallSite;
  let master: DebianHost;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open([`valkey-server/${BACKPORTS}`, 'nftables']);
    const edit = (script: string) => script.replace('redis-server', 'valkey-server').replace(/^ts switchover.*/m, '');
    await site.follow('README.md#Quick start', edit);
    master = site.host('10.0.0.5');
    await master.until(`${VALKEY} SET first kept`);
    for (const host of site.hosts) await host.run('umask 077; echo AnyTokenOfTheOperatorsOwnChoice123 > token');
  });
  after(() => site?.close());

  it('is refused on every host', async () => {
    for (const host of site.hosts)
      expect((await host.attempt(SET_UP)).output).to.match(/set up without TLS.*\n.*tls.md#an-existing-cluster/);
  });

  it('works after the steps in the guide, with one command on all hosts, and keeps the data', async () => {
    await site.follow('docs/guides/uninstall.md', (script) => script.replace('ts release', '$& --force'));
    await site.installQuorate();
    expect((await master.attempt('ts setup --tls --yes')).output).to.match(/could not reconnect.*\n.*Stop them/);
    const replicas = site.hosts.filter((host) => host !== master);
    for (const host of replicas) await host.run('systemctl stop valkey-server');
    await master.run(SET_UP);
    await Promise.all(replicas.map((host) => host.run(`systemctl start valkey-server; ${SET_UP}`)));
    await site.settle();
    await master.run(`${VERIFYING} SET second kept`);
    for (const host of site.hosts) await host.until(`${VERIFYING} MGET first second | grep -cx kept | grep -x 2`);
  });

  it('then switches over to and from a host that has not installed a new authority yet', async () => {
    const behind = site.host('10.0.0.7');
    await behind.run(
      'cp /etc/quorate/ca.pem first-ca.pem; systemctl stop quorate-members.path quorate-members.service',
    );
    expect((await master.attempt('ts rotate authority --timeout 5')).output).to.include('not installed on');
    for (const host of site.hosts.slice(0, 2))
      await host.until(
        'grep -c BEGIN /etc/quorate/authorities.pem /etc/quorate/issued-telemetry.pem | grep -c :2 | grep 2',
      );
    // A monitor loads its new certificate a moment later.
    for (const host of site.hosts.slice(0, 2)) await host.until(`ts config show --monitor ${host.address}`);
    for (const address of ['10.0.0.7', '10.0.0.6']) {
      await master.run(`ts switchover ${address}`);
      await site.settle();
    }
    await behind.run('systemctl start quorate-members.path');
    for (const host of site.hosts)
      await host.until(
        'cmp /etc/quorate/ca.pem /etc/quorate/authorities.pem && test $(grep -c BEGIN /etc/quorate/issued-telemetry.pem) = 2',
      );
    await site.host('10.0.0.6').run(`${VERIFYING} SET third kept`);
    await behind.until(`${VERIFYING} GET third | grep -x kept`);
  });

  it('revokes the credentials of a host when it is removed', async () => {
    const host = site.host('10.0.0.7');
    const ask = 'ts config set down_after 6s --dry-run --monitor 10.0.0.5';
    const digests = 'sha256sum /etc/quorate/ca.key /etc/quorate/secret';
    await host.run(`ts rotate save; ${ask}`);
    const known = (await host.run(digests)).trim().split('\n');
    expect(await master.run('ts remove host 10.0.0.7 --force')).to.include('Revoking the credentials of 10.0.0.7');
    for (const each of site.hosts.slice(0, 2)) {
      await each.until("! ts status | grep -E 'has been removed|is outdated'");
      for (const line of known) expect(await each.run(digests)).not.to.include(line);
    }
    // The removed host no longer trusts what it cannot verify, so it gets the new certificate of the authority.
    await host.run('scp 10.0.0.5:/etc/quorate/ca.pem /etc/quorate/');
    expect((await host.attempt(ask)).output).to.include('E_UNAUTHORIZED');
  });

  it('takes that host back, and a client with the first authority verifies it after two rotations', async () => {
    const host = site.host('10.0.0.7');
    await host.run('apt-get purge -y quorate; apt-get install -y ./quorate.deb');
    await master.run('ts invite --token-file token');
    await host.run('ts join 10.0.0.5 --token-file token --replace-data --yes; ts rotate certificate --force');
    await site.settle();
    await host.run(`${VERIFYING.replace('/etc/quorate/ca.pem', 'first-ca.pem')} GET third | grep -x kept`);
  });
});
