import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { timelinesIn } from '../../../src/engines/postgres/agent/server/files.js';
import { isInState } from '../../../src/engines/postgres/agent/server/processes.js';
import { answered } from '../../kit/contract/engine-contract.js';
import { waitFor } from '../../kit/wait-for.js';
import { useAgentGroups } from '../../kit/lab/postgres/agent-group.js';
import type { AgentHost } from '../../kit/lab/postgres/agent-host.js';
import { DONE, forkAndRewind, promote } from '../../kit/lab/postgres/commands.js';

async function reportOf(host: AgentHost) {
  const server = host.attach();
  return answered(await server.probe(5000).finally(() => void server.close()));
}

/** Kills the server, and makes its lock files name a process that is not reaped until `run` has finished. */
async function whileZombie(host: AgentHost, run: () => Promise<void>): Promise<void> {
  const { owner, dataDir, home } = host.files;
  await host.kill('SIGKILL');
  const parent = spawn('sh', ['-c', 'sleep 0.2 & echo $!; exec sleep 60'], { uid: owner.uid, gid: owner.gid });
  try {
    const zombie = Number(String(await once(parent.stdout, 'data')));
    await waitFor('the zombie', () => isInState(zombie, 'zombie'));
    for (const lock of [join(dataDir, 'postmaster.pid'), join(home, '.s.PGSQL.5432.lock')])
      writeFileSync(lock, readFileSync(lock, 'utf8').replace(/^\d+/, String(zombie)));
    await run();
  } finally {
    parent.kill();
  }
}

