import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { DROP_IN, planProcessUnit } from '../../../../../src/cli/commands/setup/process-unit.js';
import { applySteps } from '../../../../../src/platform/files/steps.js';
import { userNamed } from '../../../../../src/platform/users.js';
import { readText } from '../../../../kit/source/source-tree.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

describe('the drop-in for quorate-process', () => {
  const { uid, gid } = userNamed('nobody');
  const valkey = { title: 'Valkey', uid, configFile: '/etc/valkey/valkey.conf' };
  const at = useTempDirectory();
  const file = () => at(DROP_IN);
  const settings = () => readFileSync(file(), 'utf8').trim().split('\n').slice(1);

  it("names the server's user and an unusual directory, once", async () => {
    const servers = [valkey, { ...valkey, configFile: '/srv/cache/valkey.conf' }];
    await applySteps(planProcessUnit(servers, file()).steps);
    expect(settings()).to.deep.equal(['[Service]', 'User=nobody', `Group=${gid}`, 'ReadWritePaths=-/srv/cache']);
    expect(planProcessUnit(servers, file())).to.deep.equal({ steps: [], later: [] });
  });

  it('serves one user, and the plan says so', async () => {
    const { steps, later } = planProcessUnit([valkey, { title: 'Redis', uid: 0, configFile: '/srv/a.conf' }], file());
    await applySteps(steps);
    expect(settings()).to.deep.equal(['[Service]', 'User=nobody', `Group=${gid}`]);
    expect(later.join()).to.include('unable to kill Redis').and.not.include('Valkey');
  });

  it('is not written without a server', () => {
    expect(planProcessUnit([], file()).steps).to.deep.equal([]);
  });

  it('is removed by a purge of the package', async () => {
    await applySteps(planProcessUnit([valkey], file()).steps);
    const script = readText('tools/package/maintainer.sh').replaceAll(/(?<=[ ="])(?=\/(?:etc|run|var)\/)/g, at());
    // The packet filter is that of the machine.
    execFileSync('sh', ['-ec', `${script}\nis_blocking() { false; }\ndelete_table() { :; }\npurge`]);
    expect(readdirSync(at('etc/systemd/system'))).to.deep.equal([]);
  });
});
