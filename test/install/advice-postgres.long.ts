import { expect } from 'chai';
import { advised } from '../kit/suggested-commands.js';
import { FINDINGS, followAdvice, itFollowsAdvice, lacks, quoted, said, type Situation } from './follow-advice.js';
import { POSTGRES_DATA, POSTGRES_PORT, PSQL, templatedPrimary, templatedStandby } from './pasts.js';
import { asTyped, InstallSite } from './site.js';

const ORDER = `PGPASSWORD=shop timeout 20 psql -Xq -c 'insert into orders default values' \\
  'host=10.0.0.5,10.0.0.6,10.0.0.7 port=${POSTGRES_PORT} user=shop target_session_attrs=read-write connect_timeout=3'`;
const CONFIG_FILE = '/etc/postgresql/15/main/postgresql.conf';
const SYNC_FILE = '/etc/postgresql/15/main/conf.d/sync.conf';
const OTHER_DATA = `systemctl stop quorate-postgres postgresql@15-main; cd /
  runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl stop -D ${POSTGRES_DATA} || true
  rm -r ${POSTGRES_DATA} /srv/fast/*; runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb --no-sync ${POSTGRES_DATA}
  rm ${POSTGRES_DATA}/{postgresql,pg_hba,pg_ident}.conf; systemctl start quorate-postgres`;

const preloading = (libraries: string): string =>
  `sed -i "/^shared_preload/s/=.*/= '${libraries}'/" /etc/postgresql/15/main/conf.d/role.conf
  systemctl restart postgresql@15-main`;

const BEFORE_SETUP: Readonly<Record<string, Situation>> = {
  "a configuration directory of root's": {
    arrange: 'chown root /etc/postgresql/15/main',
    ask: 'ts setup --dry-run',
    otherAdvice: 'chown postgres',
    outcome: 'ts setup --dry-run',
  },
  'a data directory that does not exist': {
    arrange: `cat > draft.yaml <<END
monitor: { address: 10.0.0.5 }
groups: [{ name: main, engine: postgres, servers: [10.0.0.5], auth: { user: quorate, password: secret },
  postgres: { data_dir: /var/lib/postgresql/15/new, bin_dir: /usr/lib/postgresql/15/bin } }]
END`,
    ask: 'ts check config draft.yaml',
    otherAdvice: 'install postgres postgres',
    outcome: "ts check config draft.yaml > checked || true; ! grep 'does not exist' checked && rmdir ~postgres/15/new",
  },
  "Debian's repmgrd": {
    arrange: `apt-get install -y repmgr; ${preloading('pg_stat_statements, repmgr')}
      printf '%s\\n' node_id=1 "node_name='ts01'" "conninfo='port=${POSTGRES_PORT}'" "data_directory='${POSTGRES_DATA}'" > /etc/repmgr.conf
      printf '%s\\n' REPMGRD_ENABLED=yes REPMGRD_CONF=/etc/repmgr.conf REPMGRD_OPTS=--daemonize=false > /etc/default/repmgrd
      cd /; runuser -u postgres -- repmgr primary register; systemctl restart repmgrd`,
    ask: 'ts setup --dry-run',
    otherAdvice: 'systemctl stop repmgrd systemctl disable repmgrd',
    outcome: `ts setup --dry-run; if systemctl is-enabled repmgrd; then exit 1; fi
      ${PSQL} -c 'drop extension repmgr cascade'
      ${preloading('pg_stat_statements')}
      until ${PSQL} -c 'select count(replay_lsn) from pg_stat_replication' | grep -x 1; do sleep 1; done`,
  },
};

