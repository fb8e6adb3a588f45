import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { DROP_IN, planProcessUnit } from '../../../../../src/cli/commands/setup/process-unit.js';
import { applySteps } from '../../../../../src/platform/files/steps.js';
import { userNamed } from '../../../../../src/platform/users.js';
import { readText } from '../../../../kit/source/source-tree.js';

describe('the drop-in for quorate-process', () => {
  const { uid, gid } = userNamed('nobody');
  const valkey = { title: 'Valkey', uid, configFile: '/etc/valkey/valkey.conf' };
  let root = '';
  const file = () => join(root, DROP_IN);
  const settings = () => readFileSync(file(), 'utf8').trim().split('\n').slice(1);

  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'quorate-drop-in-'))));
  afterEach(() => rmSync(root, { recursive: true }));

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
    const script = readText('tools/package/maintainer.sh').replaceAll(/(?<=[ ="])(?=\/(?:etc|run|var)\/)/g, root);
    // The packet filter is that of the machine.
    execFileSync('sh', ['-ec', `${script}\nis_blocking() { false; }\ndelete_table() { :; }\npurge`]);
    expect(readdirSync(join(root, 'etc/systemd/system'))).to.deep.equal([]);
  });
});
