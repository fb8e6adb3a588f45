import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { ROWS } from '../../kit/lab/postgres/numbered-rows.js';
import { Repository, archiveAll } from '../../kit/lab/postgres/pgbackrest.js';
import { tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a WAL archive in pgBackRest', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  let repository: Repository;
  usePostgresLab(
    { lines: ['archive_mode = on'], prepare: async (hosts) => void (repository = await Repository.create(hosts)) },
    (opened, found) => ([lab, master] = [opened, found]),
  );

  /** Commits a row, and ends its segment. */
  async function write({ server }: PostgresLabHost, value: number): Promise<void> {
    const insert = `insert into public.writes values ('test', ${value})`;
    await waitFor('a write', () => server.sql(insert, APP).then(() => true));
    await server.sql('select pg_switch_wal()');
  }

  it('has no gap after a switchover and the loss of a host, both while it was unavailable', async () => {
    const [second] = lab.others(master);
    await repository.backUp(master);
    await write(master, 1);
    repository.setAvailable(false);
    for (const value of [2, 3]) await write(master, value);
    // pgBackRest records the end of a backup in whole seconds.
    const time = firstValue(await master.server.sql('select clock_timestamp() from pg_sleep(1)')) ?? '';
    await lab.shows(second, /^degraded.* archiving fails;.*errors of archive_command/);
    expect(await tsOn(master, 'switchover', second.address)).to.include({ code: 0 });
    for (const value of [4, 5]) await write(second, value);
    await lab.awaitSameRows(second);
    await lab.crash(second);
    await waitFor('a failover', async () => (await lab.master(master)) !== second);
    const last = await lab.master(master);
    await write(last, 6);
    repository.setAvailable(true);
    await archiveAll(last.server);
    expect(firstValue(await repository.restored(ROWS))).to.equal('1 2 3 4 5 6');
    expect(firstValue(await repository.restored(ROWS, time))).to.equal('1 2 3');
    await lab.repair();
    await lab.settle();
  });
});