const SITUATIONS: Readonly<Record<string, Situation>> = {
  'a standby whose replay is paused': {
    on: 7,
    arrange: `${PSQL} -c 'select pg_wal_replay_pause()'; ${ORDER}`,
    ask: FINDINGS,
    otherAdvice: 'select pg_wal_replay_resume',
    client: PSQL,
    outcome: `${PSQL} -c 'select pg_is_wal_replay_paused()' | grep -x f`,
  },
  'databases that are all read-only': {
    arrange: `for name in shop postgres; do ${PSQL} -c "alter database $name set default_transaction_read_only = on"; done`,
    ask: FINDINGS,
    otherAdvice: 'begin read write alter database NAME reset default_transaction_read_only commit',
    values: { NAME: 'shop' },
    client: `${PSQL} -v ON_ERROR_STOP=1`,
    outcome: `${ORDER}; ${PSQL} shop -c 'alter database postgres reset all'`,
  },
  'an unlogged table': {
    arrange: `${PSQL} -c 'create unlogged table carts as select 1'`,
    ask: 'ts check config',
    otherAdvice: 'ALTER TABLE SET LOGGED',
    values: { '...': 'carts' },
    client: PSQL,
    outcome: '! ts check config | grep carts',
  },
  'a slot whose consumer is gone': {
    arrange: `ts config set postgres.parameters.max_wal_size 48MB
      ${PSQL} -c "select pg_create_physical_replication_slot('barman', true)"
      for n in 1 2 3 4 5; do ${ORDER}; ${PSQL} -c 'select pg_switch_wal()'; done`,
    ask: FINDINGS,
    otherAdvice: 'select pg_drop_replication_slot',
    client: PSQL,
    outcome: `${lacks('barman')} && ts config unset postgres.parameters.max_wal_size`,
  },
  'a gap in the archive': {
    arrange: `cd /; printf 000000010000000000000002 | runuser -u postgres tee ${POSTGRES_DATA}.quorate/archive-gap`,
    ask: FINDINGS,
    otherAdvice: 'rm',
    outcome: lacks('could not archive'),
  },
  "a parent directory of root's": {
    on: 7,
    arrange: 'chown root: /var/lib/postgresql/15',
    ask: 'ts check config',
    otherAdvice: 'chown postgres',
    outcome: "! ts check config | grep 'work directory'",
  },
  'a parameter that needs a restart': {
    arrange: 'ts config set postgres.parameters.shared_buffers 96MB',
    ask: 'ts show server',
    advice: 'restart',
    outcome: `${PSQL} -c 'show shared_buffers' | grep 96MB && ts switchover 10.0.0.5`,
  },
  'a parameter that the servers refuse': {
    arrange: 'ts config set postgres.parameters.work_mem plenty',
    ask: 'ts show server',
    advice: 'config unset',
    outcome: '! ts show server | grep work_mem',
  },
  "the operator's own synchronous standbys": {
    arrange: `echo "synchronous_standby_names = 'ANY 1 (ts02, ts03)'" > ${SYNC_FILE}; ${PSQL} -c 'select pg_reload_conf()'`,
    ask: 'ts show server',
    advice: 'config set postgres.acknowledgements',
    outcome: ORDER,
  },
  'a standby that is behind': {
    ask: quoted('src/texts/refusals.ts', 'shows that they have caught up'),
    advice: 'show server --wide',
    outcome: said('Lag'),
  },
  "a Sentinel client's failover that would lose an unlogged table": {
    arrange: `${PSQL} -c 'create unlogged table sessions as select 1'
      sed -i '/^monitor:/a\\  password: admin' /etc/quorate/quorate.yaml; systemctl restart quorated; until ts show server; do sleep 1; done`,
    ask: 'redis-cli -h 10.0.0.5 -p 26379 -a admin sentinel failover main',
    advice: 'switchover --yes',
    outcome: `ts switchover 10.0.0.5 --yes && ${PSQL} -c 'drop table sessions'`,
  },
  'rows that only a former master has': {
    arrange: `cd /; for pid in $(${PSQL} -c 'select pid from pg_stat_replication'); do kill -STOP $pid; done
      ${PSQL} shop -c 'set synchronous_commit = local' -c 'insert into orders values (4711)'
      pkill -KILL -x postgres`,
    ask: "ts lost show $(ts lost list | grep -oE '[0-9]{8}T[^ ]+')",
    advice: 'lost show --sql',
    outcome: said('4711'),
  },
  "a standby that has another cluster's data": {
    on: 7,
    arrange: OTHER_DATA,
    ask: 'ts show server',
    advice: 'reinit',
    outcome: `${PSQL} shop -c 'select from orders'`,
  },
  'data that is to replace that of the group': {
    on: 7,
    arrange: OTHER_DATA,
    ask: 'ts show server',
    advice: 'adopt',
    outcome: `ts show server | grep -E '^10.0.0.7\\S* +master ' && ! { ${PSQL} -l; } | grep shop`,
  },
};

