import { expect } from 'chai';
import { POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { PGBOUNCER, POOLED, VIRTUAL_ADDRESS, startPgbouncer } from '../../kit/lab/postgres/pgbouncer.js';
import { tsOn } from '../../kit/lab/hosts/ts-command.js';
import { CLIENT_HOST, type PostgresLab, type PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';

describe('PostgreSQL behind a virtual address', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab(POOLED, (opened, found) => ([lab, master] = [opened, found]));

  it('shows no error to the clients of PgBouncer in three switchovers', async () => {
    await startPgbouncer(lab);
    const names = ['following', 'second', 'third'];
    for (const name of names) await lab.writers.start(name, { on: CLIENT_HOST, servers: [PGBOUNCER] });
    for (const name of names) await lab.writers.acknowledged(name);
    for (let switchovers = 0; switchovers < 3; switchovers += 1) {
      const sinceMs = sharedNowMs();
      expect((await tsOn(master, 'switchover')).code).to.equal(0);
      await replaced(lab, master, sinceMs);
      master = await lab.settle();
    }
    const { total, acknowledged, lost } = await expectSound(lab);
    expect([acknowledged, lost]).to.deep.equal([total, []]);
  });

  for (const [what, inject] of [
    ['is killed', () => master.server.signal('SIGKILL')],
    ['is partitioned', () => void lab.cutOff(master)],
  ] as const) {
    it(`accepts writes at the same address after the master ${what}`, async () => {
      const address = { host: VIRTUAL_ADDRESS, port: POSTGRES_PORT };
      // With two entries, the writer abandons a hung connection.
      await lab.writers.start('following', { on: CLIENT_HOST, servers: [address, address] });
      await lab.writers.acknowledged('following');
      const sinceMs = lab.noteLapse(master);
      inject();
      await replaced(lab, master, sinceMs);
      await expectSound(lab);
    });
  }

  it('passes ts check access on every host, including the one that holds the address', async () => {
    for (const host of lab.hosts) {
      const { code, stdout } = await tsOn(host, 'check', 'access', VIRTUAL_ADDRESS);
      expect(code, stdout).to.equal(0);
    }
  });
});
