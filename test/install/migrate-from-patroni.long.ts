import { expect } from 'chai';
import { advised } from '../kit/suggested-commands.js';
import { waitFor } from '../kit/wait-for.js';
import { builtPackage } from './built-package.js';
import type { DebianHost } from './debian-host.js';
import { editing, followAdvice, quoted } from './follow-advice.js';
import { guideSteps } from './guide-steps.js';
import { backendsOf, commitsDuring, HAPROXY_PORT, openPatroniSite, PSQL, type PatroniLayout } from './patroni-site.js';
import { asTyped, type InstallSite } from './site.js';

const GUIDE = 'docs/start/coming-from-patroni.md';
const [INSTALL, FIRST, OTHERS, BACK, LOST] = [
  `${GUIDE}#1. Install Quorate`,
  `${GUIDE}#2. Take over on the leader's host`,
  `${GUIDE}#3. Join the other hosts`,
  `${GUIDE}#Rolling back`,
  `${GUIDE}#If the first host is lost`,
] as const;
const HOOK_TIMEOUT_MS = 900_000;
const SETTLE_TIMEOUT_MS = 90_000;
const DATA = '/var/lib/postgresql/15/main';
const KEY = '/postgresql-common/15-main/leader';
const LEADER_KEY_FILE = `${DATA}.quorate/check-leader-key`;
const FILE = '/etc/patroni/config.yml';
const CTL = `patronictl -c ${FILE}`;
const SLOTS = `${PSQL} -c 'select slot_name from pg_replication_slots order by 1'`;
const [RESTORE = 'false'] = /^patronictl .*edit-config.*/m.exec(guideSteps(BACK, [])[0]?.script ?? '') ?? [];
const READ_KEY = `etcdctl get ${KEY} -w fields`;
const HAS_PERMANENT_KEY = `${READ_KEY} | tr -d '\\n' | grep '"Value" : "ts01""Lease" : 0'`;
const DELETE_KEY = `python3 /usr/lib/quorate/bin/quorate-leader-key ${FILE} delete`;
const SET_UP = `apt-get install -y ~/quorate_*.deb; ts setup --from ${FILE} --yes`;
/** Kills the command when the monitor has started beside Patroni. */
const KILLED_SETUP = `${SET_UP} & command=$!
  until systemctl is-active --quiet quorated; do kill -0 $command; sleep 0.05; done; kill -KILL $command`;
const IN_CHARGE = 'curl -fso /dev/null 10.0.0.5:8379/primary';
const DIAGNOSIS = `set +e; ts show server; journalctl -u 'quorate*' -u 'patroni*' -u 'vip*' -o short-precise -n 70 | cut -c8-330
  tail -n 15 /var/log/postgresql/*.log`;

let site: InstallSite;
let leader: DebianHost;

const onAll = (script: string) => Promise.all(site.hosts.map((host) => host.run(script)));
const postmasters = () => onAll(`head -1 ${DATA}/postmaster.pid`);
const write = () =>
  site.host('10.0.0.7').until(`psql -h 127.0.0.1 -p ${HAPROXY_PORT} -U app -f write.sql -v ON_ERROR_STOP=1`);

async function open(layout: PatroniLayout): Promise<void> {
  [site] = await Promise.all([openPatroniSite(layout), builtPackage()]);
  leader = site.host('10.0.0.5');
  await site.follow(INSTALL);
}

async function primaries(): Promise<readonly string[]> {
  const roles = await Promise.all(site.hosts.map((host) => host.attempt(`${PSQL} -c 'select pg_is_in_recovery()'`)));
  return site.hosts.filter((_, index) => roles[index]?.output === 'f\n').map(({ address }) => address);
}

async function awaitBackends(master: DebianHost): Promise<void> {
  const own = master.address.slice(-1);
  const others = ['5', '6', '7'].filter((each) => each !== own).join(' ');
  const isRight = async (): Promise<boolean> => {
    const { primary, root, replica, sync, async, read } = await backendsOf(site);
    const found = [
      primary?.up,
      root?.up,
      replica?.up,
      [sync?.up ?? '', async?.up ?? ''].toSorted().join(' '),
      read?.up,
    ];
    return found.join() === [own, own, others, others, '5 6 7'].join();
  };
  await waitFor('a master, a synchronous and an asynchronous standby in HAProxy', isRight, SETTLE_TIMEOUT_MS);
  await master.until(`${PSQL} -c 'select sync_state from pg_stat_replication' | grep -xE 'sync|quorum'`);
}

