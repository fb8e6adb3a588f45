// The advice that names a command of the operating system, or a statement for Redis.

import {
  editing,
  FINDINGS,
  followAdvice,
  itFollowsAdvice,
  lacks,
  quoted,
  said,
  type Situation,
} from './follow-advice.js';
import { asTyped, InstallSite } from './site.js';

const FILE = '/etc/quorate/quorate.yaml';
const CONF = '/etc/redis/redis.conf';
const PLAN = 'ts setup --dry-run';
const REDIS = 'REDISCLI_AUTH=$(cat /etc/quorate/redis-password) redis-cli -e';

/** A drop-in of somebody else's, which sorts before the override.conf of `systemctl edit`. */
const dropIn = (unit: string, line: string): string => `mkdir -p /etc/systemd/system/${unit}.service.d
  printf '[Service]\\n${line}\\n' > /etc/systemd/system/${unit}.service.d/60-site.conf; systemctl daemon-reload`;
const withoutDropIns = (unit: string): string =>
  `rm -rf /etc/systemd/system/${unit}.service.d; systemctl daemon-reload`;

const draft = (keys: string): string => `cat > draft.yaml <<END
monitor: { address: 10.0.0.5, peers: [10.0.0.6, 10.0.0.7], without_secret: anybody-may-command }
groups: [{ name: web, engine: service, servers: [10.0.0.5:80, 10.0.0.6:80], check: { command: [/bin/true] },
  virtual_addresses: [{ address: 10.0.0.101/32, interface: eth0 }], ${keys} }]
END`;

const BEFORE_SETUP: Readonly<Record<string, Situation>> = {
  'a host without a server': {
    ask: PLAN,
    otherAdvice: 'apt install redis-server',
    outcome: PLAN,
  },
  'a port that is in use': {
    arrange: 'systemd-run --unit other systemd-socket-activate -l 8379 cat',
    ask: PLAN,
    otherAdvice: 'ss sport',
    outcome: `${said('systemd-socket')}; systemctl stop other`,
  },
  'a list of hosts without a token': {
    ask: `${PLAN} 10.0.0.5`,
    otherAdvice: 'umask tr a-f0-9 head',
    outcome: `${PLAN} 10.0.0.5 --token-file token; stat -c %a token | grep -x 600`,
  },
  'peers without a secret': {
    arrange: `${draft('')}\nsed -i '1s/, without_secret.*/ }/' draft.yaml`,
    ask: 'ts check config draft.yaml',
    otherAdvice: 'umask head base64 chgrp quorate',
    outcome: `sed -i '1s| }|, secret_file: /etc/quorate/secret }|' draft.yaml; ts check config draft.yaml
      runuser -u quorate cat /etc/quorate/secret; ! runuser -u nobody cat /etc/quorate/secret && rm /etc/quorate/secret`,
  },
  'an immutable file': {
    arrange: `chattr +i ${CONF}`,
    ask: 'ts setup --yes',
    otherAdvice: 'chattr',
    operands: CONF,
    outcome: `touch ${CONF}`,
  },
  'a monitor that does not start': {
    arrange: dropIn('quorated', 'ExecStartPre=/bin/sh -c "echo the cause; exit 1"'),
    ask: 'ts setup --yes',
    otherAdvice: 'journalctl quorated',
    outcome: `${said('the cause')}; ${withoutDropIns('quorated')}`,
  },
  'the state of an earlier cluster': {
    arrange: 'mkdir -p /var/lib/quorate; echo {} > /var/lib/quorate/state.json',
    ask: PLAN,
    otherAdvice: 'mv',
    outcome: PLAN,
  },
  'an append-only file that only redis.conf turns on': {
    arrange: `redis-cli set kept 1; echo 'appendonly yes' >> ${CONF}`,
    ask: PLAN,
    otherAdvice: 'CONFIG SET appendonly yes',
    client: 'redis-cli -e',
    outcome: `${PLAN}; systemctl restart redis-server; redis-cli get kept | grep -x 1`,
  },
  'an ACL file that the server cannot write': {
    arrange: `touch /srv/users.acl; echo 'aclfile /srv/users.acl' >> ${CONF}; systemctl restart redis-server`,
    ask: PLAN,
    remedy: "echo 'user default on >the-password ~* &* +@all' > /srv/users.acl",
    otherAdvice: 'ACL LOAD',
    client: 'redis-cli -e',
    outcome: `echo the-password > password; ${PLAN} --password-file password`,
  },
  'rights that are not saved': {
    arrange: `install -o redis /dev/null /etc/redis/users.acl; sed -i 's|/srv/users|/etc/redis/users|' ${CONF}
      systemctl restart redis-server`,
    ask: quoted('src/engines/redis/setup/sentinel-group.ts', 'ACL SAVE'),
    otherAdvice: 'ACL SAVE',
    client: 'redis-cli -e',
    outcome: `grep default /etc/redis/users.acl; sed -i /^aclfile/d ${CONF}; systemctl restart redis-server`,
  },
  'an unknown time zone': {
    ask: "ts run --group reports --cron '0 2 * * *' --time-zone Berlin -- true",
    otherAdvice: 'timedatectl list-timezones',
    outcome: said('Europe/Berlin'),
  },
  'a missing Perl': {
    arrange: `rm /usr/bin/perl; ${draft('')}`,
    ask: 'ts check config draft.yaml',
    otherAdvice: 'apt-get install perl-base',
    outcome: 'ts check config draft.yaml',
  },
  'a missing keepalived': {
    arrange: draft('address_mode: keepalived, keepalived: { virtual_router_id: 51, track_file: /run/track }'),
    ask: 'ts check config draft.yaml',
    otherAdvice: 'apt-get install keepalived',
    outcome: 'ts check config draft.yaml',
  },
};

