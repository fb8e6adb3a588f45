// The life of three telemetry servers with Redis, as an operator's script would run it: each command on each host.

import { expect } from 'chai';
import type { Write } from '../../kit/lab/writes/write-history.js';
import { waitFor } from '../../kit/wait-for.js';
import type { DebianHost } from '../debian-host.js';
import { InstallSite } from '../site.js';

const REDIS = 'redis-cli -e --no-auth-warning -a $(cat /etc/quorate/redis-password)';
const HEADING = `Server    Role     Master    Replicas            Status    Last Changed
--------  -------  --------  ------------------  --------  --------------`;
const NOTIFIER = `notifications:
  - { name: notifier, type: program, command: [/usr/bin/logger, --tag, notifier, received] }`;

describe('three telemetry servers', function () {
  this.timeout(400_000);
  this.bail(true);
  let site: InstallSite;
  let ts01: DebianHost, ts02: DebianHost, ts03: DebianHost, ts04: DebianHost;
  let writes: () => readonly Write[];

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(['nftables'], { hosts: 4, installed: ['redis-server', 'nftables'] });
    [ts01, ts02, ts03, ts04] = [
      site.host('10.0.0.5'),
      site.host('10.0.0.6'),
      site.host('10.0.0.7'),
      site.host('10.0.0.8'),
    ];
    await site.installQuorate();
  });
  after(() => site?.close());

  /** Runs `ts add server` on each of the hosts that it lists, and expects this table after each. */
  async function addServer(list: readonly DebianHost[], rows: readonly string[]): Promise<void> {
    for (const host of site.hosts.filter((each) => list.includes(each))) {
      await host.run(`ts add server ${list.map(({ address }) => address).join(' ')}`);
      const table = (await host.until('ts show server')).split('\n').slice(0, 2 + rows.length);
      expect(table.join('\n').replace(/ +(?:\d+m:)?\d+s$/gm, '')).to.equal([HEADING, ...rows].join('\n'));
      expect(new Set(table.slice(2).map((row) => row.split(' ').at(-1)))).to.have.length(1);
    }
  }

  async function expectAllWritesOn(master: DebianHost): Promise<void> {
    const acknowledged = () => writes().filter(({ outcome }) => outcome === 'acknowledged');
    const before = acknowledged().length;
    const isNew = () =>
      acknowledged()
        .slice(before)
        .some(({ server }) => server === `${master.address}:6379`);
    await waitFor(`a write on ${master.address}`, isNew, 60_000);
    const values = acknowledged().map(({ value }) => String(value));
    const stored = new Set((await master.run(`${REDIS} SMEMBERS client-1`)).split('\n'));
    expect(values.filter((value) => !stored.has(value))).to.deep.equal([]);
  }

  it('begin as one server, which keeps its data', async () => {
    await ts01.run('redis-cli SET switch leaf01 && ts setup --group telemetry --yes');
    expect(await ts01.until('ts show server')).to.match(/^10\.0\.0\.5 +master +10\.0\.0\.5 +- +ok /m);
    expect(await ts01.run(`${REDIS} GET switch`)).to.equal('leaf01\n');
  });

  it('refuse a list with hosts that have not joined', async () => {
    const { code, output } = await ts01.attempt('ts add server 10.0.0.5 10.0.0.6 10.0.0.7');
    expect(code).to.equal(64);
    expect(output).to.include('10.0.0.6 has not joined the cluster').and.include('ts invite');
  });

  it('form a group with the same command on each host, and all show the same table', async () => {
    for (const host of [ts03, ts02]) await site.join(host, ts01);
    await addServer(
      [ts01, ts02, ts03],
      [
        '10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  ok',
        '10.0.0.6  replica  10.0.0.5  -                   ok',
        '10.0.0.7  replica  10.0.0.5  -                   ok',
      ],
    );
  });

  it('have read-only replicas with the data, on port 6379', async () => {
    for (const replica of [ts02, ts03]) {
      expect(await replica.run(`${REDIS} -p 6379 GET switch`)).to.equal('leaf01\n');
      expect((await replica.attempt(`${REDIS} SET switch other`)).output).to.include('READONLY');
    }
  });

  it('can each send notifications', async () => {
    const hosts = [ts01, ts02, ts03];
    for (const host of hosts)
      await host.run(`echo '${NOTIFIER}' >> /etc/quorate/quorate.yaml; systemctl reload quorated`);
    await ts01.run('ts config apply /etc/quorate/quorate.yaml');
    for (const host of hosts) await host.until('ts check notifications; journalctl -t notifier | grep received');
  });

  it('lead a client to the master, by a monitor on port 26379 of each host', async () => {
    for (const { address } of [ts01, ts02, ts03]) {
      const answer = await ts04.run(`redis-cli -h ${address} -p 26379 SENTINEL GET-MASTER-ADDR-BY-NAME telemetry`);
      expect(answer).to.equal('10.0.0.5\n6379\n');
    }
    writes = await site.write();
    await expectAllWritesOn(ts01);
  });

  it('show the details of one server', async () => {
    expect(await ts01.until('ts show server 10.0.0.7')).to.match(/Role:? +replica/);
  });

  it('keep their master and all writes when services restart', async () => {
    await ts01.run('systemctl restart quorated');
    await ts01.until('ts check quorum --local && ts show server');
    await ts02.run('systemctl restart redis-server');
    await ts02.until(`${REDIS} INFO replication | grep link_status:up && ts show server`);
    await expectAllWritesOn(ts01);
  });

  it('change the master by the order of the list, and the client follows without losing a write', async () => {
    await addServer(
      [ts02, ts01, ts03],
      [
        '10.0.0.5  replica  10.0.0.6  -                   ok',
        '10.0.0.6  master   10.0.0.6  10.0.0.5, 10.0.0.7  ok',
        '10.0.0.7  replica  10.0.0.6  -                   ok',
      ],
    );
    await expectAllWritesOn(ts02);
  });

  it('refuse to replace the master, with a command that makes it a replica', async () => {
    await site.join(ts04, ts01);
    const { output } = await ts01.attempt('ts add server 10.0.0.5 10.0.0.7 10.0.0.8');
    expect(output).to.include('E_IS_MASTER');
    await ts01.run(/ts add server .*/.exec(output)?.[0] ?? 'false');
    await expectAllWritesOn(ts01);
  });

  it('replace a replica that was shut down, with the same command on each host', async () => {
    await ts03.shutDown();
    await addServer(
      [ts01, ts02, ts04],
      [
        '10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.8  ok',
        '10.0.0.6  replica  10.0.0.5  -                   ok',
        '10.0.0.8  replica  10.0.0.5  -                   ok',
      ],
    );
    await ts04.until('ts status');
    await expectAllWritesOn(ts01);
    const monitors = await ts04.run('redis-cli -h 10.0.0.5 -p 26379 SENTINEL SENTINELS telemetry');
    expect(monitors).to.include('10.0.0.8').and.not.include('10.0.0.7');
  });

  it('add a listed host that is in the cluster, but not in the group', async () => {
    await ts01.run('ts remove host 10.0.0.8 --group telemetry --force');
    await ts02.run('ts add server 10.0.0.5 10.0.0.6 10.0.0.8');
    expect(await ts04.until('ts show server')).to.match(/^10\.0\.0\.8 +replica +10\.0\.0\.5 +- +ok /m);
  });

  it('detach the replaced server when it is turned on again', async () => {
    await ts03.powerOn();
    await ts03.until(`ts show server 2>&1 | grep removed && ! ${REDIS} INFO replication | grep link_status:up`);
    expect((await ts03.attempt(`${REDIS} SET switch other`)).code).not.to.equal(0);
  });

  it('lose nothing in a reset while all are healthy', async () => {
    expect(await ts01.run('ts reset-cluster')).to.include('nothing to remove');
    await expectAllWritesOn(ts01);
  });

  it('take backups on a schedule, and keep a state file and a log', async () => {
    await ts01.run("ts config set backup '{ interval: 5m }'");
    await ts01.until('ts backup list | grep -E "[0-9] +verified"');
    await ts01.run('ls /var/lib/quorate/state*; journalctl -u quorated -o cat | grep -c master-changed');
  });

  it('refuse writes but serve reads while both replicas are down, and resume when one returns', async () => {
    await ts02.run('systemctl stop redis-server');
    await ts01.until('ts show server | grep "no further failure allowed"');
    await ts04.run('systemctl stop redis-server');
    await waitFor('a refused write', () => writes().at(-1)?.code === 'NOREPLICAS', 60_000);
    expect(await ts01.run(`${REDIS} GET switch`)).to.equal('leaf01\n');
    await ts01.until('ts show server | grep "0 of 1"');
    await ts02.run('systemctl start redis-server');
    await expectAllWritesOn(ts01);
    await ts04.run('systemctl start redis-server');
    await ts04.until('ts show server');
  });

  it('fence a master that is cut off, and promote a replica', async () => {
    site.partition([ts01], [ts02, ts03, ts04]);
    await ts02.until("ts show server | grep -E '^10.0.0.[68] +master .* degraded'");
    expect((await ts01.attempt(`timeout 5 ${REDIS} SET switch other`)).code).not.to.equal(0);
    site.heal();
    await ts01.until('ts show server');
    await ts01.run('ts add server 10.0.0.5 10.0.0.6 10.0.0.8');
  });

  it('continue on the last host after a confirmed reset', async () => {
    await ts02.until('ts show server');
    await Promise.all([ts01.powerOff(), ts04.powerOff()]);
    await ts02.until('ts reset-cluster 2>&1 | grep -e --yes');
    await ts02.until('ts reset-cluster --dry-run | grep "would be promoted"');
    await ts02.run('ts reset-cluster --yes');
    expect(await ts02.run(`${REDIS} GETSET switch leaf02`)).to.equal('leaf01\n');
  });
});