async function explainFailure(this: Mocha.Context): Promise<void> {
  if (this.currentTest?.state !== 'failed') return;
  for (const host of site.hosts) process.stderr.write(`--- ${host.address}\n${(await host.attempt(DIAGNOSIS)).output}`);
  process.stderr.write(`${JSON.stringify(await backendsOf(site))}\n`);
}

describe('three stock Debian hosts that stay with Patroni', function () {
  this.timeout(400_000);
  const STATE = `${CTL} show-config; systemctl show -p MainPID,UnitFileState,DropInPaths patroni; ${SLOTS}
    cat /etc/postgresql/15/main/pg_hba.conf ${DATA}/postgresql.auto.conf; ls ${DATA}; find /etc/quorate -type f
    head -1 ${DATA}/postmaster.pid; ${PSQL} -c 'select rolname from pg_roles order by 1'`;
  let dynamic: string;

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    await open({ name: 'config', store: 'etcd3', dynamic: ['synchronous_mode=true', 'loop_wait=2'] });
    await onAll('apt-get install -y etcd-client');
    await awaitBackends(leader);
  });
  afterEach(explainFailure);
  after(() => site?.close());

  async function refusalOf(options = `--from ${FILE}`, host = leader): Promise<string> {
    const { code, output } = await host.attempt(`ts setup --yes ${options}`);
    expect([code, output.includes('Nothing was changed.')], output).to.deep.equal([1, true]);
    return output;
  }

  async function rollBackFirstHost(): Promise<void> {
    for (const { script } of guideSteps(BACK, [])) await leader.run(script);
    await awaitBackends(leader);
  }

  /** The host returns when Patroni has a new primary. */
  async function loseFirstHost(): Promise<void> {
    site.partition([leader], site.hosts.slice(1));
    // The other members of etcd may have to elect a leader first.
    await site.host('10.0.0.6').until('etcdctl endpoint health');
    await site.follow(LOST, undefined, { hasDowntime: true });
    await leader.run(`! { ${PSQL} -c 'select pg_is_in_recovery()'; } | grep -x f`);
    await write();
    site.heal();
  }

  /** To Patroni, and then to the role of the leader. */
  async function returnFirstHost(): Promise<void> {
    const other = site.host('10.0.0.6');
    await leader.run(`apt-get purge -y quorate; systemctl enable --now patroni; ${RESTORE} -s pause=null`);
    await leader.until(`${CTL} reinit --force --wait 15-main ts01 | grep Success`);
    await other.until(`${CTL} list | grep 'ts01.*running'`);
    // Only a synchronous standby can take over.
    await other.run(`${CTL} edit-config --force -s synchronous_mode=false`);
    await leader.until(`${CTL} switchover --force --candidate ts01 | grep Success`);
    await other.run(`${CTL} edit-config --force -s synchronous_mode=true`);
    await awaitBackends(leader);
  }

  it('are refused with the file and line of what cannot be taken over', async () => {
    const before = await leader.run(STATE);
    expect(await refusalOf('')).to.match(/supervised by patroni .*\n.*ts setup --from/);
    expect(await refusalOf(undefined, site.host('10.0.0.6'))).to.include("Patroni's leader is ts01");
    for (const [line, problem] of [
      ['citus: { group: 0, database: app }', ':1: this is a node of Citus'],
      ['zookeeper: { hosts: [10.0.0.5] }', ':1: only with etcd'],
      ['tags: a: b', ':1: '],
    ]) {
      await leader.run(`{ echo '${line}'; cat ${FILE}; } > other.yml`);
      expect(await refusalOf('--from other.yml')).to.include(`/root/other.yml${problem}`);
    }
    await leader.run(`cp ${FILE} other.yml`);
    const unknown = await refusalOf('--from other.yml');
    expect(unknown).to.include('no systemd unit runs Patroni with /root/other.yml');
    await leader.run(`${advised('patronictl pause', unknown)}; ${CTL} list | grep Maintenance; ${CTL} resume --wait`);

    await leader.run(`${PSQL} -c 'alter system set max_connections = 30'`);
    const hidden = await refusalOf();
    expect(hidden).to.include('postgresql.auto.conf:3: max_connections = 30 would apply from the next start');
    await leader.run(`${PSQL} -c '${advised('alter system reset', hidden)}'`);

    const unit = '/etc/systemd/system/patroni.service';
    await leader.run(`grep -v ^KillMode /lib/systemd/system/patroni.service > ${unit}; systemctl daemon-reload`);
    expect(await refusalOf()).to.include(`${unit}:6: stopping patroni.service would kill PostgreSQL too`);
    await followAdvice(site, {
      ask: `ts setup --from ${FILE} --dry-run`,
      otherAdvice: 'systemctl edit patroni.service',
      prefix: editing('KillMode=process'),
      outcome: `ts setup --from ${FILE} --dry-run; rm -r ${unit} ${unit}.d; systemctl daemon-reload`,
      isUnsettled: true,
    });

    await leader.run(`${CTL} edit-config --force -s pause=true -s standby_cluster.host=10.0.0.6`);
    await leader.until(`grep -q standby_cluster ${DATA}/patroni.dynamic.json`);
    expect(await refusalOf()).to.include('patroni.dynamic.json:1: this is a standby cluster');
    await leader.run(`${CTL} edit-config --force -s standby_cluster=null`);
    await leader.until(`! grep -q standby_cluster ${DATA}/patroni.dynamic.json`);
    // Patroni would demote the primary if it read both changes in one cycle.
    await leader.run(`${CTL} resume --wait`);
    await awaitBackends(leader);
    expect(await leader.run(STATE)).to.equal(before);
  });

  it('are told how to see why Patroni cannot be asked, and how to move the statistics of an old version', async () => {
    const unreachable = await leader.attempt(`cp -p ${FILE} kept.yml; sed -i s/:2379/:2378/g ${FILE}
      ts setup --from ${FILE} --dry-run || cp -p kept.yml ${FILE}`);
    expect(await leader.run(advised('patronictl list', unreachable.output))).to.include('Leader');
    // Debian's PostgreSQL no longer has that parameter.
    await followAdvice(site, {
      ask: quoted('src/engines/postgres/setup/patroni-takeover.ts', 'stats_temp_directory=', FILE),
      otherAdvice: 'patronictl edit-config',
      outcome: `${CTL} show-config | grep 'pg_stat_tmp$'; ${CTL} edit-config --force --pg stats_temp_directory=null`,
      isUnsettled: true,
    });
  });

  it('are left to Patroni, without a failed commit, if the command is interrupted', async () => {
    const before = await leader.run(STATE);
    const { failed, output } = await commitsDuring(site, '127.0.0.1', HAPROXY_PORT, async () => {
      // The command is held until the monitor has its lease, so that it cannot end before the signal.
      const said = await leader.attempt(`ts setup --from ${FILE} --yes & command=$!
        until systemctl is-active --quiet quorated; do kill -0 $command; sleep 0.05; done; kill -STOP $command
        until curl -fso /dev/null 10.0.0.5:8379/primary; do sleep 0.5; done; kill -TERM $command; kill -CONT $command; wait $command`);
      expect(said.output).to.match(/interrupted.*\nNothing was changed/);
    });
    expect(failed, output).to.equal(0);
    await leader.until(`! grep -q pause ${DATA}/patroni.dynamic.json`);
    expect(await leader.run(`systemctl daemon-reload; ${STATE}`)).to.equal(before);
  });

  it('get their primary back by the advice of the command, if its host loses power after the pause', async () => {
    dynamic = await leader.run(`${CTL} show-config`);
    await leader.run(`ts setup --from ${FILE} --yes > /dev/null 2>&1 & command=$!
      until grep -q before_quorate ${DATA}/patroni.dynamic.json; do kill -0 $command; sleep 0.05; done; kill -KILL $command`);
    await leader.cutPower();
    const advice = advised('patronictl restart', await refusalOf());
    await leader.until(`${advice} | grep Success`);
    await leader.until(`${CTL} list | grep Leader; test $(${CTL} list | grep -c running) = 3`);
    await write();
  });

  it('keep their primary if Patroni is told to switch over while the monitor runs beside it', async () => {
    const output = await leader.run(`since=$(date +%s); ts setup --from ${FILE} --yes & command=$!
      until systemctl is-active --quiet quorated; do kill -0 $command; sleep 0.05; done; kill -STOP $command
      for member in ts02 ts03; do ${CTL} switchover --force --candidate $member || true; done
      journalctl -u patroni --since @$since; kill -CONT $command; wait $command`);
    expect(output).to.include('no healthy members found, failover is not possible');
    expect(await primaries()).to.deep.equal(['10.0.0.5']);
  });

  it("keep their primary if Patroni is told to fail over, is resumed, and the primary's host reboots", async () => {
    for (const member of ['ts02', 'ts03']) await leader.attempt(`${CTL} failover --force --candidate ${member}`);
    await leader.run(HAS_PERMANENT_KEY);
    await leader.run(`${CTL} edit-config --force -s pause=null`);
    for (const host of site.hosts.slice(1)) await host.until(`! grep -q pause ${DATA}/patroni.dynamic.json`);
    await leader.reboot();
    await write();
    await leader.until(
      `${PSQL} -c 'select count(*) from pg_stat_replication where replay_lsn is not null' | grep -x 2`,
    );
    expect(await primaries()).to.deep.equal(['10.0.0.5']);
    await leader.run(`${CTL} edit-config --force -s pause=true`);
  });

  it('return to Patroni by the guide if no host has joined', async () => {
    const processes = await postmasters();
    await rollBackFirstHost();
    expect([await postmasters(), await leader.run(`${CTL} show-config`)]).to.deep.equal([processes, dynamic]);
    await leader.run(`test ! -e ${LEADER_KEY_FILE}`);
  });

  it('get a permanent leader key when Patroni stops after the command was killed', async () => {
    await leader.run(KILLED_SETUP);
    await leader.until(IN_CHARGE);
    await leader.until(
      `etcdctl lease timetolive $(printf %x $(${READ_KEY} | sed -n 's/"Lease" : //p')) | grep -F 'TTL(86400s)'`,
    );
    await leader.run(`systemctl stop patroni; ${HAS_PERMANENT_KEY}`);
    await rollBackFirstHost();
  });

  it('get their primary back with a permanent leader key, if its host loses power when the monitor has started', async () => {
    // The power fails before the agent has seen the server.
    await leader.run(`systemctl mask --runtime quorate-postgres; ${KILLED_SETUP}`);
    await leader.cutPower();
    await write();
    await leader.run(HAS_PERMANENT_KEY);
    await leader.run(`ts setup --from ${FILE} --yes; ! systemctl cat patroni | grep leader-key`);
    await rollBackFirstHost();
  });

  it('keep one primary, if the key has expired and Patroni has failed over by the time that host returns', async () => {
    const other = site.host('10.0.0.6');
    await leader.run(KILLED_SETUP);
    await leader.until(IN_CHARGE);
    await leader.powerOff();
    await other.until(`etcdctl del ${KEY} | grep -x 1`);
    await other.until(`for member in ts02 ts03; do ${CTL} list | grep Leader || ${CTL} failover --force --candidate $member || true; done
      ${CTL} list | grep Leader`);
    await write();
    const promoted = await primaries();
    await leader.powerOn();
    await leader.until(`ts show server | grep "Patroni's leader is ts0[23]"`);
    const withoutKey = `kill -STOP $(systemctl show --value -p MainPID patroni); etcdctl del ${KEY}`;
    await site.host(promoted[0] ?? '').run(withoutKey);
    await leader.until(`journalctl -b -u quorate-postgres | grep 'key is gone'`);
    await site.host(promoted[0] ?? '').run('kill -CONT $(systemctl show --value -p MainPID patroni)');
    expect(await primaries()).to.deep.equal(promoted);
    await returnFirstHost();
  });

  it('acknowledge no commit and stop the primary while its host is cut off, and start it again', async () => {
    await leader.run(`${SET_UP}; ts status --all | grep 'Until a standby has joined'`);
    site.partition([leader], site.hosts.slice(1));
    const commit = await leader.attempt(`${PSQL} -c 'create table alone ()'`);
    expect(commit.output).to.include('terminating connection due to administrator command');
    await leader.until(`ts show server | grep 'could be a second primary'; ! pgrep -x postgres`);
    site.heal();
    await write();
    expect(await primaries()).to.deep.equal(['10.0.0.5']);
  });

  it('return to Patroni by the guide if the first host is cut off, and keep one primary when it returns', async () => {
    const early = await site.host('10.0.0.6').attempt(DELETE_KEY);
    expect(early.output).to.include('Nothing was changed.');
    await loseFirstHost();
    await leader.until(`ts show server | grep "Patroni's leader is ts0[23]"; ! pgrep -x postgres`);
    await returnFirstHost();
  });

  it('do the same if one standby has joined, and the other was synchronous under Patroni', async () => {
    const invitation = await leader.run(SET_UP);
    const joined = (await leader.run(`${PSQL} -c 'show synchronous_standby_names'`)).includes('ts02') ? 7 : 6;
    await site.host(`10.0.0.${joined}`).run(asTyped('ts join 10.0.0.5', [invitation]));
    await leader.until(`${PSQL} -c 'show synchronous_standby_names' | grep -Fx 'ANY 1 ("10.0.0.${joined}:5432")'`);
    site.partition([leader], [site.host(`10.0.0.${13 - joined}`)]);
    await leader.run(`${PSQL} -c 'create table acknowledged ()'`);
    await loseFirstHost();
    await site.host(`10.0.0.${joined}`).run(`${PSQL} -c 'insert into acknowledged default values'`);
    await leader.until(`ts show server | grep -i quorum; ! { ${PSQL} -c 'create table second ()'; }`);
  });
});