describe('three stock hosts on which a role has installed PostgreSQL with standbys', function () {
  this.timeout(400_000).bail(true);
  let site: InstallSite;

  before(async function () {
    this.timeout(900_000);
    site = await InstallSite.open(['nftables', 'repmgr'], { installed: ['redis-server', 'postgresql', 'nftables'] });
    await Promise.all(site.hosts.map((host) => host.run('systemctl disable --now redis-server')));
    await site.host('10.0.0.5').run(templatedPrimary);
    await site.host('10.0.0.6').run(templatedStandby('10.0.0.5'));
    await site.host('10.0.0.7').run(templatedStandby('10.0.0.6'));
    await site.installQuorate();
  });
  after(() => site?.close());

  it('are told what to do about a superuser with another name', async () => {
    const first = site.host('10.0.0.5');
    const asAdmin = `PGPASSWORD=admin psql -Xq -h 127.0.0.1 -p ${POSTGRES_PORT} -U admin postgres -c`;
    await first.run(`${PSQL} -c "create role admin superuser login password 'admin'"
      ${asAdmin} 'alter role postgres rename to founder'`);
    const advice = advised('create role superuser login', (await first.attempt('ts setup --dry-run')).output);
    await first.run(`${asAdmin} '${advice}'; ts setup --dry-run`);
  });

  it('are told to save the options of a server that was started by hand, and recognize a unit of any name', async () => {
    const first = site.host('10.0.0.5');
    const control = `/usr/lib/postgresql/15/bin/pg_ctl -D ${POSTGRES_DATA} -l /dev/null -o --config-file=${CONFIG_FILE}`;
    await first.run(
      `cd /; systemctl stop postgresql@15-main; runuser -u postgres -- ${control} -o '-c work_mem=9MB' start`,
    );
    const [line] = /work_mem = .*/.exec((await first.attempt('ts setup --dry-run')).output) ?? [];
    await first.run(`cd /; echo "${line}" >> ${CONFIG_FILE}; ts setup --dry-run; runuser -u postgres -- ${control} stop
      systemd-run --unit pgsql -p User=postgres -p Type=forking ${control} start`);
    expect(await first.run('ts setup --dry-run')).not.to.include('save the environment');
    await first.run('systemctl stop pgsql; systemctl start postgresql@15-main');
    await first.until(`${PSQL} -c 'select count(*) from pg_stat_replication where replay_lsn is not null' | grep -x 1`);
  });

  it('are refused while a tablespace is inside the data directory', async () => {
    const first = site.host('10.0.0.5');
    await Promise.all(site.hosts.map((host) => host.run(`install -d -o postgres -m 700 ${POSTGRES_DATA}/inner`)));
    await first.run(`${PSQL} -c "create tablespace inner_space location '${POSTGRES_DATA}/inner'"`);
    await first.run(`${PSQL} -c 'create table nested tablespace inner_space as select 1'`);
    const { output } = await first.attempt('ts setup --dry-run');
    expect(output).to.include('inner is inside its data directory');
    const move = `${advised('ALTER TABLE ALL IN TABLESPACE', output)} inner_space SET TABLESPACE fast`;
    await first.run(`${PSQL} -c '${move}' -c 'drop tablespace inner_space'; ts setup --dry-run`);
  });

  for (const [title, situation] of Object.entries(BEFORE_SETUP))
    it(`follow the advice for ${title}`, () => followAdvice(site, { ...situation, isUnsettled: true }));

  it('form a cluster without a restart, and then restart as advised', async () => {
    const first = site.host('10.0.0.5');
    const processes = () => Promise.all(site.hosts.map((host) => host.run(`head -1 ${POSTGRES_DATA}/postmaster.pid`)));
    const before = await processes();
    const output = await first.run(`${ORDER}\n${asTyped('ts setup', [])}`);
    const delay = (value: string) =>
      `${PSQL} -c "alter system set recovery_min_apply_delay = '${value}'" -c 'select pg_reload_conf()'`;
    const refused = await site.host('10.0.0.6').attempt(`${delay('1h')}\n${asTyped('ts join 10.0.0.5', [output])}`);
    expect(refused.output).to.match(/postgresql\.auto\.conf:\d+: .* is a delayed standby/);
    await site.host('10.0.0.6').run(delay('0'));
    // The cascading standby comes first, while its slot is on a server outside the group.
    for (const host of site.hosts.slice(1).toReversed()) await host.run(asTyped('ts join 10.0.0.5', [output]));
    expect([await processes(), output.includes('run ts restart')]).to.deep.equal([before, true]);
    await first.run('ts restart');
    await site.settle();
    for (const host of site.hosts)
      await host.until(`! { ${PSQL} -c 'table pg_replication_slots'; } | grep -v ^quorate_`);
  });

  it('serve the application from each host', async () => {
    for (const host of site.hosts.toReversed()) {
      await host.run(`ts switchover ${host.address}; ${ORDER}`);
      await site.settle();
    }
    for (const host of site.hosts) await host.until(`${PSQL} shop -c 'select count(*) from orders' | grep -x 4`);
  });

  it('show a master whose tablespace is full', async () => {
    const first = site.host('10.0.0.5');
    await Promise.all(
      site.hosts.map((host) => host.run('mkdir /small; mount -t tmpfs -o size=8m,mode=700,uid=postgres small /small')),
    );
    await first.run(`${PSQL} -c "create tablespace small location '/small'"; cat /dev/zero > /small/filler || true`);
    await first.until("ts show server | grep 'tablespace /small, because its disk is full'");
    await first.run(`rm /small/filler; ${PSQL} -c 'drop tablespace small'`);
    await site.settle();
  });

  itFollowsAdvice(() => site, SITUATIONS);
});
