import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { waitFor } from '../../kit/wait-for.js';
import { initDatabase, useAgentGroups } from '../../kit/lab/postgres/agent-group.js';
import type { AgentHost } from '../../kit/lab/postgres/agent-host.js';

describe('the agent and the data directory', () => {
  const groupOf = useAgentGroups();
  const controlOf = ({ files }: AgentHost): Buffer => readFileSync(join(files.dataDir, 'global', 'pg_control'));
  const problemOf = async (host: AgentHost): Promise<string> => {
    const status = await host.send({ kind: 'status', group: null });
    return status.kind === 'status' ? (status.problem?.detail ?? '') : status.kind;
  };
  const empty = ({ files: { dataDir } }: AgentHost): void => {
    for (const name of readdirSync(dataDir)) rmSync(join(dataDir, name), { recursive: true, maxRetries: 3 });
  };

  it('keeps a database that an operator has put there while a clone waited for its master', async () => {
    const group = groupOf();
    const [first, second] = group.hosts;
    await group.beginClone(second, first);
    await initDatabase(second);
    const before = controlOf(second);
    await group.startMaster();
    await waitFor('the end of the clone', () => /server cloned|clone aborted/.test(second.agentLog()));
    expect(controlOf(second).equals(before)).to.equal(true);
    await waitFor('the problem', async () => (await problemOf(second)).includes('system identifier mismatch'));
    expect(second.files.pids()).to.deep.equal([]);
    empty(second);
    await second.send({ kind: 'follow', master: first.id, mayDiscard: false });
    await second.answers();
  });

  it('keeps another database that has taken the place of half-rewound data', async () => {
    const [master, standby] = await groupOf().startPair();
    await standby.close();
    writeFileSync(standby.inWorkDir('unusable'), '');
    empty(standby);
    await initDatabase(standby);
    await standby.files.start();
    await standby.startAgent();
    const answer = await standby.send({ kind: 'follow', master: master.id, mayDiscard: false });
    expect(answer).to.deep.equal({ kind: 'failed', reason: "does not have the group's database" });
    await waitFor('the problem', async () => (await problemOf(standby)).includes('system identifier mismatch'));
    expect(await standby.files.sql('select 1 as one')).to.deep.equal([{ one: '1' }]);
  });

  it('leaves a standby of another cluster as it is, and reports it', async () => {
    const group = groupOf();
    const master = await group.startMaster();
    const [, foreign, standby] = group.hosts;
    await initDatabase(foreign);
    writeFileSync(foreign.files.hbaFile, 'local all,replication all peer\n');
    await foreign.files.start();
    const paths = ['-h', foreign.files.home, '-D', standby.files.dataDir];
    await standby.files.run(['pg_basebackup', '-R', '-c', 'fast', ...paths]);
    await standby.files.start();
    const settings = () =>
      [join(standby.files.dataDir, 'postgresql.auto.conf'), standby.files.hbaFile].map((file) =>
        readFileSync(file, 'utf8'),
      );
    const before = settings();
    await standby.startAgent();
    await waitFor('the problem', async () => (await problemOf(standby)).includes('system identifier mismatch'));
    expect(await standby.send({ kind: 'follow', master: master.id, mayDiscard: true })).to.include({ kind: 'failed' });
    expect(settings()).to.deep.equal(before);
    expect(await standby.files.sql('select status from pg_stat_wal_receiver')).to.deep.equal([{ status: 'streaming' }]);
  });

  it('starts a backup of the master as a standby, although it lacks standby.signal', async () => {
    const [, standby] = await groupOf().startPair();
    await standby.close();
    rmSync(join(standby.files.dataDir, 'standby.signal'));
    await standby.startAgent();
    await waitFor('the start', () => standby.files.sql('select').then(() => true));
    expect(await standby.write('second master')).to.equal(false);
  });

  it('terminates the sessions of a master whose files were removed, before it reports it as fenced', async () => {
    const master = await groupOf().startMaster();
    const session = master.connect();
    const insert = () => session.query("insert into public.keys values ('a')").then(() => 'acknowledged', String);
    expect([await insert(), await insert()]).to.deep.equal(['acknowledged', 'acknowledged']);
    empty(master);
    expect(await master.send({ kind: 'fence' })).to.deep.equal({ kind: 'done' });
    expect(await insert().finally(() => session.close())).to.not.equal('acknowledged');
  });
});
