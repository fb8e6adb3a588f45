import { expect } from 'chai';
import { advised } from '../kit/suggested-commands.js';
import { followAdvice, isMaster, itFollowsAdvice, lacks, quoted, said, type Situation } from './follow-advice.js';
import { builtRedis, instanceRedis, REDIS_PASSWORD, templatedRedis } from './pasts.js';
import { asTyped, InstallSite } from './site.js';

const SHOP = 'redis-cli -e --no-auth-warning --user shop --pass shop-password';
const TO_FIRST = 'ts switchover 10.0.0.5';
const ADMIN = `redis-cli --no-auth-warning -a ${REDIS_PASSWORD}`;
/** A write on a replica, which is as large as the key shop:large. */
const DIVERGE = `${ADMIN} <<END
multi
replicaof no one
config set min-replicas-to-write 0
exec
eval "redis.call('set', 'stray', redis.call('get', 'shop:large') or 1)" 0
END`;
const IN_AN_HOUR = "--at $(date -u -d '+1 hour' +%FT%TZ)";

const SITUATIONS: Readonly<Record<string, Situation>> = {
  'a pause': {
    arrange: 'ts pause --for 1h --reason disks',
    ask: 'ts show server',
    advice: 'resume',
    outcome: '! ts show server | grep -i paused',
  },
  'a full stop without a pause': {
    ask: 'ts rolling --full-stop true -- true',
    advice: 'pause --for --reason',
    outcome: 'ts show server | grep -i paused; ts resume',
  },
  'a host that is not safe to restart': {
    ask: 'ts drain 10.0.0.5 --check',
    advice: 'drain',
    outcome: 'ts drain 10.0.0.5 --check',
    isUnsettled: true,
  },
  'a drained host': {
    ask: 'ts status',
    advice: 'undrain',
    outcome: `${lacks('drained')} && ${TO_FIRST}`,
  },
  "the removal of the master's host": {
    ask: 'ts remove host 10.0.0.5 --group shop --force',
    advice: 'switchover',
    outcome: `! ${isMaster(5)}`,
  },
  'a scheduled switchover': {
    ask: `${TO_FIRST} ${IN_AN_HOUR}`,
    advice: 'operation cancel',
    outcome: `ts operation list | grep cancelled && ${TO_FIRST}`,
  },
  'a master that stops during a pause': {
    arrange: 'ts config set rejoin manual; ts pause --for 1h --reason disks; systemctl stop redis-server',
    ask: 'ts show server',
    advice: 'failover',
    outcome: `${isMaster(6)} && ts resume && systemctl start redis-server`,
    isUnsettled: true,
  },
  'a failed server': {
    ask: 'ts show server',
    advice: 'rejoin',
    outcome: `ts show server && ts config unset rejoin && ${TO_FIRST}`,
  },
  'a list that lacks a server': {
    ask: 'ts add server 10.0.0.6 10.0.0.5 < /dev/null',
    advice: 'add server',
    outcome: `${isMaster(6)} && ts add server 10.0.0.5 10.0.0.6 10.0.0.7`,
  },
  'a guarantee that is switched off': {
    arrange: 'ts config set watchdog false --force',
    ask: 'ts status --all',
    advice: 'config set watchdog',
    outcome: lacks('ts config set watchdog'),
  },
  'a watchdog that only a new cluster can do without': {
    ask: 'ts setup --without-watchdog',
    advice: 'config set watchdog --force',
    outcome: "ts config show | grep 'watchdog: false' && ts config unset watchdog",
  },
  "another owner's drain": {
    arrange: 'ts drain 10.0.0.7 --owner ansible',
    ask: 'ts undrain 10.0.0.7',
    advice: 'undrain --force',
    outcome: lacks('drained'),
  },
  'an operation that cannot be undone': {
    arrange: `ts switchover 10.0.0.6 ${IN_AN_HOUR}`,
    ask: quoted(
      'src/cli/commands/operations/manage.ts',
      'To give up',
      "$(ts status --all | grep -oP 'operation show \\K\\d+')",
    ),
    advice: 'operation cancel --force',
    outcome: lacks('operation show'),
  },
  'a loss that is accepted for a given server': {
    arrange: 'ts pause --for 1h --reason disks; systemctl stop redis-server',
    ask: 'ts failover 10.0.0.6 --accept-loss 1',
    advice: 'failover --force',
    operands: '--yes',
    outcome: `${isMaster(6)} && ts resume && systemctl start redis-server`,
  },
  'replicas that lack writes': {
    arrange: `${TO_FIRST}; ts config set max_lag 1KB; until ts show server; do sleep 1; done
      nft add table inet cut; nft add chain inet cut out '{ type filter hook output priority 0; }'
      for port in $(${ADMIN} client list type replica | grep -oP ' addr=[0-9.]+:\\K\\d+'); do nft add rule inet cut out tcp dport $port drop; done
      ${SHOP} SETRANGE shop:large 0 $(printf %0100000d 0)
      until ts why | grep 'writes stop'; do sleep 0.2; done
      systemctl mask --runtime redis-server; pkill -KILL -x redis-server`,
    ask: 'ts show server',
    advice: 'failover --accept-loss',
    outcome: `! ${isMaster(5)} && nft delete table inet cut && systemctl unmask --runtime redis-server && systemctl restart redis-server`,
  },
  'a request that is not signed': {
    arrange: `ts config unset max_lag --yes; ${TO_FIRST}`,
    ask: `/usr/lib/quorate/node -e "fetch('http://10.0.0.5:8379/api/v1/groups/shop/resume', { method: 'POST' }).then((each) => each.text()).then(console.log)"`,
    advice: 'request',
    operands: 'POST /api/v1/groups/shop/resume',
    outcome: said('done'),
  },
  'a live view without a terminal': {
    ask: 'ts watch',
    advice: 'watch --json',
    prefix: 'timeout --foreground 5',
    exitCode: 124,
    outcome: said('"shop"'),
  },
  'a table without a terminal': { ask: 'ts watch', advice: 'show server', outcome: said('10.0.0.7') },
  'an event of the past': {
    ask: quoted('src/events/notifications/channels/mail.ts', 'For earlier events'),
    advice: 'history',
    outcome: said('10.0.0.6'),
  },
  'a shared key in the file': {
    arrange: "sed -i '/^  - name: shop/a\\    down_after: 7s' /etc/quorate/quorate.yaml; systemctl reload quorated",
    ask: 'ts status --all',
    advice: 'config apply',
    outcome: "ts config show | grep 'down_after: 7s'",
  },
  'an unknown receiver': {
    ask: 'ts config set notifications.ops.events all',
    advice: 'add receiver',
    values: { NAME: 'ops', URL: 'udp://10.0.0.5' },
    outcome: 'ts config show | grep ops && ts remove receiver ops',
  },
  'no backups': {
    ask: 'ts backup list',
    advice: 'backup',
    outcome: '! ts backup list | grep "no backups"',
  },
  'a backup that has failed its verification': {
    arrange: `ts config set backup.host 10.0.0.5; ts backup
      echo damaged | dd conv=notrunc of=$(ls /var/lib/quorate/backups/shop/*/dump.rdb | tail -1); ts backup verify || true`,
    ask: 'ts status --all',
    advice: 'backup --verify',
    outcome: lacks('Fix the cause'),
  },
  'settings that were not restored': {
    ask: quoted('src/monitor/operations/kinds/restore.ts', 'not the settings of the backup'),
    advice: 'backup config',
    outcome: said('name: shop'),
  },
  'a name that a key has already': {
    arrange: 'ts key create grafana',
    ask: 'ts key create grafana',
    advice: 'key revoke',
    operands: 'grafana',
    outcome: 'ts key create grafana',
  },
  'a file that is no key': {
    ask: 'echo x > key; ts --key-file key resume',
    advice: 'key create',
    values: { NAME: 'deploy' },
    outcome: said('quorate_'),
  },
  'a key that has been revoked': {
    arrange: 'ts key create old | grep -o "quorate_.*" > key; ts key revoke old',
    ask: 'ts --key-file key resume',
    advice: 'key create --help',
    outcome: said('--role'),
  },
  'an unknown key': {
    ask: 'ts key revoke nobody',
    advice: 'key list',
    outcome: said('deploy'),
  },
  'an unknown revision': {
    ask: 'ts config show --revision 999',
    advice: 'config history',
    outcome: said('Revision'),
  },
  'the list of members': {
    ask: 'cat /etc/quorate/members.yaml',
    advice: 'config show',
    outcome: said('name: shop'),
  },
  "the host's file": {
    ask: 'cat /etc/quorate/quorate.yaml',
    advice: 'config edit',
    prefix: `EDITOR="sed -i '/name: shop/a\\    max_lag: 2MB'"`,
    outcome: "ts config show | grep 'max_lag: 2MB'",
  },
  'a file that has become invalid': {
    arrange: "echo 'unknown: 1' >> /etc/quorate/quorate.yaml; systemctl reload quorated || true",
    ask: 'ts status --all',
    advice: 'check config',
    exitCode: 64,
    outcome: `${said('unknown')} && sed -i /^unknown/d /etc/quorate/quorate.yaml && systemctl reload quorated`,
  },
  'a sentinel.conf': {
    arrange:
      "printf 'sentinel monitor old 10.0.0.5 6379 2\\nsentinel known-replica old 10.0.0.6 6379\\n' > sentinel.conf",
    ask: 'ts check config sentinel.conf',
    advice: 'print config',
    operands: 'sentinel.conf',
    outcome: said('name: old'),
  },
  'a check for another engine': {
    ask: 'ts check replication',
    advice: 'check cluster',
    exitCode: 1,
    outcome: said('run on the same machine'),
  },
  'a configuration for HAProxy': {
    ask: 'ts print haproxy',
    advice: 'print haproxy',
    outcome: said('10.0.0.7:6379'),
  },
  'a restart of Redis': {
    ask: 'ts restart',
    advice: 'rolling',
    operands: '-- touch {host}',
    outcome: `ls 10.0.0.5 10.0.0.6 10.0.0.7 && ${TO_FIRST}`,
  },
  'an unknown operation': {
    ask: 'ts operation show 999',
    advice: 'operation list',
    outcome: said('done'),
  },
  'a pending operation': {
    arrange: "ts switchover 10.0.0.6 --at $(date -u -d '+15 sec' +%FT%TZ)",
    ask: 'ts status --all',
    advice: 'operation show --follow',
    outcome: `${isMaster(6)} && ${TO_FIRST}`,
  },
  'an unknown backup': {
    ask: 'ts restore nothing --yes',
    advice: 'backup list',
    outcome: said('10.0.0.'),
  },
  'diverged writes': {
    on: 6,
    arrange: DIVERGE,
    ask: 'ts lost list | grep 10.0.0.6 && ts lost show nothing',
    advice: 'lost list',
    outcome: said('10.0.0.6'),
  },
  'saved writes that take up the room': {
    ask: quoted('src/host/lost-and-found/lost-store.ts', 'remove entries with'),
    advice: 'lost drop',
    values: { ID: "$(ts lost list | grep -oE '^[^ ]+-10.0.0.6-6379' | tee dropped | head -1)" },
    outcome: '! ts lost list | grep -F $(head -1 dropped)',
  },
  'diverged writes for which there is no room': {
    on: 6,
    arrange: `sed -i '/^monitor:/a\\  lost_and_found: { max_bytes: 1MB }' /etc/quorate/quorate.yaml; systemctl restart quorated
      head -c 10000000 /dev/urandom | ${SHOP} -h 10.0.0.5 -x SET shop:large
      until ${SHOP} STRLEN shop:large | grep 10000000 && ts show server; do sleep 0.2; done; ${DIVERGE}`,
    ask: 'ts show server',
    advice: 'lost discard --yes',
    outcome: `ts show server && ${SHOP} -h 10.0.0.5 DEL shop:large`,
  },
  'a receiver that does not respond': {
    arrange: 'ts add receiver hook http://10.0.0.5:9; ts pause --for 1m --reason test; ts resume',
    ask: 'ts status --all',
    advice: 'show notifications',
    exitCode: 1,
    outcome: `${said('hook')} && ts remove receiver hook`,
  },
  'a virtual address': {
    ask: 'ts add address 2>&1 | grep Example',
    advice: 'add address',
    outcome: `${SHOP} -h 10.0.0.100 SET shop:virtual kept`,
  },
  'an address that does not respond': {
    ask: 'ts check access 10.0.0.100:1',
    advice: 'show address',
    outcome: said('10.0.0.100'),
  },
  'a check without an address': {
    ask: 'ts check access 2>&1 | grep Example',
    advice: 'check access',
    values: { '10.0.0.20:5000': '10.0.0.100:6379' },
    outcome: said('accepts writes'),
  },
  'a rotation of the password': {
    arrange: 'ts rotate password',
    ask: 'ts status --all',
    advice: 'rotate password --finish',
    outcome: `redis-cli -a ${REDIS_PASSWORD} ping 2>&1 | grep WRONGPASS`,
  },
  'an outdated file': {
    ask: 'ts status --all',
    advice: 'rotate save',
    outcome: lacks('On ts01'),
  },
  'a removal that ends a guarantee': {
    arrange: 'systemctl stop quorate-members.path',
    ask: 'ts add server 10.0.0.5 10.0.0.6 < /dev/null',
    advice: 'remove host --force',
    operands: '--keep-credentials',
    outcome: '! ts show server | grep ^10.0.0.7',
    isUnsettled: true,
  },
  'a guarantee that is not in force': {
    ask: 'ts status --all',
    advice: 'why',
    outcome: said('writes stop'),
    isUnsettled: true,
  },
  'a list of members that root has not updated': {
    ask: 'ts status --all',
    advice: 'config pull',
    outcome: '! grep 10.0.0.7 /etc/quorate/members.yaml && systemctl start quorate-members.path',
    isUnsettled: true,
  },
  'a removed host': {
    on: 7,
    adviceOn: 5,
    ask: 'ts show server',
    advice: 'add host',
    outcome: `${SHOP} GET shop:first | grep kept`,
  },
  'a removed host that has its credentials': {
    arrange: 'ts remove host 10.0.0.7 --force --keep-credentials',
    ask: 'ts status --all',
    advice: 'rotate secret',
    outcome: 'ts status --all | grep -F authority',
    isUnsettled: true,
  },
  'a removed host that has the key of the authority': {
    ask: 'ts status --all',
    advice: 'rotate authority',
    outcome: lacks('has been removed'),
    isUnsettled: true,
  },
};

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
    await first.run(`rm ${dropIn}; ${advised('systemctl daemon-reload', output)}`);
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

  itFollowsAdvice(() => site, SITUATIONS);

  it('follow the advice for the loss of the majority', async () => {
    await site.host('10.0.0.6').powerOff();
    await followAdvice(site, {
      ask: 'ts show server',
      advice: 'reset-cluster',
      operands: '--yes',
      outcome: `${SHOP} SET shop:last kept`,
      isUnsettled: true,
    });
  });
});
