import { expect } from 'chai';
import { Names } from '../../kit/lab/hosts/names.js';
import { tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';

describe('PostgreSQL hosts that are known by name', () => {
  const names = new Names();
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab(
    { adapt: names.open, postgres: { acknowledgements: 1 } },
    (opened, found) => ([lab, master] = [opened, found]),
  );
  beforeEach(() => lab.writers.start('following', { on: 4, servers: lab.servers }));

  it('fail over, and rewind the former master, while DNS is silent', async () => {
    const checked = await tsOn(master, 'check', 'replication');
    expect(checked.code, checked.stdout + checked.stderr).to.equal(0);
    names.setSilent(true);
    const sinceMs = lab.noteLapse(master);
    await lab.crash(master);
    await replaced(lab, master, sinceMs);
    await expectSound(lab).finally(() => names.setSilent(false));
  });

  it('recover from a power cut after which every host returns at a new address', async () => {
    await lab.writers.acknowledged('following');
    await Promise.all(lab.hosts.map((host) => lab.crash(host)));
    for (const { number } of lab.hosts) {
      // Two hosts get an address that another one had.
      const address = `10.77.0.${number === 3 ? 13 : number + 1}`;
      names.renumber(number, address);
      names.publish(number, address);
    }
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });
});
