import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import { addRow, rowsIn } from '../../kit/lab/postgres/numbered-rows.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { RepositoryHost } from '../../kit/lab/postgres/repository-host.js';
import { agentLogDuring, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { waitFor } from '../../kit/wait-for.js';

for (const protocol of ['ssh', 'tls'] as const)
  describe(`a pgBackRest repository host over ${protocol}`, () => {
    let lab: PostgresLab;
    let master: PostgresLabHost;
    let host: RepositoryHost;
    usePostgresLab(
      {
        lines: ['archive_mode = on'],
        pgbackrest: { clone: true },
        prepare: async (hosts, network) => void (host = await RepositoryHost.create(hosts, network, protocol)),
      },
      (opened, found) => ([lab, master] = [opened, found]),
    );
    /** A listing repeats the checks. */
    const statusShows = (pattern: RegExp) =>
      waitFor(
        `a status with ${pattern}`,
        async () => {
          await tsOn(master, 'backup', 'list');
          const { stdout } = await tsOn(master, 'status');
          expect(stdout.replace(/\s+/g, ' ')).to.match(pattern);
          return true;
        },
        90_000,
      );

    if (protocol === 'tls')
      it('serves backups from a timer, and says what a schedule needs', async () => {
        await host.run('backup', '--start-fast');
        expect(await succeedOn(master, 'backup', 'verify')).to.include('can be restored');
        await statusShows(/, verified/);
        expect((await tsOn(master, 'backup')).stderr).to.include('repository_shell');
        await succeedOn(master, 'config', 'set', 'backup.keep', '9');
        await statusShows(/cannot be backed up on .*Set postgres.pgbackrest.repository_shell/);
        for (const { dir, agent } of lab.hosts) {
          const file = join(dir, 'quorate.yaml');
          const key = `repository_shell: ${JSON.stringify(host.shell)}`;
          writeFileSync(file, readFileSync(file, 'utf8').replace(/^( *)stanza: main$/m, `$&\n$1${key}`));
          await agent.stop(3000);
          await agent.restart();
        }
        await statusShows(/^(?!.*cannot be backed up).*telemetry/);
      });
    else
      it('is reported while it could not back up a standby after a failover', async () => {
        const [standby, third] = lab.others(master);
        host.list([master, third]);
        await succeedOn(master, 'config', 'set', 'backup.keep', '9');
        await statusShows(new RegExp(`cannot be backed up on ${standby.address}: the stanza .* does not list`));
        host.list(lab.hosts, standby);
        await statusShows(new RegExp(`on ${standby.address}: the repository host cannot reach this server as pg`));
        host.list(lab.hosts);
        await statusShows(/^(?!.*cannot be backed up).*telemetry/);
      });

    it('takes, verifies, expires, restores and clones from backups, also after a failover', async () => {
      const at = new Date(Date.now() - 3_600_000).toISOString().slice(11, 16);
      await succeedOn(master, 'config', 'set', 'backup', `{ interval: 1d, at: "${at}", keep: 1 }`, '--yes');
      await statusShows(/, verified/);
      const [lost, [observer]] = [master, lab.others(master)];
      await lab.crash(lost);
      await waitFor('a failover', async () => (await lab.master(observer)) !== lost);
      master = await lab.master(observer);
      await addRow(master, 1);
      const [, id] = /^Backup (\S+)/.exec(await succeedOn(master, 'backup')) ?? [];
      await lab.repair();
      const ids = async () => (await host.run('info')).match(/\d{8}-\d{6}F/g)?.join();
      await waitFor('the expiry of the first backup', async () => (await ids()) === id, 90_000);
      await lab.settle();
      await statusShows(/, verified/);
      expect(await succeedOn(master, 'backup', 'config')).to.include('keep: 1');
      const time = await addRow(master, 2);
      await addRow(master, 3);
      const log = await agentLogDuring(lost, () => succeedOn(master, 'restore', '--time', time, '--yes'));
      expect(log).to.include('clone begins with a backup');
      expect(await rowsIn(lab)).to.equal('1 2');
    }).timeout(600_000);
  });
