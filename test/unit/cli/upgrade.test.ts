import { expect } from 'chai';
import type { UpgradeHost } from '../../../src/api/upgrade.js';
import { mismatchText } from '../../../src/texts/level-text.js';
import { useMonitor } from './use-monitor.js';

describe('ts upgrade', () => {
  const { bed, run } = useMonitor();
  const host = (n: number, newest: number): UpgradeHost => ({
    host: `10.0.0.${n}`,
    name: `db${n}`,
    is_voting: true,
    version: `0.${newest}.0`,
    oldest_level: 1,
    newest_level: newest,
    protocol: null,
  });

  it('shows the versions and the next step, with or without the word status', async () => {
    bed.supervisor.builds = [host(5, 2), host(6, 1), host(7, 1)];
    for (const words of [['upgrade'], ['upgrade', 'status']]) {
      const { exitCode, stdout } = await run(...words);
      expect(exitCode).to.equal(0);
      expect(`\n${stdout}`).to.equal(`
Host      Name    Version    Feature Levels    Status
--------  ------  ---------  ----------------  --------
10.0.0.5  db5     0.2.0      1 to 2            ok
10.0.0.6  db6     0.1.0      1                 ok
10.0.0.7  db7     0.1.0      1                 ok

Feature level in force: 1
Feature level 2 needs an upgrade of db6 and db7.
`);
    }
  });

  it('exits with 1 while a host cannot vote', async () => {
    bed.supervisor.builds = [host(5, 2), { ...host(6, 2), is_voting: false }];
    const { exitCode, stdout } = await run('upgrade');
    expect(exitCode).to.equal(1);
    expect(stdout).to.include('db6 cannot vote').and.not.include('upgrade finish');
  });

  it('is suggested by ts status, as a notice, once all hosts support a higher level', async () => {
    bed.supervisor.builds = [host(5, 2)];
    const { exitCode, stdout } = await run('status');
    expect(exitCode).to.equal(0);
    expect(stdout).to.include('Notice: All hosts support feature level 2.');
    expect(stdout).to.match(/\nVersion: 0\.2\.0; feature level 1\n$/);
  });

  it('advises going back on a host that has skipped a release', () => {
    const older = { host: 'db5', version: '0.1.0', oldest: 1, newest: 1 };
    const newer = { host: 'db6', version: '0.3.0', oldest: 2, newest: 3 };
    expect(mismatchText(newer, older, 1).hint).to.match(/^install Quorate 0\.1\.0 on db6, and upgrade one release at/);
    expect(mismatchText(newer, older, 2).hint).to.equal('install Quorate 0.3.0 on db5');
  });
});