describe('PostgreSQL pitfalls that the agent handles by itself', () => {
  const groupOf = useAgentGroups();

  it('a postmaster that stays a zombie does not keep the server from starting', async () => {
    const master = await groupOf().startMaster();
    await master.killAgent();
    await whileZombie(master, async () => {
      await master.startAgent();
      await master.answers();
    });
  });

  it('a postmaster that stays a zombie does not keep the server from starting with other data', async () => {
    const [master, standby] = await groupOf().startPair();
    standby.signalAgent('SIGSTOP');
    await whileZombie(standby, async () => {
      standby.signalAgent('SIGCONT');
      const job = { kind: 'reinit', master: master.id } as const;
      expect(await standby.send({ kind: 'job', job, highestTimeline: 1 })).to.include({ kind: 'finished' });
      await standby.answers();
    });
  });

  it('the lock of a socket in the data directory is not copied', async () => {
    const group = groupOf();
    for (const { files } of group.hosts)
      appendFileSync(files.configFile, `unix_socket_directories = '${files.home}, ${files.dataDir}'\n`);
    const [master, standby] = await group.startPair();
    const lockOf = ({ files }: AgentHost) => readFileSync(join(files.dataDir, '.s.PGSQL.5432.lock'), 'utf8');
    expect(lockOf(standby)).not.to.equal(lockOf(master));
  });

  it('a server that is rewound keeps its own settings', async () => {
    const [master, standby] = await groupOf().startPair();
    await master.files.sql("alter system set work_mem = '5MB'");
    await standby.files.sql("alter system set work_mem = '6MB'");
    await forkAndRewind(master, standby);
    expect(await master.files.sql('show work_mem')).to.deep.equal([{ work_mem: '5MB' }]);
  });

  it('before the first checkpoint of a new master its new timeline is reported, and a rewind waits', async () => {
    const [master, standby] = await groupOf().startPair();
    const [{ pid } = {}] = await standby.files.sql(
      "select pid from pg_stat_activity where backend_type = 'checkpointer'",
    );
    process.kill(Number(pid), 'SIGSTOP');
    await promote(standby);
    expect([await master.write('lost'), await standby.write('kept')]).to.deep.equal([true, true]);
    expect(await standby.files.sql('select from pg_control_checkpoint() where timeline_id = 1')).to.have.length(1);
    expect((await reportOf(standby)).details?.['timeline']).to.be.above(1);
    await master.restart();
    expect(await master.send({ kind: 'follow', master: standby.id, mayDiscard: true })).to.deep.equal(DONE);
    await pause(systemTimers, 2000);
    expect(master.agentLog()).not.to.match(/rewound|cloned|cloning/);
    process.kill(Number(pid), 'SIGCONT');
    await waitFor('the write of the new master', () => master.has('kept'));
    expect(master.agentLog()).to.include('server rewound');
  });

  it('a standby that waits for its restore_command reports no position before it has replayed its own WAL', async () => {
    const [master, standby] = await groupOf().startPair();
    await standby.files.sql('select pg_wal_replay_pause()');
    for (const key of ['first', 'second'])
      await master.write(key).then(() => master.files.sql('select pg_switch_wal()'));
    await master.write('last');
    const [{ file } = {}] = await master.files.sql('select pg_walfile_name(pg_current_wal_flush_lsn()) as file');
    await standby.receivesAllOf(master);
    const obstacle = join(standby.files.home, 'obstacle');
    writeFileSync(obstacle, '');
    const command = `sleep 0.1; while test %f = ${file} -a -e ${obstacle}; do sleep 0.1; done; false`;
    expect(await standby.send({ kind: 'promote' })).to.deep.equal(DONE);
    // Reading ahead would meet the obstacle before the server admits sessions.
    appendFileSync(standby.files.configFile, `maintenance_io_concurrency = 0\nrestore_command = '${command}'\n`);
    // Preallocated segments.
    for (let number = 100; number < 160; number += 1)
      writeFileSync(join(standby.files.dataDir, 'pg_wal', `000000010000000F00000${number}`), Buffer.alloc(8192));
    await standby.kill('SIGKILL');
    await waitFor('the replay', () => standby.has('second'));
    const server = standby.attach();
    try {
      for (let polls = 0; polls < 14; polls += 1) {
        expect((await server.probe(5000)).kind).not.to.equal('answered');
        await pause(systemTimers, 500);
      }
    } finally {
      void server.close();
      rmSync(obstacle);
    }
    await standby.answers();
    expect(await standby.has('last')).to.equal(true);
    expect(await standby.checkConfig()).to.include('has a restore_command');
  });

  it('a recovery target that a restore has left stops neither a clone, nor the master at its next start', async () => {
    const lines = ["recovery_target_time = '2020-01-01 00:00:00+00'", "recovery_target_timeline = 'current'"];
    const [master, standby] = await groupOf({ lines }).startPair();
    await master.write('after the clone');
    await waitFor('the write', () => standby.has('after the clone'));
    await master.killAgent();
    await master.files.run(['pg_ctl', 'stop', '-m', 'fast', '-D', master.files.dataDir]);
    await master.files.start();
    expect(await master.files.sql('show recovery_target_time')).to.deep.equal([{ recovery_target_time: '' }]);
  });

  it('a standby is promoted with all that it has received, or not at all', async () => {
    const group = groupOf({ postgres: { allow_restart: false } });
    const [master, paused] = await group.startPair();
    const targeted = await group.beginClone(group.hosts[2], master);
    await targeted.answers();
    await targeted.killAgent();
    await targeted.files.sql("alter system set recovery_target_name = 'here'");
    await targeted.files.run(['pg_ctl', 'stop', '-m', 'fast', '-D', targeted.files.dataDir]);
    await targeted.files.start();
    await targeted.startAgent();
    await targeted.answers();
    await paused.files.sql('select pg_wal_replay_pause()');
    await master.files.sql("select pg_create_restore_point('here')");
    await master.write('last');
    for (const host of [paused, targeted]) await host.receivesAllOf(master);
    await paused.reports('its pause', ({ concerns }) => concerns?.[0]?.word === 'replay paused');
    await targeted.reports('its target', ({ isUnpromotable }) => isUnpromotable === true);
    expect(JSON.stringify(await targeted.send({ kind: 'promote' }))).to.include('has recovery_target_name set');
    await targeted.restart();
    const left = "select from pg_file_settings where name like 'recovery_target%'";
    expect(await targeted.files.sql(left), 'lines that would spoil a later restore').to.deep.equal([]);
    await master.close();
    for (const host of [paused, targeted]) {
      await promote(host);
      expect(await host.has('last')).to.equal(true);
    }
  });

  it('a delayed standby is reported as such, and replays everything in its promotion', async () => {
    const [master, standby] = await groupOf({ lines: ["recovery_min_apply_delay = '1h'"] }).startPair();
    await master.write('last');
    const { concerns } = await standby.reports('a backlog', ({ hasBacklog }) => hasBacklog === true);
    expect(concerns?.[0]?.word).to.equal('replay delayed');
    await promote(standby);
    expect(await standby.has('last')).to.equal(true);
  });

  // A promotion renames the first file of the new timeline into place, and then its history.
  for (const [what, renames] of [
    ['before', 1],
    ['after', 2],
  ] as const) {
    it(`a standby that crashes in its promotion, ${what} it has written the history, can be promoted again`, async () => {
      const [master, standby] = await groupOf().startPair();
      await master.write('last');
      await waitFor('the write', () => standby.has('last'));
      const wal = join(standby.files.dataDir, 'pg_wal');
      const forks = () => timelinesIn(standby.files).withWal.filter((timeline) => timeline > 1);
      const [{ pid } = {}] = await standby.files.sql("select pid from pg_stat_activity where backend_type = 'startup'");
      const inject = `inject=/^rename:signal=STOP:when=${renames}`;
      const tracer = spawn('strace', ['-qq', '-e', 'trace=/^rename', '-e', inject, '-p', String(pid)], {
        stdio: 'ignore',
      });
      await waitFor('the tracer', () => /TracerPid:\s*[1-9]/.test(readFileSync(`/proc/${pid}/status`, 'utf8')));
      await standby.send({ kind: 'promote' });
      const unfencing = standby.send({ kind: 'unfence' });
      await waitFor('the fork', () => forks().length > 0);
      await pause(systemTimers, 300);
      expect(forks().map((timeline) => timelinesIn(standby.files).withHistory.includes(timeline))).to.deep.equal([
        what === 'after',
      ]);
      await standby.restart();
      tracer.kill();
      expect(await unfencing).to.include({ kind: 'failed' });
      expect(readdirSync(wal).filter((name) => /^0000000[2-4]/.test(name))).to.deep.equal([]);
      await promote(standby);
      expect([await standby.has('last'), await standby.write('next')]).to.deep.equal([true, true]);
    });
  }

  it('the position of a restarted standby does not go back, although PostgreSQL says that it has received less', async () => {
    const [master, standby] = await groupOf().startPair();
    await master.write('last');
    await waitFor('the write', () => standby.has('last'));
    const before = (await reportOf(standby)).position;
    await master.close();
    await standby.kill('SIGKILL');
    await waitFor('an answer', () => reportOf(standby).then(() => true));
    const isLess = 'select where pg_last_wal_receive_lsn() < pg_last_wal_replay_lsn()';
    await waitFor('the lower number', async () => (await standby.files.sql(isLess)).length > 0);
    expect((await reportOf(standby)).position?.offset).to.be.at.least(before?.offset ?? Number.NaN);
  });
});
