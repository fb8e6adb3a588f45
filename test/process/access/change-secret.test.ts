import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { hostDir, runOn, startGuidedMonitor } from './guide-shell.js';
import { Site } from '../../kit/process/site.js';

const ALL = [1, 2, 3];
const OLD = 'the secret of last year';

describe('the secret', () => {
  let site: Site;

  beforeEach(async () => {
    site = new Site(77);
    await site.startServers();
    for (const n of ALL) {
      writeFileSync(join(hostDir(site, n), 'secret'), `${OLD}\n`, { mode: 0o600 });
      await startGuidedMonitor(site, n, { monitor: { secret_file: join(hostDir(site, n), 'secret') } });
    }
    await site.settle();
  });

  afterEach(() => site.close());

  const secretOf = (n: number) => readFileSync(join(hostDir(site, n), 'secret'), 'utf8').trim();
  const countIn = (n: number, text: string) => site.log(n).split(text).length - 1;

  it('can be changed by editing the files: the group always has a majority, and no write is refused', async () => {
    const onAll = (command: string) =>
      site.addresses.map((host) => `ssh ${host} "${command} && systemctl reload quorated"`).join('\n');
    const both = `new=$(head -c 32 /dev/urandom | base64)\n${onAll(`printf '%s\\n' $new '${OLD}' > secret`)}`;
    const alone = onAll('sed -i 2d secret');
    const state = { isOver: false, writes: 0, looks: 0 };
    const write = async () => {
      for (; !state.isOver; state.writes += 1) expect(await site.server(1).cli('SET', 'k', 'v')).to.match(/^OK/);
    };
    const look = async (n: number) => {
      for (; !state.isOver; state.looks += 1)
        expect((await site.document(n)).has_quorum, `quorum of ${n}`).to.equal(true);
    };
    const change = async () => {
      for (const [place, step] of [both, alone].entries()) {
        runOn(site, 1, step);
        await waitFor('all have read it', () => ALL.every((n) => countIn(n, 'configuration reloaded') === place + 1));
        await pause(timers, 1000);
      }
      state.isOver = true;
    };
    await Promise.all([write(), look(1), look(2), look(3), change()]);
    expect([state.writes > 10, state.looks > 50]).to.deep.equal([true, true]);

    expect(secretOf(1)).to.have.length(44).and.not.equal(OLD);
    expect([secretOf(2), secretOf(3)]).to.deep.equal([secretOf(1), secretOf(1)]);
    for (const n of ALL) {
      expect(countIn(n, 'monitor-disconnected')).to.equal(0);
      expect(countIn(n, 'link lost')).to.equal(0);
    }
    writeFileSync(join(site.dir, 'old'), OLD);
    const withOld = site.writeConfig(2, { monitor: { secret_file: 'old' } });
    expect((await site.ts(1, 'failover', '--config', withOld)).stderr).to.include('[E_UNAUTHORIZED]');
  });

  it('does not change if the new file is invalid', async () => {
    writeFileSync(join(hostDir(site, 1), 'secret'), 'too short\n');
    site.monitor(1).kill('SIGHUP');
    await waitFor('the complaint', () => countIn(1, 'cannot reload the configuration: keeping the previous one') === 1);
    await site.settle();
    expect(countIn(1, 'link lost')).to.equal(0);
  });
});