const IN_CLUSTER: Readonly<Record<string, Situation>> = {
  'a change that needs a restart': {
    arrange: `sed -i '/^monitor:/a\\  patroni_ports: [{ port: 8008, group: main }]' ${FILE}
      systemctl reload quorated`,
    ask: FINDINGS,
    otherAdvice: 'systemctl restart quorated',
    outcome: `ss -ltn | grep :8008; ${lacks('needs a restart')}`,
  },
  'a secret that everyone can read': {
    arrange: 'chown root: /etc/quorate/secret; chmod 644 /etc/quorate/secret',
    ask: 'ts check config',
    otherAdvice: 'chgrp quorate chmod',
    outcome: '! runuser -u nobody cat /etc/quorate/secret && runuser -u quorate test -- -r /etc/quorate/secret',
  },
  'too few file descriptors': {
    on: 7,
    arrange: `${dropIn('quorated', 'LimitNOFILE=200')}; systemctl restart quorated`,
    ask: `${FINDINGS} | tee findings`,
    otherAdvice: 'systemctl edit quorated',
    prefix: editing("$(grep -om1 'LimitNOFILE=[0-9]*' findings)"),
    operands: '&& systemctl restart quorated',
    outcome: `ts status; ${lacks('file descriptors')}`,
  },
  'a server that could not be killed': {
    arrange: dropIn('quorate-process@', 'User=nobody\\nGroup=nogroup'),
    ask: 'ts check config',
    otherAdvice: 'systemctl edit quorate-process',
    prefix: editing('User=redis', 'Group=redis'),
    outcome: "ts check config > checked; ! grep 'could not be killed' checked",
  },
  'a name that does not resolve': {
    ask: 'ts add host db4',
    remedy: "echo '10.0.0.8 db4' >> /etc/hosts",
    otherAdvice: 'getent ahosts db4',
    outcome: said('10.0.0.8'),
  },
  // Not the first, because a join ends with a reload.
  'a change that needs a reload': {
    arrange: `sed -i '/^monitor:/a\\  log_level: warn' ${FILE}`,
    ask: FINDINGS,
    otherAdvice: 'systemctl reload quorated',
    outcome: lacks('has changed in'),
  },
  'users that Quorate may not list': {
    on: 7,
    arrange: `${REDIS} acl setuser default '-acl|list'`,
    ask: FINDINGS,
    otherAdvice: 'ACL SETUSER default',
    client: REDIS,
    outcome: lacks('cannot be compared'),
  },
  'a server that does not listen on a new address': {
    on: 7,
    arrange: `${REDIS} acl setuser guest on nopass; ts add address 10.0.0.100 --force`,
    ask: FINDINGS,
    otherAdvice: 'CONFIG SET bind',
    client: REDIS,
    outcome: `${REDIS} acl deluser guest; ts switchover 10.0.0.7; ${REDIS} -h 10.0.0.100 ping`,
  },
  'a restore on a server that may not become master': {
    on: 6,
    arrange: `ts config set backup.host 10.0.0.6; ts backup; ${REDIS} config set replica-priority 0`,
    ask: 'ts restore latest --dry-run',
    otherAdvice: 'CONFIG SET replica-priority',
    client: REDIS,
    outcome: 'ts restore latest --yes',
  },
  'a restart of every Redis': {
    arrange: 'pgrep -ox redis-server > before',
    ask: 'ts restart',
    otherAdvice: 'systemctl restart redis-server',
    prefix: 'ts rolling -- ssh {host}',
    outcome: 'test "$(pgrep -ox redis-server)" != "$(cat before)"',
  },
};

describe('three stock hosts that need the commands of other programs', function () {
  this.timeout(400_000).bail(true);
  let site: InstallSite;

  before(async function () {
    this.timeout(900_000);
    // Without the option, apt would not download a package that is installed.
    site = await InstallSite.open(['--reinstall', 'perl-base', 'redis-server', 'nftables', 'keepalived']);
    await site.installQuorate();
  });
  after(() => site?.close());

  for (const [title, situation] of Object.entries(BEFORE_SETUP))
    it(`follow the advice for ${title}`, () => followAdvice(site, { ...situation, isUnsettled: true }));

  it('form a cluster', async () => {
    const [first, ...others] = [site.host('10.0.0.5'), ...site.hosts.slice(1)] as const;
    await first.run(asTyped('ts setup', []));
    for (const host of others) {
      await host.run('apt-get install -y redis-server');
      await site.join(host, first);
    }
    await site.settle();
  });

  itFollowsAdvice(() => site, IN_CLUSTER);
});
