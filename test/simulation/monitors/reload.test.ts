import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { formatState } from '../../../src/store/state-format.js';
import { readState } from '../../../src/store/state-reader.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];
const [OLD, NEW] = ['the secret of last year', 'the secret of this year'];

describe('a monitor that is reloaded or restarted', () => {
  let site: SimulatedSite;
  const replaceSecret = (n: number, ...secrets: string[]): void => {
    site.host(n).writeFile('secret', `${secrets.join('\n')}\n`);
    site.host(n).reload();
  };

  beforeEach(async () => {
    site = await openSite();
    for (const n of HOSTS) site.host(n).writeFile('secret', `${OLD}\n`);
    await site.form();
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  it('takes a new secret from its file without losing a link or refusing a write', async () => {
    const refused = await site.refusedWritesDuring(site.server(1), async () => {
      for (const secrets of [[NEW, OLD], [NEW]]) {
        for (const n of HOSTS) {
          replaceSecret(n, ...secrets);
          await site.cluster.clock.sleep(2000);
          for (const asked of HOSTS) expect((await site.document(asked)).has_quorum).to.equal(true);
        }
      }
    });
    expect(refused).to.deep.equal([]);
    for (const n of HOSTS) {
      const counts = ['configuration reloaded', 'monitor-disconnected', 'link lost'].map((text) =>
        site.countInLog(n, text),
      );
      expect(counts).to.deep.equal([2, 0, 0]);
    }
    site.host(1).writeFile('secret', OLD);
    expect((await site.ts(1, 'failover')).stderr).to.include('[E_UNAUTHORIZED]');
  });

  it('keeps its secret if the new file is invalid', async () => {
    replaceSecret(1, 'too short');
    expect(site.countInLog(1, 'cannot reload the configuration: keeping the previous one')).to.equal(1);
    await site.cluster.clock.sleep(10_000);
    await site.settle();
    expect(site.countInLog(1, 'link lost')).to.equal(0);
  });

  it("applies its host's own settings, and names those that need a restart", async () => {
    const original = readFileSync(site.host(3).configFile, 'utf8');
    site.host(3).writeFile('quorate.yaml', original.replace('monitor:', '$&\n  password: new\n  http_port: 8380'));
    await site.waitForStatus(1, 'has changed in monitor.password, monitor.http_port. Run: systemctl reload quorated');
    site.host(3).reload();
    await site.waitForStatus(1, 'On m3, a change of monitor.http_port needs a restart');
    expect(await site.sentinel(3, ['AUTH', 'new'])).to.equal('+OK\r\n');
    site.host(3).writeFile('quorate.yaml', original);
    site.host(3).reload();
    await site.waitFor('no finding', async () =>
      (await site.configuration(1)).hosts.every(({ findings }) => findings.length === 0),
    );
  });

  it('cancels the removal of a group that a power cut has interrupted after the pause, and fails over again', async () => {
    await site.run(1, 'pause', '--for', '1h', '--reason', 'removal');
    for (const n of HOSTS) await site.waitForNote(n, 'paused');
    for (const n of HOSTS) await site.host(n).stop();
    // Turns the operator's pause into that of a removal.
    for (const file of HOSTS.map((n) => join(site.host(n).dataDir, 'state.json'))) {
      const stored = (await readState(nodeFileSystem, file)) ?? expect.fail(`${file} is missing`);
      for (const { groupState } of stored.records.values()) Object.assign(groupState?.pause ?? {}, { revision: 2 });
      writeFileSync(file, formatState(stored));
    }
    for (const n of HOSTS) await site.host(n).start();
    await site.waitFor('revision 2', async () => (await site.configuration(2)).revision === 2);
    await site.settle();
    expect(await site.run(3, 'config', 'history')).to.include('cancel the unfinished removal');
    for (const n of HOSTS) expect((await site.document(n)).notes.map(({ kind }) => kind)).not.to.include('paused');
    site.cluster.servers.kill(site.server(1));
    await site.waitForMaster(2, [2]);
  });

  it('refuses no write during a planned restart beside the master', async () => {
    await site.cluster.clock.sleep(10_000);
    const refused = await site.refusedWritesDuring(site.server(1), async () => {
      await site.host(1).stop({ isRestart: true });
      await site.cluster.clock.sleep(500);
      await site.host(1).start();
      await site.cluster.clock.sleep(10_000);
    });
    expect(refused).to.deep.equal([]);
  });
});
