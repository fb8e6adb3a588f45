import { expect } from 'chai';
import { placeSince, readerOf } from '../../src/engines/postgres/sql/facts.js';
import { pause, systemTimers } from '../../src/platform/timers.js';
import { waitFor } from '../kit/wait-for.js';
import { signalOne } from '../lab/postgres/kit/faults.js';
import { tsOn } from '../lab/postgres/kit/postgres-lab.js';
import type { PostgresLab, PostgresLabHost } from '../lab/postgres/kit/postgres-lab.js';
import { usePostgresLab } from '../lab/postgres/kit/use-postgres-lab.js';

describe('the end of the WAL', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab({}, (opened, found) => ([lab, master] = [opened, found]));

  const valueOf = async ({ server }: PostgresLabHost, query: string): Promise<string> =>
    Object.values((await server.sql(query))[0] ?? {})[0] ?? '';

  /** Without a commit the master flushes, and so sends, only the full pages of a record. */
  async function sendPartOfRecord(bytes: number): Promise<void> {
    const unreplayed = 'select pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn()';
    await waitFor('a part of a record on both standbys', async () => {
      await master.server.sql(
        `select pg_logical_emit_message(false, 'part', repeat('x', ${bytes})); select pg_sleep(1)`,
      );
      const parts = await Promise.all(lab.others(master).map((standby) => valueOf(standby, unreplayed)));
      return parts.every((part) => Number(part) > bytes - 8192);
    });
  }

  it('may be an incomplete record of more than max_lag: a promotion drops it, and the new master stays', async () => {
    await sendPartOfRecord(5_000_000);
    const [asked] = lab.others(master);
    const { version } = await lab.table(asked);
    master.server.signal('SIGKILL');
    await lab.shows(asked, new RegExp(`master (?!${master.address})\\d`));
    await lab.awaitSameRows(await lab.settle());
    // One failover writes the table twice.
    expect(await lab.table(asked)).to.include({ version: version + 2 });
  });

  it('may be such a record when all servers crash: the group does not wait for one that has it', async () => {
    await sendPartOfRecord(5_000_000);
    signalOne(master, 'SIGSTOP', /walwriter/);
    await pause(systemTimers, 1500);
    for (const { server } of lab.hosts) server.signal('SIGKILL');
    await lab.shows(master, /down/);
    // Less than `reboot_after`.
    await lab.settle(9000);
  });

  it('is found although a slow restore_command never lets the replay rest', async () => {
    const { server } = master;
    await server.sql("alter system set restore_command = 'sleep 0.5; false'");
    server.signal('SIGKILL');
    await lab.shows(master, new RegExp(`master (?!${master.address})\\d`));
    await lab.settle();
    for (const query of ['alter system reset restore_command', 'select pg_reload_conf()']) await server.sql(query);
  });

  it('is the same in the facts and for IDENTIFY_SYSTEM, also in a session that is older than a promotion', async () => {
    const sessions = lab.others(master).map(({ server }) => server.connect({ isReplication: true }));
    try {
      const readers = sessions.map(readerOf);
      const before = await Promise.all(readers.map((reader) => reader.place()));
      expect((await tsOn(master, 'failover')).code).to.equal(0);
      master = await lab.settle();
      for (const [number, reader] of readers.entries()) {
        expect(placeSince(before[number] ?? null, await reader.facts())).to.equal(null);
        const earlier = await reader.place();
        await sendPartOfRecord(100_000);
        const [least, told, most] = [
          await reader.place(),
          placeSince(earlier, await reader.facts()),
          await reader.place(),
        ];
        expect(told?.line).to.deep.equal(most.line);
        expect(told?.offset).to.be.within(least.offset, most.offset).and.above(earlier.offset);
      }
    } finally {
      for (const session of sessions) session.close();
    }
  });
});