describe("three stock Debian hosts with Patroni's synchronous mode and HAProxy", function () {
  this.timeout(400_000);
  let dynamic: string;

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    await open({ name: 'config', store: 'etcd3', dynamic: ['synchronous_mode=true'] });
    await awaitBackends(leader);
    dynamic = await leader.run(`${CTL} show-config`);
  });
  afterEach(explainFailure);
  after(() => site?.close());

  it('move to Quorate by the guide, without a restart, a failed commit or a server that HAProxy marks down', async () => {
    await awaitBackends(leader);
    const [processes, before] = [await postmasters(), await backendsOf(site)];
    let joinedAtMs = 0;
    const { done, failed, output } = await commitsDuring(site, '127.0.0.1', HAPROXY_PORT, async () => {
      const first = await site.follow(FIRST);
      await site.follow(OTHERS, (script) => asTyped(script, [first]));
      // The command ends when its server could take over.
      joinedAtMs = Date.now();
      await site.settle();
      await awaitBackends(leader);
    });
    const after = await backendsOf(site);
    const pausedAt = Number.parseFloat(await leader.run('journalctl -u patroni -o short-unix | grep -m1 PAUSE'));
    const commands = [FIRST, OTHERS].flatMap((page) => guideSteps(page, [])).flatMap(({ on }) => on).length;
    const failedChecks = (after['primary']?.failedChecks ?? 0) - (before['primary']?.failedChecks ?? 0);
    process.stdout.write(`      commands: ${commands}; failed commits: ${failed} of ${done}; failed checks of the primary: ${failedChecks}
      without automatic failover: ${Math.ceil(joinedAtMs / 1000 - pausedAt)} s\n`);
    expect([commands, failed, done > 0], output).to.deep.equal([3, 0, true]);
    for (const name of ['primary', 'root', 'leader', 'replica', 'read'])
      expect(after[name]?.downs, name).to.equal(before[name]?.downs);
    expect(await postmasters()).to.deep.equal(processes);
    for (const host of site.hosts) await host.until(`! { ${SLOTS}; } | grep -v ^quorate_`);
    const names = await leader.run(`${PSQL} -c 'show synchronous_standby_names'`);
    expect(names).to.equal('ANY 1 ("10.0.0.6:5432", "10.0.0.7:5432")\n');
    expect(await leader.run('ts config show')).to.match(/name: 15-main\n[^]*when_alone: continue/);
  });

  it('change nothing when the commands are repeated, and do not let Patroni start', async () => {
    expect(await leader.run(`ts setup --from ${FILE}`)).to.include('Nothing to change.');
    expect(await site.host('10.0.0.6').run('ts join 10.0.0.5')).to.include('Nothing to change.');
    await onAll('if systemctl is-enabled patroni || systemctl start patroni; then exit 1; fi');
  });

  it('restart the agent of the first host without etcd', async () => {
    await onAll('systemctl stop etcd');
    await leader.run('timeout 30 systemctl restart quorate-postgres');
    await site.settle();
    await onAll('systemctl start etcd');
  });

  it('fail over under Quorate, and HAProxy follows', async () => {
    await leader.run(`kill -KILL $(head -1 ${DATA}/postmaster.pid)`);
    await waitFor('another master', async () => (await site.shownMaster().catch(() => leader)) !== leader, 60_000);
    await site.settle();
    await awaitBackends(await site.shownMaster());
    await write();
  });

  it("give a server that the agent has started the variables of Patroni's unit", async () => {
    const environment = await leader.run(`cat /proc/$(head -1 ${DATA}/postmaster.pid)/environ`);
    expect(environment).to.include('ARCHIVE_PREFIX=/srv/archive');
  });

  it('return to Patroni by the guide, with the new master and all rows, and fail over under it', async () => {
    const count = `${PSQL} app -c 'select count(*) from orders'`;
    const master = await site.shownMaster();
    const [processes, rows] = [await postmasters(), await master.run(count)];
    await site.follow(BACK, undefined, { hasDowntime: true });
    await awaitBackends(master);
    expect([await postmasters(), await leader.run(`${CTL} show-config`)]).to.deep.equal([processes, dynamic]);
    expect(await onAll(count)).to.deep.equal([rows, rows, rows]);
    await master.until(`test "$(${SLOTS} | grep -c ^ts0)" = 2`);
    await write();
    await master.run('systemctl stop patroni');
    await waitFor('another primary', async () => (await primaries()).length === 1, SETTLE_TIMEOUT_MS);
    await write();
  });
});

