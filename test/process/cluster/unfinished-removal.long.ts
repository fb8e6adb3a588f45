import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { formatState } from '../../../src/store/state-format.js';
import { readState } from '../../../src/store/state-reader.js';
import { Site } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';

const HOSTS = [1, 2, 3];

describe('a cluster that lost power between the pause of a group and its removal', function () {
  this.timeout(150_000);
  const site = new Site();
  after(() => site.close());

  const isPausedOn = async (n: number) => (await site.document(n)).notes.some(({ kind }) => kind === 'paused');

  /** That moment is too short to hit, so an operator's pause is turned into that of a removal. */
  async function markPause(n: number): Promise<void> {
    const file = join(site.dataDir(n), 'state.json');
    const stored = await readState(nodeFileSystem, file);
    if (stored === null) throw new Error(`${file} is missing`);
    for (const { groupState } of stored.records.values()) Object.assign(groupState?.pause ?? {}, { revision: 2 });
    writeFileSync(file, formatState(stored));
  }

  it('cancels the removal, and fails over again', async () => {
    await site.startServers();
    await site.startMonitors();
    await site.settle();
    expect((await site.ts(1, 'pause', '--for', '1h', '--reason', 'removal')).code).to.equal(0);
    for (const n of HOSTS) await waitFor('the pause', () => isPausedOn(n));
    await Promise.all(HOSTS.map((n) => site.monitor(n).stop(5000)));
    for (const n of HOSTS) await markPause(n);
    await site.startMonitors();
    await waitFor('a revision', async () => (await site.configuration(2).catch(() => null))?.revision === 2, 60_000);
    await site.settle();
    expect((await site.ts(3, 'config', 'history')).stdout).to.include('cancel the unfinished removal');
    expect(await Promise.all(HOSTS.map(isPausedOn))).not.to.include(true);
    await site.server(1).kill('SIGKILL');
    await site.waitFor(
      'another master',
      2,
      ({ master }) => master !== null && !master.startsWith(`${site.address(1)}:`),
    );
  });
});
