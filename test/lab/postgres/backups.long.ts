import { chmodSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { addRow, rowsIn } from '../../kit/lab/postgres/numbered-rows.js';
import { Repository, archiveAll } from '../../kit/lab/postgres/pgbackrest.js';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import { type PostgresLab, CLIENT_HOST, type PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { waitFor } from '../../kit/wait-for.js';

const PROGRAM = join(tmpdir(), `pgbackrest-${process.pid}`);

/** Has the agents run these shell commands whenever they list a directory of the repository. */
function beforeListing(commands: string): void {
  const script = `#!/bin/sh\ncase "$*" in *repo-ls*) ${commands} ;; esac\nexec /usr/bin/pgbackrest "$@"\n`;
  writeFileSync(`${PROGRAM}.new`, script, { mode: 0o755 });
  renameSync(`${PROGRAM}.new`, PROGRAM);
}

describe('a PostgreSQL group with pgBackRest', () => {
  before(() => beforeListing(''));
  after(() => rmSync(PROGRAM));
  let lab: PostgresLab;
  let master: PostgresLabHost;
  let repository: Repository;
  usePostgresLab(
    {
      lines: ['archive_mode = on'],
      pgbackrest: { program: PROGRAM },
      postgres: { acknowledgements: 1 },
      prepare: async (hosts) => void (repository = await Repository.create(hosts)),
    },
    (opened, found) => ([lab, master] = [opened, found]),
  );

  it('is restored to a time, then to a later one that this had discarded, and keeps a whole archive', async () => {
    expect(await succeedOn(master, 'backup', '--verify')).to.match(/can be restored: a scratch server has \d+ table/);
    expect(await succeedOn(master, 'status')).to.match(/Backup Age[^]*s, verified/);
    const first = await addRow(master, 1);
    await succeedOn(master, 'switchover');
    master = await lab.settle();
    const second = await addRow(master, 2);
    await addRow(master, 3);

    const printed = await succeedOn(master, 'restore', '--time', first, '--yes');
    expect(await rowsIn(lab)).to.equal('1');
    expect(readdirSync(/is in (\S+)\. Remove/.exec(printed)?.[1] ?? '')).to.include('PG_VERSION');
    await addRow(master, 4);
    await succeedOn(master, 'restore', '--time', second, '--yes');
    expect(await rowsIn(lab)).to.equal('1 2');
    await addRow(master, 5);
    await succeedOn(master, 'restore', 'latest', '--yes');
    expect(await rowsIn(lab)).to.equal('1 2 5');
  });

  it('reports WAL that was dropped after a change of master, and takes a new backup', async () => {
    const hasGap = async () => (await succeedOn(master, 'restore', 'latest', '--dry-run')).includes('has a gap');
    const archiveRow = (row: number) => addRow(master, row).then(() => archiveAll(master.server));
    await succeedOn(master, 'backup');
    await succeedOn(master, 'switchover');
    master = await lab.settle();
    await archiveRow(6);
    expect(await succeedOn(master, 'backup', 'verify')).to.include('can be restored');
    expect(await hasGap()).to.equal(false);
    await master.server.sql("alter system set archive_command = 'true'");
    await archiveAll(master.server);
    await archiveRow(7);
    await master.server.sql('alter system reset archive_command');
    await master.server.sql('select pg_reload_conf()');
    await waitFor('the gap', hasGap);
    const status = await tsOn(master, 'status');
    expect(status.stdout)
      .to.match(/cannot be restored up to now: the archive lacks/)
      .and.not.include('verified');
    await waitFor(
      'a new backup',
      async () => !(await tsOn(master, 'status')).stdout.includes('archive lacks'),
      100_000,
    );
    expect(await hasGap()).to.equal(false);
  });

  it('does not count a backup as verified while the check of its archive fails or hangs', async () => {
    const status = async () => {
      await tsOn(master, 'backup', 'list');
      return (await tsOn(master, 'status')).stdout.replace(/\s+/g, ' ');
    };
    const expectUnverified = async (reason: string): Promise<void> => {
      await waitFor(reason, async () => (await status()).includes(reason));
      expect(await status())
        .to.include('No host can confirm')
        .and.not.include('verified');
    };
    lab.untilRepaired(() => beforeListing(''));
    await succeedOn(master, 'backup', '--verify');
    await addRow(master, 8);
    await archiveAll(master.server);
    beforeListing('echo no listing >&2; exit 1');
    await expectUnverified('no listing');
    expect(await succeedOn(master, 'backup', 'list')).to.match(/not verified\s*$/);
    expect(await succeedOn(master, 'restore', 'latest', '--dry-run')).to.include('could not be checked for gaps');
    beforeListing('');
    chmodSync(repository.path, 0);
    await expectUnverified('pgBackRest reports').finally(() => chmodSync(repository.path, 0o750));
    await waitFor('a check', async () => (await tsOn(master, 'status')).stdout.includes(', verified'), 40_000);
    const hanging = join(lab.dir, 'hanging');
    writeFileSync(hanging, '');
    beforeListing(`while test -e ${hanging}; do sleep 0.2; done`);
    await succeedOn(master, 'backup');
    await waitFor('a warning', async () => (await status()).includes('has not finished')).finally(() =>
      rmSync(hanging),
    );
    await waitFor('its end', async () => !(await status()).includes('No host can confirm'));
  });

  it('raises and lowers max_connections on all servers, and loses no commit', async () => {
    await master.server.sql('truncate public.writes', APP);
    await lab.writers.start('following', { on: CLIENT_HOST, servers: lab.servers });
    for (const value of ['150', '60']) {
      await succeedOn(master, 'config', 'set', 'postgres.parameters.max_connections', value);
      await lab.shows(master, /^ok.*(ok, pending restart.*){3}max_connections needs a restart/);
      expect(await succeedOn(master, 'restart')).not.to.contain('warning');
      for (const { server } of lab.hosts) expect(firstValue(await server.sql('show max_connections'))).to.equal(value);
      await lab.shows(master, /^ok(?!.*restart)/);
    }
    await expectSound(lab);
  });
});
