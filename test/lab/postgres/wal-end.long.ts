import { chownSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { locationSince, readerOf } from '../../../src/engines/postgres/sql/facts.js';
import { historyName, offsetOf, segmentName } from '../../../src/engines/postgres/sql/timeline.js';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { signalOne } from '../../kit/lab/postgres/faults.js';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';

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

  it('may be the first page of a new timeline, which a standby was receiving when it crashed', async () => {
    const [standby] = lab.others(master);
    await master.server.sql('checkpoint');
    const lsn = await valueOf(master, 'select pg_current_wal_flush_lsn()');
    const hasReplayed = `select pg_last_wal_replay_lsn() >= '${lsn}'`;
    await waitFor('the replay', async () => (await valueOf(standby, hasReplayed)) === 't');
    await standby.server.sql('checkpoint');
    const timeline = Number(await valueOf(master, 'select timeline_id from pg_control_checkpoint()'));
    const wal = join(standby.server.dataDir, 'pg_wal');
    const segmentOf = (number: number) => segmentName(number, offsetOf(lsn), 2 ** 24);
    const begun = readFileSync(join(wal, segmentOf(timeline))).fill(0, 8192);
    const files = { [historyName(timeline + 1)]: `${timeline}\t${lsn}\tpromoted\n`, [segmentOf(timeline + 1)]: begun };
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(wal, name), content);
      chownSync(join(wal, name), statSync(wal).uid, statSync(wal).gid);
    }
    standby.server.signal('SIGKILL');
    await lab.shows(master, /down/);
    await lab.awaitSameRows(await lab.settle());
  });

  it('may be an incomplete record of more than max_lag: a promotion drops it, and the new master stays', async () => {
    await sendPartOfRecord(5_000_000);
    const [observer] = lab.others(master);
    const { version } = await lab.table(observer);
    master.server.signal('SIGKILL');
    await lab.shows(observer, new RegExp(`master (?!${master.address})\\d`));
    await lab.awaitSameRows(await lab.settle());
    // One failover updates the group state twice.
    expect(await lab.table(observer)).to.include({ version: version + 2 });
  });

  it('may be such a record when all servers crash: the group does not wait for one that has it', async () => {
    await succeedOn(master, 'config', 'set', 'reboot_after', '1h');
    await sendPartOfRecord(5_000_000);
    signalOne(master, 'SIGSTOP', /walwriter/);
    await pause(systemTimers, 1500);
    for (const { server } of lab.hosts) server.signal('SIGKILL');
    await lab.shows(master, /down/);
    await succeedOn(await lab.settle(), 'config', 'unset', 'reboot_after');
  });

  it('is found although a slow restore_command keeps replay from ever being idle', async () => {
    const { server } = master;
    await server.sql("alter system set restore_command = 'sleep 0.5; false'");
    server.signal('SIGKILL');
    await lab.shows(master, new RegExp(`master (?!${master.address})\\d`));
    await lab.settle();
    for (const query of ['alter system reset restore_command', 'select pg_reload_conf()']) await server.sql(query);
  });

  it('is the same in the facts and for IDENTIFY_SYSTEM, even in a session that is older than a promotion', async () => {
    const sessions = lab.others(master).map(({ server }) => server.connect({ isReplication: true }));
    try {
      const readers = sessions.map(readerOf);
      const before = await Promise.all(readers.map((reader) => reader.location()));
      expect((await tsOn(master, 'switchover')).code).to.equal(0);
      master = await lab.settle();
      for (const [number, reader] of readers.entries()) {
        expect(locationSince(before[number] ?? null, await reader.facts())).to.equal(null);
        const earlier = await reader.location();
        await sendPartOfRecord(100_000);
        const [min, derived, max] = [
          await reader.location(),
          locationSince(earlier, await reader.facts()),
          await reader.location(),
        ];
        expect(derived?.ancestry).to.deep.equal(max.ancestry);
        expect(derived?.offset).to.be.within(min.offset, max.offset).and.above(earlier.offset);
      }
    } finally {
      for (const session of sessions) session.close();
    }
  });
});
