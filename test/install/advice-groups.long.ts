import { tokenIn } from '../kit/process/programs.js';
import {
  FINDINGS,
  followAdvice,
  isMaster,
  itFollowsAdvice,
  lacks,
  quoted,
  said,
  type Situation,
} from './follow-advice.js';
import { InstallSite } from './site.js';

const FILE = '/etc/quorate/quorate.yaml';
const SENTINEL = 'redis-cli --no-auth-warning -h 10.0.0.5 -p 26379 -a admin SENTINEL';
const CACHES = '10.0.0.5:6380,10.0.0.6:6380';

/** A second Redis, as "Add a group" in docs/guides/configuration.md describes it. */
const cacheOf = (replicaOf: string): string => `cat > /etc/redis/redis-cache.conf <<END
port 6380
dir /var/lib/redis
dbfilename cache.rdb
requirepass cache-password
masterauth cache-password
${replicaOf}
include /etc/quorate/redis-managed.conf
END
chown redis /etc/redis/redis-cache.conf; systemctl enable --now redis-server@cache`;

/** A master and its replica, for a host without a monitor. */
const FAR = `printf 'port 7000\\nprotected-mode no\\ndaemonize yes\\n' > 7000.conf; redis-server 7000.conf
  { sed s/7000/7001/ 7000.conf; echo "replicaof $(hostname -I | cut -d' ' -f1) 7000"; } > 7001.conf; redis-server 7001.conf`;

const FOUNDING: Readonly<Record<string, Situation>> = {
  'a host without a cluster': {
    ask: 'ts status',
    advice: 'setup',
    operands: '--dry-run',
    outcome: said('Nothing was changed'),
    isUnsettled: true,
  },
  'certificates that nothing would issue': {
    arrange: "echo 'groups: [{ name: main, engine: redis, servers: [10.0.0.5], tls: { managed: true } }]' > draft.yaml",
    ask: 'ts check config draft.yaml',
    advice: 'setup --tls',
    outcome: `grep 'managed: true' ${FILE}`,
    isUnsettled: true,
  },
  'a cluster of one host': {
    arrange: `sed -i '/^monitor:/a\\  password: admin' ${FILE}; systemctl restart quorated`,
    ask: 'ts status',
    advice: 'invite',
    outcome: said('ts join'),
    isUnsettled: true,
  },
};

const SITUATIONS: Readonly<Record<string, Situation>> = {
  'a name that is no setting': {
    arrange: 'echo cache-password > password; ts switchover 10.0.0.5',
    ask: 'ts config set name cache',
    advice: 'add group',
    values: { NAME: 'cache' },
    operands: `--servers ${CACHES} --password-file password`,
    outcome: isMaster(5, 'cache'),
  },
  'a password in the shared settings': {
    ask: 'ts config set auth.password cache-password --group cache',
    advice: 'add group --password-file',
    values: { NAME: 'cache', FILE: 'password' },
    outcome: isMaster(5, 'cache'),
  },
  'an arbiter that has been removed': {
    on: 7,
    adviceOn: 5,
    arrange: 'ts remove host 10.0.0.7 --group cache --force',
    ask: 'ts status --all',
    advice: 'add arbiter',
    outcome: 'ts show monitor --group cache | grep 10.0.0.7',
  },
  'masters that were not evened out': {
    ask: quoted('src/monitor/operations/kinds/rebalance.ts', 'To try again'),
    advice: 'rebalance --masters',
    outcome: `! { ${isMaster(5, 'main')} && ${isMaster(5, 'cache')}; } && ts switchover 10.0.0.5 --group main && ts switchover 10.0.0.5 --group cache`,
  },
  "a Sentinel client's quorum that ends a guarantee": {
    ask: `${SENTINEL} SET main quorum 3`,
    advice: 'config edit --force',
    prefix: `EDITOR="sed -i '/name: main/a\\    quorum: 3'"`,
    outcome: "ts config show | grep 'quorum: 3' && ts config unset quorum --group main",
  },
  "a Sentinel client's removal of a group with a virtual address": {
    arrange: 'ts add address 10.0.0.100 --group cache',
    ask: `${SENTINEL} REMOVE cache`,
    advice: 'remove group cache --force',
    outcome: '! ip address | grep 10.0.0.100',
  },
  "a Sentinel client's master on a host without a monitor": {
    ask: `${SENTINEL} MONITOR far 10.0.0.9 7000 2`,
    advice: 'add group far --force --servers',
    outcome: "ts config show | grep 'name: far'",
    isUnsettled: true,
  },
  'a group that has been deleted from the configuration': {
    arrange: `EDITOR="sed -i '/name: far/,\\$d'" ts config edit --yes --force > edited`,
    ask: 'cat edited',
    advice: 'release',
    // No monitor can check the files of that host.
    exitCode: 1,
    outcome: 'redis-cli -e -h 10.0.0.9 -p 7000 set released 1',
  },
  'a key that ts run has replaced': {
    arrange:
      "echo 'groups: [{ name: reports, engine: app, servers: [10.0.0.5:8080], app: { protocol: http } }]' > draft.yaml",
    ask: 'ts check config draft.yaml',
    remedy: 'ts add group reports',
    advice: 'run',
    operands: '--group reports -- touch report',
    outcome: 'test -e report && ts remove group reports --force --yes',
  },
  'other servers in the settings': {
    arrange: 'ts remove host 10.0.0.7 --group main --force',
    ask: "ts config set servers '[10.0.0.5, 10.0.0.7]'",
    advice: 'replace host',
    operands: '10.0.0.6 10.0.0.7 --group main',
    outcome: 'ts show server | grep ^10.0.0.7 && ts add host 10.0.0.6',
  },
  'more findings than fit': {
    ask: quoted('src/cli/tables/status-table.ts', 'To list them'),
    advice: 'status --all',
    outcome: said('Guarantees in force'),
  },
};

