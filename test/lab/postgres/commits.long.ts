import { expect } from 'chai';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { succeedOn } from '../../kit/lab/hosts/ts-command.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { freeze, mountDisk } from '../../kit/lab/postgres/disks.js';
import { type PostgresLab, type PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a PostgreSQL master whose commits do not finish', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  // Before the lab removes its directories.
  after(() => lab.hosts.forEach(({ server }) => runTool('umount', ['--lazy', server.home])));
  usePostgresLab(
    {
      // With the lab's memory-mapped files, the probes would hang too.
      lines: ['dynamic_shared_memory_type = sysv'],
      prepare: async (hosts) => {
        const [first] = hosts;
        await first?.server.run(['pg_ctl', 'stop', '-D', first.server.dataDir]);
        for (const host of hosts) mountDisk(host, host.server.home, 500);
        await first?.server.start(first.inside);
      },
    },
    (opened, found) => ([lab, master] = [opened, found]),
  );
  const hang = ({ server }: PostgresLabHost): (() => void) => {
    const thaw = freeze(server.home);
    lab.untilRepaired(thaw);
    return thaw;
  };

  it('stays while all disks hang, and is replaced without loss, although idle, once another works', async () => {
    const [other, third] = lab.others(master);
    await master.server.sql("insert into public.writes values ('before', 1)", APP);
    await lab.awaitSameRows(master);
    const [{ epoch }, [postmaster]] = [await lab.table(other), master.server.pids()];
    // The first login to a database writes a cache file.
    await pause(systemTimers, 6000);
    const [, thaw] = [master, other, third].map(hang);
    await lab.shows(other, /^no-writes.*refuses writes \(stalled\).*pg_wal, because the disk does not respond/);
    await pause(systemTimers, 8000);
    expect([(await lab.table(other)).epoch, master.server.pids()[0]]).to.deep.equal([epoch, postmaster]);
    thaw?.();
    await lab.shows(other, new RegExp(`^degraded, master ${other.address}`));
    // A new master is unfenced only when its monitor has the lease.
    await waitFor(
      'the unfencing',
      async () => (await other.server.sql('select where pg_is_in_recovery()')).length === 0,
    );
    expect(await other.server.sql('delete from public.writes returning client', APP)).to.have.length(1);
  });

  it('is replaced when its disk hangs under writers, and returns afterwards', async () => {
    await lab.startWriters(master, { isHostile: true });
    lab.noteLapse(master);
    hang(master);
    await lab.shows(lab.others(master)[0], new RegExp(`^degraded, master (?!${master.address})`), 60_000);
    await lab.writers.acknowledged('following', ({ server }) => server !== master.name);
    await expectSound(lab);
  });

  it('is not ok with a list of standbys that none matches, or with standbys that acknowledge nothing', async () => {
    const [other] = lab.others(master);
    await master.server.sql("alter system set synchronous_standby_names = 'ANY 1 (db5, db6)'");
    await master.server.sql('select pg_reload_conf()');
    await lab.shows(other, /^no-writes.* commits hang;.*db5, db6.*run: ts config set postgres.acknowledgements 1/);
    await succeedOn(other, 'config', 'set', 'postgres.acknowledgements', '1');
    await waitFor('the new list', async () =>
      JSON.stringify(await master.server.sql('show synchronous_standby_names')).includes(other.name),
    );
    await lab.settle();
    await master.server.sql('set synchronous_commit = on; truncate public.writes', APP);
    for (const { server } of lab.others(master)) {
      await server.sql('select pg_wal_replay_pause()');
      lab.untilRepaired(() => server.sql('select pg_wal_replay_resume()'));
    }
    const commit = master.server.sql('set synchronous_commit = remote_apply; truncate public.writes', APP);
    await lab.shows(other, /^no-writes.* commits hang;.*acknowledge nothing/);
    await lab.repair();
    await commit;
  });
});
