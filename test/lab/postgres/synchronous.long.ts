import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { signal } from '../../../src/engines/postgres/agent/server/processes.js';
import { waitFor } from '../../kit/wait-for.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { awaitFork, dropNewConnections } from '../../kit/lab/postgres/faults.js';
import { succeedOn, tsOn, warningsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';

let lab: PostgresLab;
let master: PostgresLabHost;

function stopStandby({ server }: PostgresLabHost): Promise<string> {
  return server.run(['pg_ctl', 'stop', '-m', 'fast', '-D', server.dataDir]);
}

describe('PostgreSQL with acknowledgements: 1', () => {
  // The watchdog would stop a master without its monitor, and so hide what the witnesses do. A failover then needs a
  // power fence, so this one only claims to work.
  const power_fence = { command: ['true', '{host}'], check: ['true'] };
  usePostgresLab(
    { group: { watchdog: false, power_fence }, postgres: { acknowledgements: 1 } },
    (opened, found) => ([lab, master] = [opened, found]),
  );
  beforeEach(() => lab.startWriters(master, { isHostile: false }));

  // The later tests kill the master, and close its port.
  const faults: readonly (readonly [string, () => unknown])[] = [
    ['hangs', () => master.server.signal('SIGSTOP')],
    ['is partitioned', () => lab.cutOff(master)],
  ];
  for (const [what, inject] of faults) {
    it(`loses no acknowledged write when the master ${what}`, async () => {
      const sinceMs = sharedNowMs();
      await inject();
      await replaced(lab, master, sinceMs);
      expect((await expectSound(lab)).lost).to.deep.equal([]);
    });
  }

  it('loses no acknowledged write when a master without its monitor accepts no new connection, and old sessions continue', async () => {
    master.monitor.kill('SIGKILL');
    const sinceMs = sharedNowMs();
    dropNewConnections(lab, master);
    await replaced(lab, master, sinceMs);
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });

  it('disconnects a client that cancels its commits before there is a new master, and saves its acknowledged writes', async () => {
    await master.server.sql('create table public.cancelled (id int)', APP);
    await waitFor('the table', async () => {
      await Promise.all(lab.others(master).map(({ server }) => server.sql('table public.cancelled', APP)));
      return true;
    });
    const session = master.server.connect({ database: APP });
    const pid = Number(firstValue(await session.query('set synchronous_commit = on; select pg_backend_pid()')));
    const sinceMs = lab.cutOff(master);
    const cancelling = setInterval(() => signal(pid, 'SIGINT'), 30);
    const successes = new Map<number, number>();
    for (let id = 1; session.isOpen() && sharedNowMs() < sinceMs + 20_000; id += 1) {
      await session.query(`insert into public.cancelled values (${id})`).then(
        () => successes.set(id, sharedNowMs()),
        () => undefined,
      );
    }
    clearInterval(cancelling);
    const { afterMs } = await replaced(lab, master, sinceMs);
    expect(successes.size).to.be.above(0);
    expect(Math.max(...successes.values())).to.be.below(sinceMs + afterMs);
    await expectSound(lab);
    const { lost } = JSON.parse((await tsOn(master, 'lost', 'list', '--json')).stdout);
    const kept = await Promise.all(
      lost.map(async ({ id }: { id: string }) => (await tsOn(master, 'lost', 'show', id, '--csv', 'cancelled')).stdout),
    );
    expect(kept.join('').split('\n').map(Number)).to.include.members([...successes.keys()]);
  });

  it('gives the successor the writes of a standby that cannot be promoted, even if its replay is paused and delayed', async () => {
    const [behind, ahead] = lab.others(master);
    for (const query of [
      "alter system set recovery_min_apply_delay = '1h'",
      'select pg_reload_conf(), pg_wal_replay_pause()',
    ])
      await behind.server.sql(query);
    lab.network.cut(between([master.number], [behind.number]));
    const cutMs = sharedNowMs();
    await lab.writers.acknowledged('beside', ({ endedMs }) => endedMs > cutMs + 500);
    ahead.agent.kill('SIGKILL');
    master.server.signal('SIGKILL');
    master.agent.kill('SIGKILL');
    await lab.shows(behind, new RegExp(`master ${behind.address}`));
    await ahead.agent.restart();
    await replaced(lab, master, cutMs);
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });

  it('replaces a successor whose host crashes as soon as the other standby has its timeline', async () => {
    const senders = await master.server.sql("select pid from pg_stat_replication where state = 'streaming'");
    for (const { pid } of senders) signal(Number(pid), 'SIGSTOP');
    await master.server.sql(
      "insert into public.writes values ('unsent', 1); delete from public.writes where client = 'unsent'",
      APP,
    );
    master.server.signal('SIGKILL');
    const standbys = lab.others(master);
    await Promise.all(standbys.map((each) => awaitFork([each])));
    const next = await lab.master(standbys[0]);
    await lab.crash(next);
    await lab.shows(standbys[standbys[0] === next ? 1 : 0], new RegExp(`master (?!${next.address})\\d`));
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });

  it('promotes nobody while the only standby with the writes is down, until an operator accepts a loss', async () => {
    const [behind, ahead] = lab.others(master);
    await Promise.all([master, ahead].map(({ agent }) => agent.stop(3000)));
    await lab.writers.stop();
    ahead.server.signal('SIGKILL');
    master.server.signal('SIGKILL');
    await lab.shows(behind, /no replica can be promoted.*acknowledged writes may exist only on.*--accept-loss 1/);
    expect(await behind.server.sql('select pg_is_in_recovery() as is')).to.deep.equal([{ is: 't' }]);
    await succeedOn(behind, 'failover', '--accept-loss', '1');
    await lab.repair();
    expect((await lab.settle()).name).to.equal(behind.name);
  });

  it('changes the number while it runs, and keeps every acknowledged write', async () => {
    for (const [count, names] of [
      [2, /^ANY 2 /],
      [0, /^$/],
      [1, /^ANY 1 /],
    ] as const) {
      await succeedOn(master, 'config', 'set', 'postgres.acknowledgements', `${count}`, '--force', '--yes');
      await waitFor(`${count} synchronous standbys`, async () => {
        const [row] = await master.server.sql('show synchronous_standby_names');
        return names.test(String(row?.['synchronous_standby_names']));
      });
    }
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });

  it('names a role whose commits wait for no standby', async () => {
    await master.server.sql(`alter role ${APP} set synchronous_commit = off`);
    const warnings = await warningsOn(master);
    await master.server.sql(`alter role ${APP} reset synchronous_commit`);
    expect(warnings).to.include(`synchronous_commit is local or off for: role ${APP}`);
  });

  it('lets commits wait without a standby, even after a reset of the setting, and reports it', async () => {
    await Promise.all(lab.others(master).map(stopStandby));
    await lab.shows(master, /^no-writes.*refuses writes \(0 of 1 sync replicas\).*when_alone: continue/);
    for (const query of ['alter system reset synchronous_standby_names', 'select pg_reload_conf()'])
      await master.server.sql(query);
    const names = "select from pg_file_settings where name = 'synchronous_standby_names' and setting like 'ANY 1 %'";
    await waitFor('the setting to come back', async () => (await master.server.sql(names)).length > 0);
    const sinceMs = sharedNowMs();
    for (const { server, inside } of lab.others(master)) await server.start(inside);
    await lab.writers.acknowledged('beside', ({ endedMs }) => endedMs > sinceMs);
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });
});

describe('PostgreSQL with when_alone: continue', () => {
  usePostgresLab(
    { postgres: { acknowledgements: 1, when_alone: 'continue' } },
    (opened, found) => ([lab, master] = [opened, found]),
  );

  it('accepts writes without a standby, reports it, and waits for standbys again when they are back', async () => {
    await Promise.all(lab.others(master).map(stopStandby));
    await master.server.sql("set synchronous_commit = on; insert into public.writes values ('alone', 1)", APP);
    await lab.shows(master, /sync lost.*A failover could lose these writes/);
    expect(await lab.metrics(master)).to.match(/^quorate_server_sync_lost\{.*\} 1$/m);
    for (const { server, inside } of lab.others(master)) await server.start(inside);
    await lab.settle();
    expect((await tsOn(master, 'show', 'server', master.address)).stdout).to.match(/Synchronous: +ANY 1 /);
  });
});
