import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { asFoundMarker } from '../../../../../src/engines/postgres/agent/server/files.js';
import { prepareCommand } from '../../../../../src/engines/postgres/agent/server/launcher.js';
import { Postmaster } from '../../../../../src/engines/postgres/agent/server/postmaster.js';
import { listLog } from '../../../../kit/list-log.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { settingsOf, useSites } from '../kit.js';

describe('a start that systemd refuses', () => {
  const newSite = useSites();

  /** `state` is what `systemctl is-system-running` prints. */
  async function startWhile(state: string) {
    const settings = settingsOf({ config_file: '/etc/postgresql/15/main/postgresql.conf' });
    const [site, lines, path] = [newSite({ settings }), [] as string[], process.env['PATH']];
    writeFileSync(asFoundMarker(site), '');
    writeFileSync(join(site.workDir, 'systemctl'), `#!/bin/sh\n[ $1 = start ] || echo ${state}\nexit 4\n`, {
      mode: 0o755,
    });
    process.env['PATH'] = `${site.workDir}:${path}`;
    const startCommand = prepareCommand(['systemctl', 'start', 'postgresql']);
    process.env['PATH'] = path;
    const postmaster = new Postmaster({ site, log: listLog(lines), startCommand, stopCommand: null });
    postmaster.start();
    await waitFor('the end of the start', () => !postmaster.isStarting);
    await postmaster.revive();
    return { failure: postmaster.failure, last: lines.at(-1) };
  }

  it('is a failure', async () => {
    const { failure, last } = await startWhile('running');
    expect(failure).to.include('systemctl start postgresql exited with 4');
    expect(last).to.equal('warn: server failed to start');
  });

  it('is no failure while the host is shutting down', async () => {
    const last = 'info: not starting the server: the host is shutting down';
    expect(await startWhile('stopping')).to.deep.equal({ failure: null, last });
  });
});
