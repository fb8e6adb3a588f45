import { expect } from 'chai';
import { followAdvice, type Situation } from './follow-advice.js';
import { builtRedis, instanceRedis, REDIS_PASSWORD, templatedRedis } from './pasts.js';
import { asTyped, InstallSite } from './site.js';

const SHOP = 'redis-cli -e --no-auth-warning --user shop --pass shop-password';
const isMaster = (n: number): string => `ts show server | grep -E '^10.0.0.${n} +master '`;
const lacks = (text: string): string => `! ts status --all | tr -s ' \\n' ' ' | grep -F '${text}'`;
const said = (text: string): string => `grep -F '${text}' advised`;
const TO_FIRST = 'ts switchover 10.0.0.5';

const SITUATIONS: readonly Situation[] = [
  {
    title: 'a pause',
    arrange: 'ts pause --for 1h --reason disks',
    ask: 'ts show server',
    advice: 'resume',
    outcome: '! ts show server | grep -i paused',
  },
  {
    title: 'a full stop without a pause',
    ask: 'ts rolling --full-stop true -- true',
    advice: 'pause',
    outcome: 'ts show server | grep -i paused; ts resume',
  },
  {
    title: 'a host that is not safe to restart',
    ask: 'ts drain 10.0.0.5 --check',
    advice: 'drain',
    outcome: 'ts drain 10.0.0.5 --check',
    isUnsettled: true,
  },
  { title: 'a drained host', ask: 'ts status', advice: 'undrain', outcome: `${lacks('drained')} && ${TO_FIRST}` },
  {
    title: "the removal of the master's host",
    ask: 'ts remove host 10.0.0.5 --group shop --force',
    advice: 'switchover',
    outcome: `! ${isMaster(5)}`,
  },
  {
    title: 'a scheduled switchover',
    ask: `${TO_FIRST} --at $(date -u -d '+1 hour' +%FT%TZ)`,
    advice: 'operation cancel',
    outcome: `ts operation list | grep cancelled && ${TO_FIRST}`,
  },
  {
    title: 'a master that stops during a pause',
    arrange: 'ts config set rejoin manual; ts pause --for 1h --reason disks; systemctl stop redis-server',
    ask: 'ts show server',
    advice: 'failover',
    outcome: `${isMaster(6)} && ts resume && systemctl start redis-server`,
    isUnsettled: true,
  },
  {
    title: 'a failed server',
    ask: 'ts show server',
    advice: 'rejoin',
    outcome: `ts show server && ts config unset rejoin && ${TO_FIRST}`,
  },
  {
    title: 'a list that lacks a server',
    ask: 'ts add server 10.0.0.6 10.0.0.5 < /dev/null',
    advice: 'add server',
    outcome: `${isMaster(6)} && ts add server 10.0.0.5 10.0.0.6 10.0.0.7`,
  },
  {
    title: 'a guarantee that is switched off',
    arrange: 'ts config set watchdog false --force',
    ask: 'ts status --all',
    advice: 'config set watchdog',
    outcome: lacks('ts config set watchdog'),
  },
  {
    title: 'a shared key in the file',
    arrange: "sed -i '/^  - name: shop/a\\    down_after: 7s' /etc/quorate/quorate.yaml; systemctl reload quorated",
    ask: 'ts status --all',
    advice: 'config apply',
    outcome: "ts config show | grep 'down_after: 7s'",
  },
  {
    title: 'an unknown receiver',
    ask: 'ts config set notifications.ops.events all',
    advice: 'add receiver',
    values: { NAME: 'ops', URL: 'udp://10.0.0.5' },
    outcome: 'ts config show | grep ops && ts remove receiver ops',
  },
  { title: 'no backups', ask: 'ts backup list', advice: 'backup', outcome: '! ts backup list | grep "no backups"' },
  {
    title: 'a name that a key has already',
    arrange: 'ts key create grafana',
    ask: 'ts key create grafana',
    advice: 'key revoke',
    values: { revoke: 'revoke grafana' },
    outcome: 'ts key create grafana',
  },
  {
    title: 'a file that is no key',
    ask: 'echo x > key; ts --key-file key resume',
    advice: 'key create',
    values: { NAME: 'deploy' },
    outcome: said('quorate_'),
  },
  {
    title: 'an unknown key',
    ask: 'ts key revoke nobody',
    advice: 'key list',
    outcome: said('deploy'),
  },
  {
    title: 'an unknown revision',
    ask: 'ts config show --revision 999',
    advice: 'config history',
    outcome: said('Revision'),
  },
  {
    title: 'the list of members',
    ask: 'cat /etc/quorate/members.yaml',
    advice: 'config show',
    outcome: said('name: shop'),
  },
  {
    title: "the host's file",
    ask: 'cat /etc/quorate/quorate.yaml',
    advice: 'config edit',
    environment: `EDITOR="sed -i '/name: shop/a\\    max_lag: 2MB'"`,
    outcome: "ts config show | grep 'max_lag: 2MB'",
  },
  {
    title: 'a file that has become invalid',
    arrange: "echo 'unknown: 1' >> /etc/quorate/quorate.yaml; systemctl reload quorated || true",
    ask: 'ts status --all',
    advice: 'check config',
    exitCode: 64,
    outcome: `${said('unknown')} && sed -i /^unknown/d /etc/quorate/quorate.yaml && systemctl reload quorated`,
  },
  {
    title: 'a sentinel.conf',
    arrange:
      "printf 'sentinel monitor old 10.0.0.5 6379 2\\nsentinel known-replica old 10.0.0.6 6379\\n' > sentinel.conf",
    ask: 'ts check config sentinel.conf',
    advice: 'print config',
    values: { config: 'config sentinel.conf' },
    outcome: said('name: old'),
  },
  {
    title: 'a check for another engine',
    ask: 'ts check replication',
    advice: 'check cluster',
    exitCode: 1,
    outcome: said('run on the same machine'),
  },
  {
    title: 'a configuration for HAProxy',
    ask: 'ts print haproxy',
    advice: 'print haproxy',
    outcome: said('10.0.0.7:6379'),
  },
  {
    title: 'a restart of Redis',
    ask: 'ts restart',
    advice: 'rolling',
    values: { rolling: 'rolling -- touch {host}' },
    outcome: `ls 10.0.0.5 10.0.0.6 10.0.0.7 && ${TO_FIRST}`,
  },
  {
    title: 'an unknown operation',
    ask: 'ts operation show 999',
    advice: 'operation list',
    outcome: said('done'),
  },
  {
    title: 'a pending operation',
    arrange: "ts switchover 10.0.0.6 --at $(date -u -d '+15 sec' +%FT%TZ)",
    ask: 'ts status --all',
    advice: 'operation show',
    outcome: `${isMaster(6)} && ${TO_FIRST}`,
  },
  {
    title: 'an unknown backup',
    ask: 'ts restore nothing --yes',
    advice: 'backup list',
    outcome: said('10.0.0.'),
  },
  {
    title: 'diverged writes',
    on: 6,
    arrange: `printf 'multi\\nreplicaof no one\\nconfig set min-replicas-to-write 0\\nexec\\nset stray 1\\n' | redis-cli -a ${REDIS_PASSWORD}`,
    ask: 'ts lost list | grep 10.0.0.6 && ts lost show nothing',
    advice: 'lost list',
    outcome: said('10.0.0.6'),
  },
  {
    title: 'a receiver that does not respond',
    arrange: 'ts add receiver hook http://10.0.0.5:9; ts pause --for 1m --reason test; ts resume',
    ask: 'ts status --all',
    advice: 'show notifications',
    exitCode: 1,
    outcome: `${said('hook')} && ts remove receiver hook`,
  },
  {
    title: 'a virtual address',
    ask: 'ts add address 2>&1 | grep Example',
    advice: 'add address',
    outcome: `${SHOP} -h 10.0.0.100 SET shop:virtual kept`,
  },
  {
    title: 'an address that does not respond',
    ask: 'ts check access 10.0.0.100:1',
    advice: 'show address',
    outcome: said('10.0.0.100'),
  },
  {
    title: 'a check without an address',
    ask: 'ts check access 2>&1 | grep Example',
    advice: 'check access',
    values: { '10.0.0.20:5000': '10.0.0.100:6379' },
    outcome: said('accepts writes'),
  },
  {
    title: 'a rotation of the password',
    arrange: 'ts rotate password',
    ask: 'ts status --all',
    advice: 'rotate password',
    outcome: `redis-cli -a ${REDIS_PASSWORD} ping 2>&1 | grep WRONGPASS`,
  },
  { title: 'an outdated file', ask: 'ts status --all', advice: 'rotate save', outcome: lacks('On ts01') },
  {
    title: 'a removal that ends a guarantee',
    arrange: 'systemctl stop quorate-members.path',
    ask: 'ts add server 10.0.0.5 10.0.0.6 < /dev/null',
    advice: 'remove host',
    values: { '--force': '--force --keep-credentials' },
    outcome: '! ts show server | grep ^10.0.0.7',
    isUnsettled: true,
  },
  {
    title: 'a guarantee that is not in force',
    ask: 'ts status --all',
    advice: 'why',
    outcome: said('writes stop'),
    isUnsettled: true,
  },
  {
    title: 'a list of members that root has not updated',
    ask: 'ts status --all',
    advice: 'config pull',
    outcome: '! grep 10.0.0.7 /etc/quorate/members.yaml && systemctl start quorate-members.path',
    isUnsettled: true,
  },
  {
    title: 'a removed host',
    on: 7,
    adviceOn: 5,
    ask: 'ts show server',
    advice: 'add host',
    outcome: `${SHOP} GET shop:first | grep kept`,
  },
  {
    title: 'a removed host that has its credentials',
    arrange: 'ts remove host 10.0.0.7 --force --keep-credentials',
    ask: 'ts status --all',
    advice: 'rotate secret',
    outcome: `ts rotate authority && ${lacks('has been removed')}`,
    isUnsettled: true,
  },
];

