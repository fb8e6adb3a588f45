import { appendFileSync, cpSync } from 'node:fs';
import { expect } from 'chai';
import { ROOT } from '../../../tools/root.js';
import { useAgentGroups } from '../../kit/lab/postgres/agent-group.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a PostgreSQL primary that is reachable before its agent has prepared it', () => {
  const groupOf = useAgentGroups();
  const at = useTempDirectory();

  it('admits the monitors, which would unfence it, only after its restart', async () => {
    const master = await groupOf({ lines: ['wal_log_hints = off'] }).startMaster();
    const steps = master.agentLog().match(/restarting the server to apply settings|role prepared/g);
    expect(steps?.slice(0, 2)).to.deep.equal(['restarting the server to apply settings', 'role prepared']);
    expect(await master.files.sql('show wal_log_hints')).to.deep.equal([{ wal_log_hints: 'on' }]);
  });

  it('is prepared by an agent whose files only root can read, as in a checkout below /root', async () => {
    for (const part of ['package.json', 'bin', 'dist/programs', 'dist/src/platform/errors.js'])
      cpSync(`${ROOT}/${part}`, at(part), { recursive: true });
    expect((await groupOf({ root: at() }).startMaster()).agentLog()).to.include('role prepared');
  });

  it("is reported with the server's own error when it fails to start", async () => {
    const master = await groupOf().startMaster();
    appendFileSync(master.files.configFile, "shared_preload_libraries = 'absent'\n");
    await master.kill('SIGKILL');
    const status = async () => JSON.stringify(await master.send({ kind: 'status', group: null }));
    await waitFor('the error', async () => /failed to start: FATAL: .*absent/.test(await status()), 60_000);
  });
});
