// The steps of docs/guides/two-hosts.md.

import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';

const REDIS = 'timeout 10 redis-cli -e --no-auth-warning -a $(cat /etc/quorate/redis-password)';
const PSQL = 'cd /; timeout 10 runuser -u postgres -- psql -qAt -c';
const WRITES = [`${REDIS} INCR count`, `${PSQL} 'UPDATE counter SET count = count + 1'`];
const WRITE = WRITES.join('\n');
const READ = `${REDIS} GET count; ${PSQL} 'TABLE counter'`;
/** Takes longer than a lease and `down_after` together. */
const KEEP_WRITING = `for n in $(seq 24); do ${WRITE}; sleep 0.5; done`;

describe('two stock Debian hosts with a fixed master for Redis and PostgreSQL', function () {
  this.timeout(400_000);
  this.bail(true);
  let site: InstallSite;
  let first: DebianHost;
  let second: DebianHost;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(['nftables'], { hosts: 2, installed: ['redis-server', 'postgresql', 'nftables'] });
    [first, second] = [site.host('10.0.0.5'), site.host('10.0.0.6')];
    await site.installQuorate();
    // Hosts from one image would have the same system identifier.
    await second.run('pg_dropcluster --stop 15 main && pg_createcluster --start 15 main');
    await first.run(`${PSQL} 'CREATE TABLE counter AS SELECT 0 AS count'; ts setup --yes`);
    await site.join(second, first);
    for (const group of ['redis', 'postgres']) await first.run(`ts config set fixed_master true --group ${group}`);
    await first.until('test $(ts why | grep -c "fixed master") = 2');
    await site.settle();
  });
  after(() => site?.close());

  async function expectNoWrites(host: DebianHost): Promise<void> {
    for (const write of WRITES) expect((await host.attempt(write)).code, write).not.to.equal(0);
  }

  it('keep one master, which accepts every write, when the link between them fails', async () => {
    site.partition([first], [second]);
    await first.run(KEEP_WRITING);
    await expectNoWrites(second);
    expect((await second.attempt('ts status')).output.replace(/\s+/g, ' ')).to.include(
      'The master may still be serving',
    );
    site.heal();
    await site.settle();
  });

  it('start the master again while the other host is off', async () => {
    await second.powerOff();
    await first.run(KEEP_WRITING);
    await first.reboot();
    await first.until(WRITE);
    await second.powerOn();
    await site.settle();
  });

  it('keep what the master has accepted alone when it restarts beside a stale replica', async () => {
    await first.run(`${REDIS} CONFIG SET appendonly yes; echo 'appendonly yes' >> /etc/redis/redis.conf`);
    site.partition([first], [second]);
    await first.run(KEEP_WRITING);
    const counts = await first.run(READ);
    // The kernel would deliver the pending stream once the link is back.
    await second.run(`${REDIS} CLIENT KILL TYPE master`);
    await first.powerOff();
    site.heal();
    await first.powerOn();
    await site.settle();
    expect(await first.run(READ)).to.equal(counts);
    await first.run(WRITE);
  });

  it('replace a stopped master only by command', async () => {
    await first.run('systemctl stop redis-server');
    await second.until('ts show server --group redis | grep fixed_master');
    await expectNoWrites(second);
    await second.run(`ts failover --group redis; ${REDIS} INCR count`);
    await first.run('systemctl start redis-server');
    await site.settle();
  });

  it('move the masters off a host that shuts down', async () => {
    await first.shutDown();
    await second.run(KEEP_WRITING);
    await first.powerOn();
    await site.settle();
  });

  it("take over by command when the master's host is lost", async () => {
    const counts = await second.run(READ);
    await first.until(`test "$(${READ})" = '${counts.trim()}'`);
    await second.powerOff();
    await first.until('test $(ts reset-cluster --dry-run | grep -c "would be promoted") = 2');
    await expectNoWrites(first);
    await first.run('ts reset-cluster --yes');
    expect(await first.run(READ)).to.equal(counts);
    await first.run(WRITE);
  });

  it('keep the old master fenced when it returns, and take it back as a replica', async () => {
    await second.powerOn();
    await expectNoWrites(second);
    await second.until('ts show server 2>&1 | grep removed');
    await expectNoWrites(second);
    await first.run('ts add host 10.0.0.6');
    await site.settle();
    await second.powerOff();
    await first.run(KEEP_WRITING);
  });
});