describe('three stock hosts on which different roles have installed Redis', function () {
  this.timeout(400_000).bail(true);
  let site: InstallSite;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(['nftables'], { installed: ['redis-server', 'nftables'] });
    const pasts = [templatedRedis(null), builtRedis('10.0.0.5'), instanceRedis('10.0.0.5')];
    await Promise.all(site.hosts.map((host, index) => host.run(pasts[index] ?? '')));
    await site.host('10.0.0.5').until(`${SHOP} SET shop:first kept`);
    await site.installQuorate();
  });
  after(() => site?.close());

  it("are refused if a unit's command line would override the file", async () => {
    const first = site.host('10.0.0.5');
    const dropIn = '/etc/systemd/system/redis-server.service.d/options.conf';
    await first.run(`mkdir $(dirname ${dropIn})
      printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/redis-server /etc/redis/redis.conf --bind 127.0.0.1\\n' > ${dropIn}
      systemctl daemon-reload`);
    const { output } = await first.attempt('ts setup --virtual-address 10.0.0.100 --dry-run');
    expect(output).to.match(/options\.conf:3: .* the option --bind would override/);
    await first.run(`rm ${dropIn}; systemctl daemon-reload`);
  });

  it('form a cluster by the advice of each command, and keep their processes', async () => {
    const first = site.host('10.0.0.5');
    const processes = () => Promise.all(site.hosts.map((host) => host.run('pgrep -ox redis-server')));
    const before = await processes();
    expect((await first.attempt('ts status')).output).to.include('Run ts setup');
    await first.run(asTyped('ts setup --group shop', []));
    expect((await first.attempt('ts status')).output).to.include('ts invite');
    for (const host of site.hosts.slice(1)) await site.join(host, first);
    await site.settle();
    expect(await processes()).to.deep.equal(before);
  });

  it('serve the application from each host, after a reboot of that host', async () => {
    for (const host of site.hosts.toReversed()) {
      await host.reboot();
      await site.settle();
      await host.until(`ts switchover ${host.address}; ${SHOP} SET shop:${host.address} kept`);
      expect(await host.run(`${SHOP} MGET shop:first shop:10.0.0.7`)).to.equal('kept\nkept\n');
      await site.settle();
    }
  });

  for (const situation of SITUATIONS)
    it(`follow the advice for ${situation.title}`, () => followAdvice(site, situation));

  it('follow the advice for the loss of the majority', async () => {
    await site.host('10.0.0.6').powerOff();
    await followAdvice(site, {
      title: '',
      ask: 'ts show server',
      advice: 'reset-cluster',
      values: { 'reset-cluster': 'reset-cluster --yes' },
      outcome: `${SHOP} SET shop:last kept`,
      isUnsettled: true,
    });
  });
});
