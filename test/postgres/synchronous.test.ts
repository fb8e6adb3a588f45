import { expect } from 'chai';
import { APP } from '../../src/local-hosts/postgres/postgres-host.js';
import { sharedNowMs } from '../lab/clients/client-plan.js';
import { between } from '../lab/hosts/cut.js';
import { closePort } from '../lab/postgres/kit/faults.js';
import { tsOn } from '../lab/postgres/kit/postgres-lab.js';
import type { PostgresLab, PostgresLabHost } from '../lab/postgres/kit/postgres-lab.js';
import { expectSound, replaced, usePostgresLab } from '../lab/postgres/kit/use-postgres-lab.js';

let lab: PostgresLab;
let master: PostgresLabHost;

function stopStandby({ server }: PostgresLabHost): Promise<string> {
  return server.run(['pg_ctl', 'stop', '-m', 'fast', '-D', server.dataDir]);
}

describe('PostgreSQL with acknowledgements: 1', () => {
  usePostgresLab({ postgres: { acknowledgements: 1 } }, (opened, found) => ([lab, master] = [opened, found]));
  beforeEach(() => lab.startWriters(master, { isHostile: false }));

  const faults: readonly (readonly [string, () => unknown])[] = [
    ['is killed', () => master.server.signal('SIGKILL')],
    ['hangs', () => master.server.signal('SIGSTOP')],
    ['is cut off', () => lab.cutOff(master)],
    ['has its port closed', () => closePort(lab, master)],
  ];
  for (const [what, befall] of faults) {
    it(`loses no acknowledged write when the master ${what}`, async () => {
      const sinceMs = sharedNowMs();
      await befall();
      await replaced(lab, master, sinceMs);
      expect((await expectSound(lab)).lost).to.deep.equal([]);
    });
  }

  it('gives the successor the writes of a standby that cannot be promoted', async () => {
    const [behind, ahead] = lab.others(master);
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

  it('promotes nobody while the only standby with the writes is down, until an operator accepts a loss', async () => {
    const [behind, ahead] = lab.others(master);
    await Promise.all([master, ahead].map(({ agent }) => agent.stop(3000)));
    await lab.writers.stop();
    ahead.server.signal('SIGKILL');
    master.server.signal('SIGKILL');
    await lab.shows(behind, /no replica can be promoted.*acknowledged write may be only on.*--accept-loss 1/);
    expect(await behind.server.sql('select pg_is_in_recovery() as is')).to.deep.equal([{ is: 't' }]);
    const { code, stdout, stderr } = await tsOn(behind, 'failover', '--accept-loss', '1');
    expect(code, stdout + stderr).to.equal(0);
    await lab.mend();
    expect((await lab.settle()).name).to.equal(behind.name);
  });

  it('names a role whose commits wait for no standby', async () => {
    await master.server.sql(`alter role ${APP} set synchronous_commit = off`);
    const { stderr } = await tsOn(master, 'check', 'config', `${master.dir}/quorate.yaml`);
    await master.server.sql(`alter role ${APP} reset synchronous_commit`);
    expect(stderr).to.include(`synchronous_commit is local or off for: role ${APP}`);
  });

  it('lets commits wait without a standby, and says so', async () => {
    await Promise.all(lab.others(master).map(stopStandby));
    await lab.shows(master, /^no-writes.*refuses writes \(0 of 1 sync replicas\).*when_alone: continue/);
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

  it('takes writes without a standby, says so, and waits for standbys again when they are back', async () => {
    await Promise.all(lab.others(master).map(stopStandby));
    await master.server.sql("set synchronous_commit = on; insert into public.writes values ('alone', 1)", APP);
    await lab.shows(master, /sync lost.*A failover could lose these writes/);
    for (const { server, inside } of lab.others(master)) await server.start(inside);
    await lab.settle();
    expect((await tsOn(master, 'show', 'server', master.address)).stdout).to.match(/Synchronous: +ANY 1 /);
  });
});
