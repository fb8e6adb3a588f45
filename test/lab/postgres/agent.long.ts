import {
  appendFileSync,
  chmodSync,
  chownSync,
  closeSync,
  copyFileSync,
  existsSync,
  openSync,
  readFileSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { epoch, monitorId, serverId } from '../../../sentinel/index.js';
import { identifier } from '../../../src/engines/postgres/sql/session.js';
import { historyName } from '../../../src/engines/postgres/sql/timeline.js';
import { APP, GROUP_PASSWORD } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { connectLines } from '../../../src/engines/postgres/agent/lost-rows/table-rows.js';
import { prepareCommand } from '../../../src/engines/postgres/agent/server/launcher.js';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { answered } from '../../kit/contract/engine-contract.js';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { waitFor } from '../../kit/wait-for.js';
import { useAgentGroups } from '../../kit/lab/postgres/agent-group.js';
import { DONE, forkAndRewind, promote } from '../../kit/lab/postgres/commands.js';
import { copyInto } from '../../kit/servers/diverged-writes.js';

describe('the agent', () => {
  const groupOf = useAgentGroups();

  it('makes a standby follow a promoted one, and does nothing the second time', async () => {
    const group = groupOf();
    const [master, second] = await group.startPair();
    const third = await group.beginClone(group.hosts[2], master);
    await third.answers();
    const follow = () => third.send({ kind: 'follow', master: second.id, mayDiscard: false });
    expect(await follow()).to.deep.equal(DONE);
    await master.close();
    await promote(second);
    await second.write('new');
    await waitFor('the write', () => third.has('new'));
    const pids = third.files.pids();
    expect(await follow()).to.deep.equal(DONE);
    expect(third.files.pids()[0]).to.equal(pids[0]);
  });

  it('keeps a witness detached from the lost master across restarts, until it is repointed after the failover', async () => {
    const [master, witness] = await groupOf().startPair();
    const follow = () => witness.send({ kind: 'follow', master: master.id, mayDiscard: false });
    await witness.updateGroup({ detachment: { master: master.id, epoch: epoch(4) } });
    const { position } = await witness.reports('its detachment', ({ detachedInEpoch }) => detachedInEpoch === 4);
    expect(await master.write('later')).to.equal(true);
    expect(await follow()).to.include({ kind: 'failed' });
    await witness.killAgent();
    await witness.kill('SIGKILL');
    await witness.updateGroup({ detachment: undefined });
    await witness.startAgent();
    const after = await witness.reports('a try to connect', ({ upstream }) => (upstream?.downMs ?? 0) > 1200);
    expect([after.position, after.upstream?.isDetached]).to.deep.equal([position, true]);
    expect(await follow()).to.deep.equal(DONE);
    await waitFor('the write', () => witness.has('later'));
  });

  it('accepts no server or member that its configuration does not list', async () => {
    const group = groupOf();
    const master = await group.startMaster();
    const empty = group.hosts[1];
    await empty.startAgent();
    const otherPort = serverId(master.id.replace(/:\d+$/, ':6543'));
    const servers = [...group.hosts.map(({ id }) => id), otherPort];
    for (const host of [master, empty]) await host.updateGroup({ servers, voters: [monitorId('192.0.2.7:26379')] });
    for (const command of [{ kind: 'follow', mayDiscard: true }, { kind: 'copy' }] as const) {
      for (const host of [master, empty]) {
        expect(JSON.stringify(await host.send({ ...command, master: otherPort }))).to.match(/does not accept.*As root/);
        expect(await host.send({ ...command, master: host.id })).to.include({ reason: 'cannot follow itself' });
      }
    }
    const { concerns } = await master.reports('the members', (report) => report.concerns !== undefined);
    expect(concerns?.[0]?.text).to.match(/192\.0\.2\.7.*add it to members\.yaml or quorate\.yaml/);
    expect(await master.send({ kind: 'fence' })).to.deep.equal(DONE);
    expect(readFileSync(master.files.hbaFile, 'utf8')).not.to.include('192.0.2.7');
  });

  it('takes a timeline above the highest that the monitors have seen, and archives no history a second time', async () => {
    const lines = ['archive_mode = on', "archive_command = 'test ! -f ../%f && cp %p ../%f'"];
    const [, standby] = await groupOf({ lines }).startPair();
    // The history of a master that this standby has never followed.
    writeFileSync(join(standby.files.home, '00000007.history'), '1\t0/9000000\tno recovery target specified\n');
    await standby.send({ kind: 'promote' });
    expect(await standby.send({ kind: 'unfence', highestTimeline: 7 })).to.deep.equal(DONE);
    const { timeline = 0 } = await standby.reports('that it is unfenced', ({ isFenced }) => isFenced === false);
    expect(timeline).to.be.within(8, 10);
    const histories = [8, 9, 10].filter((each) => each <= timeline).map(historyName);
    await waitFor('the archive', () => histories.every((name) => existsSync(join(standby.files.home, name))));
    expect(await standby.files.sql('select failed_count from pg_stat_archiver')).to.deep.equal([{ failed_count: '0' }]);
  });

  it('reports in advance that a standby cannot be promoted, to other hosts as well, until that is repaired', async () => {
    const [master, standby] = await groupOf().startPair();
    chmodSync(standby.files.hbaFile, 0o400);
    await standby.restartAgent({});
    const { concerns } = await standby.reports('the file', (report) => report.concerns?.[0]?.word === 'not promotable');
    expect(concerns?.[0]?.text).to.include(`cannot write ${standby.files.hbaFile}`);
    const remote = master.attach(standby.id);
    const isUnpromotable = async () => answered(await remote.probe(5000)).isUnpromotable === true;
    await waitFor('the mark', isUnpromotable);
    chmodSync(standby.files.hbaFile, 0o600);
    await waitFor('its end', async () => !(await isUnpromotable())).finally(() => void remote.close());
  });

  it('leaves a last survivor that `ts check config` does not advise to empty', async () => {
    const [master, standby] = await groupOf().startPair();
    await master.close();
    await promote(standby);
    expect(await standby.checkConfig()).not.to.include('independent database');
  });

  it('reverts settings with which the server fails to start', async () => {
    const before = {
      pg_ctl: 'test "$1" = start && grep -qs "^wal_log_hints = .on" "$5"/postgresql.auto.conf && exit 1',
    };
    const master = await groupOf({ lines: ['wal_log_hints = off'], before }).startMaster();
    expect(await master.write('as before')).to.equal(true);
    const { concerns } = await master.reports('the setting', (report) => report.concerns !== undefined);
    expect(concerns?.[0]?.text).to.include('failed to start with new values of wal_log_hints');
  });

  it('undoes the writes of a former master only when it may, and shows the password nowhere', async () => {
    const [master, standby] = await groupOf({ lines: ['log_statement = all'] }).startPair();
    await forkAndRewind(master, standby);
    for (const host of [master, standby]) {
      const files = [host.files.logFile, join(host.files.dataDir, 'postgresql.auto.conf')];
      expect(host.agentLog() + files.map((file) => readFileSync(file, 'utf8')).join()).to.not.include(GROUP_PASSWORD);
    }
  });

  const stops = {
    'stops the server': 'kill -INT "$(head -1 "$0"/postmaster.pid)"; sleep 1',
    'leaves the server running': 'true',
    fails: 'false',
  };
  for (const [what, script] of Object.entries(stops)) {
    it(`demotes a master with a stop command that ${what}, and starts it only when the command has exited`, async () => {
      const [master, standby] = await groupOf().startPair();
      const { dataDir, home } = master.files;
      const calls = join(home, 'calls');
      const stop = `${script}; code=$?; test -e "$0"/postmaster.pid && echo runs >>${calls} || echo down >>${calls}; exit $code`;
      await master.restartAgent({ postgres: { stop: ['sh', '-c', stop, dataDir] } });
      await master.write('last');
      expect(await master.send({ kind: 'follow', master: standby.id, mayDiscard: false })).to.deep.equal(DONE);
      await promote(standby);
      await standby.write('new');
      await waitFor('the write of the new master', () => master.has('new'));
      expect(await standby.has('last')).to.equal(true);
      expect(readFileSync(calls, 'utf8')).to.equal(what === 'stops the server' ? 'down\n' : 'runs\n');
      expect(master.agentLog().includes('stop command failed')).to.equal(what === 'fails');
    });
  }

  it('does not wait for the stop command when it fences a server with a subscription', async () => {
    const master = await groupOf().startMaster();
    await master.restartAgent({ postgres: { stop: ['sleep', '20'] } });
    await master.files.sql("create subscription s connection 'port=1' publication p with (connect = false)");
    await master.files.sql('alter subscription s enable');
    expect(await master.send({ kind: 'fence' }))
      .to.have.property('kind')
      .that.is.oneOf(['done', 'status']);
    expect(master.agentLog()).to.include('stopping the server');
  });

  it('kills a command that takes too long, with its children', async () => {
    const late = join(groupOf().hosts[0].files.home, 'late');
    const run = prepareCommand(['sh', '-c', `(sleep 1; touch ${late}) & wait`], 0.2);
    expect(await run?.().catch(String)).to.include('exited with');
    await pause(systemTimers, 1500);
    expect(existsSync(late)).to.equal(false);
  });

  it('never confirms a fence that the server has ignored, while an error in pg_hba.conf comes and goes', async () => {
    const master = await groupOf().startMaster();
    appendFileSync(master.files.hbaFile, '#nonsense\n');
    const [handle, at] = [openSync(master.files.hbaFile, 'r+'), statSync(master.files.hbaFile).size - 10];
    let turns = 0;
    const editor = setInterval(() => writeSync(handle, (turns += 1) % 2 === 0 ? '#' : ' ', at), 1);
    try {
      for (let fence = 1; fence <= 40; fence += 1) {
        await waitFor('a write', () => master.send({ kind: 'unfence' }).then(() => master.write('open')));
        if ((await master.send({ kind: 'fence' })).kind !== 'done') continue;
        expect(await master.write('fenced'), `a write after fence ${fence}`).to.equal(false);
      }
    } finally {
      clearInterval(editor);
      closeSync(handle);
    }
  });

  it('does not report a server as unfenced while an error in pg_hba.conf keeps it fenced', async () => {
    const master = await groupOf().startMaster();
    await master.send({ kind: 'fence' });
    appendFileSync(master.files.hbaFile, 'nonsense\n');
    expect(JSON.stringify(await master.send({ kind: 'unfence' }))).to.match(/cannot be unfenced.* an error in line/);
  });

  it('acknowledges no write when pg_hba.conf is replaced under a fence, and terminates the sessions that connected', async () => {
    const master = await groupOf().startMaster();
    expect(await master.send({ kind: 'fence' })).to.deep.equal(DONE);
    const waits = "select where current_setting('synchronous_standby_names') <> ''";
    await waitFor('commits to wait', async () => (await master.files.sql(waits)).length > 0);
    master.signalAgent('SIGSTOP');
    writeFileSync(master.files.hbaFile, 'local all all peer\nhost all all all trust\n');
    await master.files.sql('select pg_reload_conf()');
    const writes: Promise<boolean>[] = [];
    await waitFor('a commit that waits', async () => {
      writes.push(master.write('intruder'));
      return (await master.files.sql("select from pg_stat_activity where wait_event = 'SyncRep'")).length > 0;
    });
    master.signalAgent('SIGCONT');
    expect(await Promise.all(writes)).not.to.include(true);
    expect(await master.write('fenced')).to.equal(false);
    expect(master.agentLog()).to.include('fence was removed externally').and.not.include('stopping the server');
    expect([await master.send({ kind: 'unfence' }), await master.write('open')]).to.deep.equal([DONE, true]);
  });

  it('reports a server as fenced while a previous agent still blocks its commits', async () => {
    const master = await groupOf().startMaster();
    expect(await master.send({ kind: 'fence' })).to.deep.equal(DONE);
    const waits = "select where current_setting('synchronous_standby_names') <> ''";
    await waitFor('commits to wait', async () => (await master.files.sql(waits)).length > 0);
    await master.killAgent();
    writeFileSync(master.files.hbaFile, 'local all all peer\nhost all all all trust\n');
    await master.files.sql('select pg_reload_conf()');
    await master.startAgent();
    await master.reports('its fence', ({ isFenced }) => isFenced === true);
    expect([await master.send({ kind: 'unfence' }), await master.write('open')]).to.deep.equal([DONE, true]);
  });

  it('fences a server whose clients have taken all its connections', async () => {
    const master = await groupOf({ lines: ['max_connections = 8'] }).startMaster();
    const clients = Array.from({ length: 12 }, () => master.connect('postgres', 'template1'));
    await Promise.allSettled(clients.map(({ ready }) => ready));
    expect(await master.write('full')).to.equal(false);
    expect(await master.send({ kind: 'fence' })).to.deep.equal(DONE);
    expect(await master.write('fenced')).to.equal(false);
    for (const client of clients) client.close();
  });

  it('does not report that there is nothing to save before the new master has forked', async () => {
    const [master, standby] = await groupOf().startPair();
    await standby.send({ kind: 'promote' });
    await master.write('lost');
    await master.restart();
    const copy = (server = master.attach()) =>
      copyInto(new Map(), server, { master: standby.id }).finally(() => void server.close());
    expect(await copy()).to.include({ kind: 'failed' });
    await standby.send({ kind: 'unfence' });
    expect(await copy()).to.include({ kind: 'copied' });
  });

  it('writes SQL with which psql finds a database, whatever its name', async () => {
    const { files } = await groupOf().startMaster();
    const [name, file] = ['host=evil \'"\n\\echo broken', join(files.home, 'rows.sql')];
    await files.sql(`create database ${identifier(name)}`);
    writeFileSync(file, `${connectLines(name)}select current_database();\n`);
    expect(await files.run(['psql', '-XqAt', '-h', files.home, '-d', 'postgres', '-f', file])).to.equal(`${name}\n`);
  });

  it('lets writes fail from a hold until resume, even after a second hold', async () => {
    const master = await groupOf().startMaster();
    for (const key of ['held', 'held twice']) {
      expect(await master.send({ kind: 'hold', forMs: 30_000 })).to.deep.equal(DONE);
      expect([await master.write(key), await master.has(key)]).to.deep.equal([false, false]);
    }
    expect(await master.send({ kind: 'resume' })).to.deep.equal(DONE);
    expect(await master.write('after')).to.equal(true);
  });

  it('saves the rows that a standby has not replayed yet, and advances their sequence', async () => {
    const group = groupOf();
    const master = await group.startMaster(
      'create table public.orders (id serial, item text) partition by range (id); create table public.part partition of public.orders default',
    );
    const [next, ahead] = [
      await group.beginClone(group.hosts[1], master),
      await group.beginClone(group.hosts[2], master),
    ];
    for (const host of [next, ahead]) await host.answers();
    await promote(next);
    await ahead.files.sql('select pg_wal_replay_pause()');
    await master.files.sql("insert into public.orders (item) values ('late')");
    await ahead.receivesAllOf(master);
    await master.close();
    const [files, server] = [new Map<string, Buffer>(), ahead.attach()];
    const copied = copyInto(files, server, { master: next.id }).finally(() => void server.close());
    await ahead.files.sql('select pg_sleep(1), pg_wal_replay_resume()');
    await copied;
    const [, ...statements] = String(files.get('1-postgres.public.part.sql')).split('\n');
    await next.files.sql(statements.join('\n'));
    expect(await next.files.sql("select id, item, nextval('public.orders_id_seq') from public.orders")).to.deep.equal([
      { id: '1', item: 'late', nextval: '2' },
    ]);
  });

  it('kills all processes of a server that hangs', async () => {
    const master = await groupOf().startMaster();
    await master.kill('SIGSTOP');
    expect(await master.send({ kind: 'kill' })).to.deep.equal(DONE);
    expect(master.files.pids()).to.deep.equal([]);
  });

  it('leaves a primary suspended while a client that it can reach is in a statement', async () => {
    const master = await groupOf().startMaster();
    await master.files.sql(`create database ${APP}`);
    const session = master.connect('quorate', APP);
    const result = session.query('select pg_sleep(60)').then(() => 'answered', String);
    const running = "select 1 from pg_stat_activity where wait_event = 'PgSleep'";
    await waitFor('the statement', async () => (await master.files.sql(running)).length === 1);
    expect(await master.send({ kind: 'suspend' })).to.deep.equal(DONE);
    expect(await master.send({ kind: 'demote-suspended', isBlocked: false }))
      .to.have.property('reason')
      .that.includes('could acknowledge a commit');
    expect(await master.send({ kind: 'demote-suspended', isBlocked: true })).to.deep.equal(DONE);
    expect(await result).not.to.equal('answered');
    await waitFor(
      'a standby',
      async () => (await master.files.sql('select pg_is_in_recovery() as is'))[0]?.['is'] === 't',
    );
  });

  it('ends its suspension of a primary when it confirms a fence, because the monitor then forgets it', async () => {
    const master = await groupOf().startMaster();
    for (const kind of ['fence', 'suspend', 'fence'] as const) expect(await master.send({ kind })).to.deep.equal(DONE);
    await master.answers();
    expect(await master.write('fenced')).to.equal(false);
  });

  it('fences clients that use the role of the group, too', async () => {
    const master = await groupOf().startMaster();
    await master.files.sql(`create database ${APP}`);
    const session = master.connect('quorate', APP);
    await session.ready;
    expect(await master.send({ kind: 'fence' })).to.deep.equal(DONE);
    const outcome = await session.query('select txid_current()').then(() => 'it writes', String);
    session.close();
    expect(outcome).to.not.equal('it writes');
  });

  it('fences a server with a rule for TLS that it does not use', async () => {
    const master = await groupOf().startMaster();
    appendFileSync(master.files.hbaFile, 'hostssl all all all scram-sha-256\n');
    expect(await master.send({ kind: 'fence' })).to.deep.equal(DONE);
    expect(await master.write('fenced')).to.equal(false);
  });

  it('reports a crashed master as fenced while it recovers, so that nobody kills it for being slow', async () => {
    const master = await groupOf({ lines: ["restore_command = 'sleep 3; false'"] }).startMaster();
    await master.kill('SIGKILL');
    await waitFor('the next start', () => master.files.pids().length > 1);
    expect(await master.send({ kind: 'fence' })).to.deep.equal(DONE);
  });

  it('fences a server that a previous agent left in the middle of its promotion', async () => {
    const [, standby] = await groupOf({ lines: ["recovery_end_command = 'sleep 1'"] }).startPair();
    await standby.send({ kind: 'promote' });
    const unfencing = standby.send({ kind: 'unfence' });
    await waitFor('the promotion', () => readFileSync(standby.files.logFile, 'utf8').includes('selected new timeline'));
    await standby.killAgent();
    expect((await unfencing).kind).to.equal('absent');
    await standby.startAgent();
    expect(await standby.send({ kind: 'fence' })).to.deep.equal(DONE);
    await waitFor('its end', async () => (await standby.files.sql('select where pg_is_in_recovery()')).length === 0);
    expect(await standby.write('fenced')).to.equal(false);
    // PostgreSQL has removed standby.signal after the fence.
    await standby.restart();
    expect(await standby.files.sql('select where pg_is_in_recovery()')).to.have.length(1);
    expect(await standby.send({ kind: 'unfence' })).to.deep.equal(DONE);
    expect(await standby.write('opened')).to.equal(true);
  });
});

describe('PostgreSQL with a slot of another program', () => {
  const groupOf = useAgentGroups();

  it("limits the WAL that Quorate's slots retain, and names that slot but leaves it alone", async () => {
    const group = groupOf({ lines: ['min_wal_size = 2MB', 'max_wal_size = 4MB'] });
    const master = await group.startMaster("select pg_create_physical_replication_slot('barman', true)");
    const large = () =>
      master.files.sql(
        'select slot_name from pg_replication_slots where pg_current_wal_lsn() - restart_lsn > 16 * 2 ^ 20',
      );
    expect(await master.checkConfig()).to.not.include('barman');
    await master.files.sql("select pg_logical_emit_message(true, 'test', repeat('x', 20000000))");
    await master.files.sql('checkpoint');
    await waitFor('small slots', async () => (await large()).length === 1);
    expect(await large()).to.deep.equal([{ slot_name: 'barman' }]);
    expect(await master.checkConfig()).to.include('retains more WAL than max_wal_size for the replication slot barman');
    await waitFor('a note for the table', async () =>
      JSON.stringify(await master.send({ kind: 'status', group: null })).includes('replication slot barman'),
    );
  });
});

describe('PostgreSQL with tls', () => {
  const groupOf = useAgentGroups();
  const addresses = [freshHost(), freshHost(), freshHost()] as const;
  let certificates: Certificates;
  before(async () => (certificates = await makeCertificates(addresses.slice(0, 2))));
  after(() => certificates.remove());

  function tlsGroup(more = {}) {
    const lines = ['ssl = on', "ssl_cert_file = '../cert.pem'", "ssl_key_file = '../key.pem'"];
    const group = groupOf({ lines, group: { tls: { ca_file: certificates.files.ca }, ...more } }, addresses);
    for (const { files } of group.hosts) {
      for (const name of ['cert', 'key'] as const) {
        copyFileSync(certificates.files[name], join(files.home, `${name}.pem`));
        chownSync(join(files.home, `${name}.pem`), files.owner.uid, files.owner.gid);
      }
    }
    return group;
  }

  it('is probed, cloned, followed and rewound through TLS', async () => {
    const [master, standby] = await tlsGroup().startPair();
    const remote = standby.attach(master.id);
    expect(answered(await remote.probe(5000)).replicas).to.deep.equal([standby.id]);
    const ours = "select distinct ssl from pg_stat_ssl join pg_stat_activity using (pid) where usename = 'quorate'";
    expect(await master.files.sql(ours).finally(() => void remote.close())).to.deep.equal([{ ssl: 't' }]);
    await forkAndRewind(master, standby);
  });

  it('is made to listen on a virtual address that only the cluster configuration lists, unless that exposes a trust rule', async () => {
    const master = await tlsGroup({}).startMaster();
    const wildcards = () =>
      master.files.sql("select 1 from pg_file_settings where name = 'listen_addresses' and setting = '*'");
    expect(await wildcards()).to.deep.equal([]);
    await master.send({
      kind: 'status',
      group: null,
      addresses: { virtualAddresses: ['192.0.2.9'], readerAddresses: [] },
    });
    const concerns = async () => JSON.stringify(await master.send({ kind: 'status', group: null }));
    await waitFor('the rule', async () => /needs no password .*host all all all trust/.test(await concerns()), 60_000);
    expect(await wildcards()).to.deep.equal([]);
    writeFileSync(master.files.hbaFile, readFileSync(master.files.hbaFile, 'utf8').replace('all trust', 'all md5'));
    await waitFor('the wildcard', async () => (await wildcards()).length > 0, 60_000);
  });

  it('gets a warning for a virtual address that its certificate does not cover', async () => {
    const master = await tlsGroup({ virtual_addresses: [{ address: '192.0.2.9', interface: 'none0' }] }).startMaster();
    expect(await master.checkConfig()).to.include('a certificate that is not valid for the virtual address 192.0.2.9');
  });

  it("gets a warning if Quorate's lines bypass rules that require TLS", async () => {
    const master = await tlsGroup({ tls: undefined }).startMaster();
    const block = readFileSync(master.files.hbaFile, 'utf8').replace(/(?<=# END Quorate\n)[^]*/, '');
    const secure = 'hostssl all all all scram-sha-256';
    for (const [rules, isUndercut] of [
      [[secure, 'host all all 127.0.0.0/8 trust'], false],
      [['host all all 127.0.0.0/8 trust', 'hostnossl all all all reject'], false],
      [[secure, 'host all all ::1/128 trust', 'host all all 192.0.2.0/24 trust'], true],
      [['hostnossl all all 0.0.0.0/0 reject', 'host all all all trust'], true],
    ] as const) {
      writeFileSync(master.files.hbaFile, `${block}${rules.join('\n')}\n`);
      expect((await master.checkConfig()).includes('requires TLS'), rules.join()).to.equal(isUndercut);
    }
  });

  it('is faulty, not down, if its certificate is not valid for its address', async () => {
    const group = tlsGroup();
    const third = await group.beginClone(group.hosts[2], await group.startMaster());
    await waitFor('the start', () => third.files.sql('select').then(() => true));
    const remote = group.hosts[0].attach(third.id);
    const result = await remote.probe(5000).finally(() => void remote.close());
    expect(result).to.deep.include({ kind: 'faulty', fault: 'tls-error' });
    expect(JSON.stringify(result)).to.include('not valid for this address');
  });
});
