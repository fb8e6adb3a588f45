import { copyFileSync, mkdirSync, chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { cautionsOf } from '../../../src/engines/postgres/advice/cautions.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { GROUP_PASSWORD } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { useAgentGroups } from '../../kit/lab/postgres/agent-group.js';
import type { AgentHost } from '../../kit/lab/postgres/agent-host.js';
import { forkAndRewind, promote } from '../../kit/lab/postgres/commands.js';
import { archiveAll } from '../../kit/lab/postgres/pgbackrest.js';
import { waitFor } from '../../kit/wait-for.js';

/** From each data directory. */
const ARCHIVE = '../../../archive';

describe('a WAL archive whose command refuses to overwrite a file', () => {
  const groupOf = useAgentGroups();
  let archive = '';
  const inArchive = (name: string): string => join(archive, name);
  const lacking = (names: readonly string[]) => names.filter((name) => !existsSync(inArchive(name)));

  /** The archive is unavailable when this returns. A file `NAME.fails` makes the command fail for that file alone. */
  async function start(...lines: readonly string[]) {
    const tests = ['outage', '%f.fails', '%f'].map((name) => `test ! -e ${ARCHIVE}/${name}`).join(' && ');
    const group = groupOf({
      lines: ['archive_mode = on', `archive_command = '${tests} && cp %p ${ARCHIVE}/%f'`, ...lines],
    });
    archive = join(group.hosts[0].files.dataDir, ARCHIVE);
    mkdirSync(archive);
    chmodSync(archive, 0o777);
    const [master, standby] = await group.startPair();
    await standby.updateGroup({ master: master.id });
    await waitFor('its slots', async () => (await standby.files.sql('select from pg_replication_slots')).length === 2);
    await archiveAll(master.files);
    writeFileSync(inArchive('outage'), '');
    return { group, master, standby };
  }

  /** Returns the names of the segments, once the standby has replayed them. */
  async function fill(master: AgentHost, standby: AgentHost, count: number): Promise<readonly string[]> {
    const names: string[] = [];
    while (names.length < count) {
      await master.write('key');
      names.push(firstValue(await master.files.sql('select pg_walfile_name(pg_switch_wal())')) ?? '');
    }
    await master.files.sql('checkpoint');
    await master.write('last');
    await waitFor('the last write', () => standby.has('last'));
    return names;
  }

  const knowsBacklog = ({ files }: AgentHost, first = '') =>
    waitFor('the progress', () => readFileSync(`${files.dataDir}.quorate/archive-progress`, 'utf8').endsWith(first));

  it('goes on after a file that the lost master archived at the last moment', async () => {
    const { master, standby } = await start();
    const [first = '', ...others] = await fill(master, standby, 3);
    await knowsBacklog(standby, first);
    await master.close();
    copyFileSync(join(master.files.dataDir, 'pg_wal', first), inArchive(first));
    rmSync(inArchive('outage'));
    await promote(standby);
    await archiveAll(standby.files);
    expect(lacking(others)).to.deep.equal([]);
    await waitFor('the warning', () => standby.agentLog().includes('skipping it'));
    expect(
      standby
        .agentLog()
        .match(/^.*skipping it.*$/gm)
        ?.map((line) => JSON.parse(line).file),
    ).to.deep.equal([first]);
  });

  it('is not offered an old segment again, although the standby had not finished streaming it', async () => {
    const { master, standby } = await start('max_wal_size = 4MB', 'min_wal_size = 2MB');
    rmSync(inArchive('outage'));
    const [first = ''] = await fill(master, standby, 1);
    await archiveAll(master.files);
    await master.write('next');
    await knowsBacklog(
      standby,
      firstValue(await master.files.sql('select pg_walfile_name(pg_current_wal_lsn())')) ?? '',
    );
    await master.close();
    const wal = join(standby.files.dataDir, 'pg_wal');
    rmSync(join(wal, `archive_status/${first}.done`));
    await standby.updateGroup({ servers: [standby.id], master: standby.id });
    await promote(standby);
    await waitFor('its removal', async () => {
      await standby.write('more');
      await standby.files.sql('select pg_switch_wal(); checkpoint');
      return !existsSync(join(wal, first)) || existsSync(join(wal, `archive_status/${first}.ready`));
    });
    expect(existsSync(join(wal, first)), 'is queued').to.equal(false);
    await archiveAll(standby.files);
  });

  it('gets a file that failed at first, although the agent has restarted since', async () => {
    const { master, standby } = await start();
    const names = await fill(master, standby, 2);
    await knowsBacklog(standby, names[0]);
    await master.close();
    writeFileSync(inArchive(`${names[0]}.fails`), '');
    rmSync(inArchive('outage'));
    await standby.updateGroup({ master: standby.id });
    await promote(standby);
    await waitFor('the second file', () => lacking(names).length === 1);
    await standby.killAgent();
    rmSync(inArchive(`${names[0]}.fails`));
    await standby.startAgent();
    await archiveAll(standby.files);
    expect(lacking(names)).to.deep.equal([]);
  });

  it('is reported to have a gap if it refuses the whole backlog', async () => {
    const { master, standby } = await start();
    const names = await fill(master, standby, 3);
    await knowsBacklog(standby, names[0]);
    await master.close();
    for (const name of names) writeFileSync(inArchive(`${name}.fails`), '');
    rmSync(inArchive('outage'));
    await promote(standby);
    await archiveAll(standby.files);
    const { concerns } = await standby.reports('the gap', (report) => report.concerns?.[0]?.word === null);
    expect(concerns?.[0]?.text).to.include(`WAL file ${names[0]}`);
  });

  it('gets a backlog that exceeds wal_keep_size, after the former master was rewound', async () => {
    const { master, standby } = await start('max_wal_size = 4MB', 'min_wal_size = 2MB');
    const servers = [master.id, standby.id];
    for (const host of [master, standby]) await host.updateGroup({ servers });
    const names = await fill(master, standby, 9);
    // A copy shows that the standby has advanced its own slots since.
    await master.files.sql("select pg_create_physical_replication_slot('sign')");
    await waitFor('the slots', () => standby.agentLog().includes('slot copied'));
    await master.files.sql('checkpoint');
    await master.write('checkpoint');
    await waitFor('the checkpoint', () => standby.has('checkpoint'));
    await standby.files.sql('checkpoint');
    await standby.updateGroup({ master: null });
    await forkAndRewind(master, standby);
    rmSync(inArchive('outage'));
    await archiveAll(standby.files);
    expect(lacking(names)).to.deep.equal([]);
  });

  it('is reported to have a gap if the new master was cloned during the outage', async () => {
    const { group, master, standby } = await start();
    const [first] = await fill(master, standby, 2);
    const third = await group.beginClone(group.hosts[2], master);
    await third.answers();
    await knowsBacklog(third, first);
    const access = {
      socket: inArchive('no-agent'),
      timers,
      login: { user: 'quorate', password: GROUP_PASSWORD, tls: null },
    };
    const preview = async ({ id }: AgentHost) => JSON.stringify(await cautionsOf(access, { from: master.id, to: id }));
    expect(await preview(third)).to.include(`a gap from: ${first}`);
    expect(await preview(standby)).not.to.include('gap');
    await master.close();
    rmSync(inArchive('outage'));
    await promote(third);
    const { concerns } = await third.reports('the gap', (report) => report.concerns?.[0]?.word === null);
    expect(concerns?.[0]?.text).to.include(`WAL file ${first}`);
    rmSync(/: rm (\S+)\.$/.exec(concerns?.[0]?.text ?? '')?.[1] ?? '');
    await third.reports('no problem', (report) => report.concerns === undefined);
  });
});