const KEEPALIVED = `apt-get install -y keepalived
  echo 'd /run/quorate 0755 quorate quorate' > /etc/tmpfiles.d/quorate.conf; systemd-tmpfiles --create
  mkdir -p /etc/systemd/system/quorated.service.d
  printf '[Service]\\nReadWritePaths=/run/quorate\\n' > /etc/systemd/system/quorated.service.d/override.conf
  sed -i '/name: main/a\\    virtual_addresses: [{ address: 10.0.0.101/32, interface: eth0 }]\\n    address_mode: keepalived\\n    keepalived: { virtual_router_id: 51 }' ${FILE}
  sed -i '/name: main/a\\    power_fence: { command: [/bin/false, "{host}"], check: [/bin/true] }' ${FILE}
  ts print keepalived --write; systemctl daemon-reload; systemctl enable --now keepalived; systemctl restart quorated`;

const EDITED_FILE: Situation = {
  arrange: "echo '# edited' >> /etc/keepalived/keepalived.conf",
  ask: 'ts status --all',
  advice: 'print keepalived --reload --write',
  outcome: lacks('keepalived.conf'),
};

const WITH_KEEPALIVED: Readonly<Record<string, Situation>> = {
  'a keepalived that has stopped': {
    on: 6,
    arrange: 'systemctl stop keepalived',
    ask: FINDINGS,
    otherAdvice: 'systemctl start keepalived',
    outcome: lacks('keepalived is not running'),
  },
  'a keepalived.conf that has been written': {
    on: 6,
    arrange: "echo '# edited' >> /etc/keepalived/keepalived.conf; ts print keepalived --write > written",
    ask: 'cat written',
    otherAdvice: 'systemctl reload keepalived',
    outcome: `journalctl -u keepalived | grep -i reload; ${lacks('keepalived.conf')}`,
  },
};

const AFTER_ONE_LOSS: Readonly<Record<string, Situation>> = {
  'a power fence that fails': {
    ask: 'ts show server',
    advice: 'history --all',
    outcome: said('power'),
    isUnsettled: true,
  },
  'a host that is known to be off': {
    ask: 'ts show server',
    advice: 'failover --force',
    operands: '--yes',
    outcome: isMaster(5, 'main'),
    isUnsettled: true,
  },
};

const AFTER_TWO_LOSSES: Readonly<Record<string, Situation>> = {
  'a master without a lease': {
    arrange: "until ts show server | grep 'no lease'; do sleep 1; done",
    ask: quoted('src/texts/status-text.ts', 'check the network'),
    advice: 'show lease',
    exitCode: 2,
    outcome: said('10.0.0.5'),
    isUnsettled: true,
  },
  'a change without a quorum': {
    ask: 'ts resume --dry-run',
    advice: 'check quorum',
    exitCode: 2,
    outcome: said('1 of 3'),
    isUnsettled: true,
  },
  'a setting that prevents a reset': {
    ask: 'ts reset-cluster --yes',
    advice: 'reset-cluster --config-only --yes',
    outcome: `ts config unset min_healthy_replicas --yes && ts reset-cluster --yes && ${isMaster(5, 'main')}`,
    isUnsettled: true,
  },
};

describe('three stock hosts with several groups', function () {
  this.timeout(400_000).bail(true);
  let site: InstallSite;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(['keepalived'], { hasOutsider: true, installed: ['redis-server', 'nftables'] });
    await site.installQuorate();
  });
  after(() => site?.close());

  itFollowsAdvice(() => site, FOUNDING);

  it('follow the advice for further hosts', async () => {
    for (const adviceOn of [6, 7]) {
      const prefix = `QUORATE_TOKEN=${tokenIn(await site.host('10.0.0.5').run('ts invite | tee invitation'))}`;
      await followAdvice(site, {
        ask: 'cat invitation',
        advice: 'join',
        adviceOn,
        prefix,
        outcome: 'true',
        isUnsettled: true,
      });
    }
    await followAdvice(site, { on: 7, ask: 'cat advised', advice: 'status', outcome: said('ts03') });
  });

  it('get the servers of further groups', async () => {
    await site.host('10.0.0.5').run(cacheOf(''));
    await site.host('10.0.0.6').run(cacheOf('replicaof 10.0.0.5 6380'));
    await site.host('10.0.0.9').run(FAR);
    const reports = '{ name: reports, engine: app, servers: [10.0.0.5:8080, 10.0.0.6:8080] }';
    for (const host of site.hosts) await host.run(`echo '  - ${reports}' >> ${FILE}; systemctl reload quorated`);
  });

  itFollowsAdvice(() => site, SITUATIONS);

  it('follow the advice for a keepalived.conf that has been edited', async () => {
    for (const host of site.hosts) await host.run(KEEPALIVED);
    await site.host('10.0.0.5').until(`ts config apply ${FILE} --force --yes`);
    await followAdvice(site, EDITED_FILE);
  });

  itFollowsAdvice(() => site, WITH_KEEPALIVED);

  it("lose the master's host", async () => {
    await site.host('10.0.0.5').run('ts config set min_healthy_replicas 1; ts add server 10.0.0.6 10.0.0.5 10.0.0.7');
    await site.settle();
    await site.host('10.0.0.6').powerOff();
  });

  itFollowsAdvice(() => site, AFTER_ONE_LOSS);

  it('lose a second host', () => site.host('10.0.0.7').powerOff());

  itFollowsAdvice(() => site, AFTER_TWO_LOSSES);
});
