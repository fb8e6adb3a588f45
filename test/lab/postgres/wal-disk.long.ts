import { statfsSync } from 'node:fs';
import { expect } from 'chai';
import { slotOf } from '../../../src/engines/postgres/host/site.js';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { serverId } from '../../../sentinel/index.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { mountDisk } from '../../kit/lab/postgres/disks.js';
import { signalOne } from '../../kit/lab/postgres/faults.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { agentLogDuring, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { waitFor } from '../../kit/wait-for.js';

describe('PostgreSQL servers whose disks have less room than the slots may retain', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  // Before the lab removes its directories.
  after(() => lab.hosts.forEach(({ server }) => runTool('umount', ['--lazy', server.home])));
  usePostgresLab(
    {
      lines: ['max_wal_size = 96MB', 'min_wal_size = 32MB'],
      prepare: async (hosts) => {
        const [first] = hosts;
        await first?.server.run(['pg_ctl', 'stop', '-D', first.server.dataDir]);
        for (const host of hosts) mountDisk(host, host.server.home, 420);
        await first?.server.start(first.inside);
      },
    },
    (opened, found) => ([lab, master] = [opened, found]),
  );
  const limit = async () => firstValue(await master.server.sql('show max_slot_wal_keep_size'));

  /** Fails if a disk gets full. */
  async function writeSegments(count: number): Promise<void> {
    for (let written = 0; written < count; written += 1) {
      await master.server.sql('select txid_current(); select pg_switch_wal()', APP);
      await pause(systemTimers, 600);
      for (const { bavail, bsize } of lab.hosts.map(({ server }) => statfsSync(server.home)))
        expect(bavail * bsize).to.be.above(32 * 2 ** 20);
    }
  }

  it("lift Quorate's limit for a slot of the operator's", async () => {
    expect(await limit()).to.match(/^1\d\dMB$/);
    await master.server.sql("select pg_create_physical_replication_slot('theirs')");
    await waitFor('no limit', async () => (await limit()) === '-1', 30_000);
  });

  it('warn of the slot of a member that hangs, give it up in time, and take the member back', async () => {
    const [away, other] = lab.others(master);
    away.agent.kill('SIGSTOP');
    signalOne(away, 'SIGSTOP', /walreceiver/);
    await writeSegments(10);
    const slot = slotOf(serverId(away.name));
    for (const { name } of [master, other])
      await lab.shows(other, new RegExp(`${slot} on ${name} retains much WAL for ${away.name}`));
    expect(await agentLogDuring(master, () => writeSegments(22))).to.include('giving up a slot');
    await lab.repair();
    expect(await lab.settle()).to.equal(master);
    expect(await master.server.sql("select from pg_replication_slots where slot_name = 'theirs'")).to.have.length(1);
  });

  it('keep less WAL for a rewind if max_wal_size leaves no room for it', async () => {
    for (const { server } of lab.hosts) {
      await server.sql("alter system set max_wal_size = '320MB'");
      await server.sql('select pg_reload_conf()');
    }
    for (const { server } of lab.hosts)
      await waitFor('no kept WAL', async () => firstValue(await server.sql('show wal_keep_size')) === '0', 30_000);
    expect(await lab.settle()).to.equal(master);
  });
});
