import { readFileSync, statSync } from 'node:fs';
import { expect } from 'chai';
import { APP, POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { leaseEndOf, expectNoWriteAfter } from '../../kit/lab/writes/lease-end.js';
import { waitFor } from '../../kit/wait-for.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { closePort, isTraced, signalOne } from '../../kit/lab/postgres/faults.js';
import { tsOn } from '../../kit/lab/hosts/ts-command.js';
import { CLIENT_HOST, type PostgresLab, type PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { delayFlushes } from '../../kit/lab/persistent-faults.js';

describe('a PostgreSQL master, with a client that tries to bypass the fence,', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab({}, (opened, found) => ([lab, master] = [opened, found]));
  beforeEach(() => lab.startWriters(master, { isHostile: true }));

  const isStandby = async ({ server }: PostgresLabHost) =>
    (await server.sql('select pg_is_in_recovery() as is', APP))[0]?.['is'] === 't';
  const faults: readonly (readonly [string, () => unknown])[] = [
    ['all its processes were killed', () => master.server.signal('SIGKILL')],
    ['only its postmaster is killed', () => signalOne(master, 'SIGKILL')],
    ['one backend crashes', () => signalOne(master, 'SIGSEGV', / app app /)],
    ['all its processes hang', () => master.server.signal('SIGSTOP')],
    ['only its postmaster hangs', () => signalOne(master, 'SIGSTOP')],
    ['a firewall closes its port', () => closePort(lab, master)],
    ['its host loses power', () => lab.crash(master)],
  ];
  for (const [what, inject] of faults) {
    it(`is replaced, and comes back as a standby, when ${what}`, async () => {
      const sinceMs = lab.noteLapse(master);
      await inject();
      const { next } = await replaced(lab, master, sinceMs);
      await expectSound(lab);
      expect((await lab.master()).name).to.equal(next.name);
    });
  }

  it('is replaced when an operator stops it, and stays down until it is started', async () => {
    const sinceMs = sharedNowMs();
    await master.server.run(['pg_ctl', 'stop', '-m', 'fast', '-D', master.server.dataDir]);
    const { next } = await replaced(lab, master, sinceMs);
    await lab.writers.acknowledged('following', ({ endedMs }) => endedMs > sinceMs + 4000);
    expect(master.server.pids()).to.deep.equal([]);
    await master.server.start(master.inside);
    expect((await expectSound(lab)).lost).to.deep.equal([]);
    expect((await lab.master()).name).to.equal(next.name);
  });

  it('is replaced when its monitor stays dead, and by then its agent has closed the unix socket, too', async () => {
    const sinceMs = lab.noteLapse(master);
    master.monitor.kill('SIGKILL');
    await lab.writers.acknowledged('following', ({ server, endedMs }) => server !== master.name && endedMs > sinceMs);
    const write = master.server.sql("insert into public.writes values ('socket', 1)", APP);
    expect(await write.then(() => 'acknowledged', String)).not.to.equal('acknowledged');
    await expectSound(lab);
  });

  it('is stopped by the watchdog before it is replaced, when its monitor dies and its host is partitioned', async () => {
    master.monitor.kill('SIGKILL');
    await replaced(lab, master, lab.cutOff(master));
    await expectSound(lab);
  });

  it('is blocked at its port, when its agent is dead and its host is partitioned', async () => {
    master.agent.kill('SIGKILL');
    await lab.shows(master, /no agent.*start quorate-postgres/);
    await replaced(lab, master, lab.cutOff(master));
    await expectSound(lab);
  });

  it('continues with its sessions while its agent is restarted', async () => {
    await master.agent.stop(3000);
    await master.agent.restart();
    const sinceMs = sharedNowMs();
    await lab.writers.acknowledged('beside', ({ endedMs }) => endedMs > sinceMs + 3000);
    const { total, acknowledged } = await expectSound(lab);
    expect([acknowledged, (await lab.master()).name]).to.deep.equal([total, master.name]);
  });

  it('refuses writes without a majority, serves reads again after a while, and is unfenced later', async () => {
    for (const { monitor } of lab.others(master)) monitor.kill('SIGKILL');
    const endMs = await leaseEndOf(lab.table(master));
    await waitFor('reads', () => isStandby(master));
    const sinceMs = sharedNowMs();
    expectNoWriteAfter(endMs, master.name, lab.writers.writes());
    await lab.repair();
    await lab.writers.acknowledged('following', ({ endedMs }) => endedMs > sinceMs);
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });

  it('serves reads again without a majority, and without a crash, after it was too slow for its fence', async () => {
    const logBytes = statSync(master.server.logFile).size;
    signalOne(master, 'SIGSTOP');
    for (const { monitor } of lab.others(master)) monitor.kill('SIGKILL');
    const endMs = await leaseEndOf(lab.table(master));
    await lab.shows(master, new RegExp(`${master.address} down.*suspended`));
    await waitFor('reads', () => isStandby(master));
    expectNoWriteAfter(endMs, master.name, lab.writers.writes());
    const log = readFileSync(master.server.logFile).subarray(logBytes).toString();
    expect(log).to.include('database system is shut down');
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });

  it('is back after a power cut of all hosts', async () => {
    await Promise.all(lab.hosts.map((host) => lab.crash(host)));
    const sinceMs = sharedNowMs();
    await lab.repair();
    await lab.writers.start('later', {
      on: CLIENT_HOST,
      servers: [{ host: (await lab.settle()).address, port: POSTGRES_PORT }],
    });
    await lab.writers.acknowledged('later', ({ endedMs }) => endedMs > sinceMs);
    await expectSound(lab);
  });

  it('is replaced once, when each flush of the standbys takes 300 ms', async () => {
    for (const standby of lab.others(master)) delayFlushes(lab, standby.server.pids(), 300);
    await waitFor('slow disks', () => lab.others(master).every(isTraced));
    const { epoch } = await lab.table(master);
    // The standbys are behind by some flushes.
    const sinceMs = lab.noteLapse(master, 2000);
    // The agent would restart the master, which may be back before the slow standbys have reported.
    await master.agent.stop(3000);
    master.server.signal('SIGKILL');
    await replaced(lab, master, sinceMs);
    await expectSound(lab);
    expect((await lab.table(master)).epoch).to.equal(epoch + 1);
  });

  it('is cloned again after it has lost its disk', async () => {
    const sinceMs = sharedNowMs();
    await lab.wipe(master);
    const { next } = await replaced(lab, master, sinceMs);
    await lab.writers.stop();
    // A clone begins with a checkpoint.
    signalOne(next, 'SIGSTOP', /checkpointer/);
    await master.agent.restart();
    await lab.shows(next, new RegExp(`${master.address} cloning`));
    next.server.signal('SIGCONT');
    await lab.settle();
    await lab.awaitSameRows(next);
    expect((await tsOn(master, 'check', 'replication')).code).to.equal(0);
  });

  it('fails `ts check replication` while a standby does not replay, and keeps no marker', async () => {
    const [paused] = lab.others(master);
    await paused.server.sql('select pg_wal_replay_pause()');
    const { code, stdout } = await tsOn(master, 'check', 'replication');
    await paused.server.sql('select pg_wal_replay_resume()');
    expect(code).not.to.equal(0);
    expect(stdout.match(/^FAIL.*/gm)?.join()).to.match(
      new RegExp(`^FAIL +\\w+: ${paused.name} received the write: it did not arrive[^,]*$`),
    );
    expect(await master.server.sql("select from pg_class where relname like 'verify%'")).to.deep.equal([]);
  });
});