describe('three stock Debian hosts with two synchronous standbys and vip-manager, during the move from Patroni', function () {
  this.timeout(400_000);
  const TEMPLATE_FILE = '/etc/patroni/15-main.yml';
  const TEMPLATE_CTL = `patronictl -c ${TEMPLATE_FILE}`;
  const VIRTUAL = '10.0.0.100';
  const SYNC = `${PSQL} -c 'show synchronous_standby_names'`;
  let invitation: string;

  const join = (address: string) => site.host(address).run(asTyped('ts join 10.0.0.5', [invitation]));

  /** Waits until the resumed Patroni of the host has logged this twice. */
  async function resume(host: DebianHost, decision: string): Promise<void> {
    await host.run(`since=$(date +%s); ${TEMPLATE_CTL} edit-config --force -s pause=null
      until test $(journalctl -u patroni@15-main --since @$since | grep -c 'INFO: ${decision}') -ge 2; do sleep 1; done`);
  }

  before(async function () {
    this.timeout(HOOK_TIMEOUT_MS);
    const dynamic = ['synchronous_mode=true', 'synchronous_node_count=2', 'loop_wait=2'];
    await open({ name: '15-main', store: 'etcd', dynamic });
    await onAll(`apt-get install -y vip-manager; systemctl disable --now vip-manager
      sed "s|@VIP_IP@|${VIRTUAL}|; s|@VIP_MASK@|24|; s|@VIP_IFACE@|eth0|; s|@VIP_KEY@|${KEY}|; s|@VIP_HOST@|$(hostname)|
        s|@VIP_TYPE@|etcd|; s|@VIP_ENDPOINT@|http://127.0.0.1:2379|" /etc/patroni/vip.in > /etc/patroni/15-main.vip
      systemctl enable --now vip-manager@15-main`);
    await leader.until(`ip address | grep -q ${VIRTUAL}; ${SYNC} | grep '^2 '`);
  });
  afterEach(explainFailure);
  after(() => site?.close());

  it('take the address over from vip-manager, without a failed commit', async () => {
    const setUp = `ts setup --yes --from ${TEMPLATE_FILE}`;
    expect((await leader.attempt(setUp)).output).to.match(/15-main\.vip:4: vip-manager.*\n.*--virtual-address/);
    expect((await leader.attempt(`${setUp} --virtual-address 10.0.0.101/24`)).output).to.include('is not the address');
    const { failed, output } = await commitsDuring(site, VIRTUAL, 5432, async () => {
      invitation = await leader.run(`${setUp} --virtual-address ${VIRTUAL}/24`);
    });
    expect(failed, output).to.equal(0);
    expect(invitation).to.include(`10.0.0.5 has ${VIRTUAL}/24 now.`);
    await leader.until(`ip address | grep ${VIRTUAL}/24.*dynamic`);
  });

  it('keep one primary, and its standbys, if Patroni is resumed', async () => {
    await resume(site.host('10.0.0.6'), 'no action. I am (ts02), a secondary, and following a leader (ts01)');
    const key = await leader.run(`curl -s 127.0.0.1:2379/v2/keys${KEY}`);
    expect(Number(/"ttl":(\d+)/.exec(key)?.[1]), key).to.be.above(1_000_000_000);
    expect(await primaries()).to.deep.equal(['10.0.0.5']);
    expect(await leader.run(SYNC)).to.be.oneOf(['2 (ts02,ts03)\n', '2 (ts03,ts02)\n']);
  });

  it('wait for both standbys while only one has joined', async () => {
    const { failed, output } = await commitsDuring(site, VIRTUAL, 5432, async () => {
      expect(await join('10.0.0.6')).to.include('pause Patroni again');
      await leader.until(`${SYNC} | grep -Fx 'ANY 2 ("ts03", "10.0.0.6:5432")'`);
    });
    expect(failed, output).to.equal(0);
  });

  it('keep one primary if the leader key expires, Patroni is resumed, and its host reboots', async () => {
    const host = site.host('10.0.0.7');
    await host.run(`curl -fsX DELETE 127.0.0.1:2379/v2/keys${KEY}`);
    await host.reboot();
    await host.until(`${TEMPLATE_CTL} restart --force 15-main ts03 | grep Success`);
    await resume(host, 'My wal position exceeds maximum replication lag');
    expect(await primaries()).to.deep.equal(['10.0.0.5']);
  });

  it('are told how to end a delay that Patroni has configured', async () => {
    const host = site.host('10.0.0.7');
    const delay = `${PSQL} -c 'show recovery_min_apply_delay'`;
    await host.run(`sed -i '/^postgresql:/a\\  recovery_conf: { recovery_min_apply_delay: 1h }' ${TEMPLATE_FILE}
      systemctl reload patroni@15-main`);
    await host.until(`${delay} | grep -x 1h`);
    const { output } = await host.attempt(asTyped('ts join 10.0.0.5', [invitation]));
    expect(output).to.include("remove it from recovery_conf in Patroni's file, reload Patroni");
    await host.run(`sed -i /recovery_min_apply_delay/d ${TEMPLATE_FILE}; systemctl reload patroni@15-main`);
    await host.until(`${delay} | grep -x 0`);
  });

  it('complete the move after that, with the tags', async () => {
    await site.host('10.0.0.7').run(`echo 'tags: { nofailover: true }' >> ${TEMPLATE_FILE}`);
    await join('10.0.0.7');
    await site.settle();
    await leader.until(`${SYNC} | grep -Fx 'ANY 2 ("10.0.0.6:5432", "10.0.0.7:5432")'`);
    expect(await leader.run('ts config show')).to.match(/never_promote:\s+(?:- |\[)10\.0\.0\.7/);
  });

  it('start only Quorate after a reboot, from a server that was shut down cleanly', async () => {
    const host = site.host('10.0.0.6');
    await host.reboot();
    await site.settle();
    await host.run('if systemctl is-active patroni@15-main vip-manager@15-main; then exit 1; fi');
    expect(await host.run("grep 'database system was' /var/log/postgresql/*.log | tail -1")).to.include(
      'was shut down',
    );
    await leader.run('ts switchover');
    await host.until(`ip address | grep ${VIRTUAL}`);
    await leader.until(`! ip address | grep ${VIRTUAL}`);
  });

  it("delete a leader key in version 2 of etcd's API", async () => {
    await leader.run(`curl -fsX PUT 127.0.0.1:2379/v2/keys${KEY} -d value=ts01
      ${TEMPLATE_CTL} edit-config --force -s pause=true -s before_quorate=null; ${DELETE_KEY.replace(FILE, TEMPLATE_FILE)}
      ! curl -fs 127.0.0.1:2379/v2/keys${KEY}`);
  });
});
