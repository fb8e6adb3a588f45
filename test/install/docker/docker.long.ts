import { expect } from 'chai';
import { fencedBlocks } from '../../kit/source/markdown.js';
import { readText } from '../../kit/source/source-tree.js';
import { waitFor } from '../../kit/wait-for.js';
import { requireLab } from '../../kit/lab/hosts/permission.js';
import { startEngine, type Engine } from './engine.js';

const HOOK_TIMEOUT_MS = 1_200_000;
const [UP = '', SHOW = '', KILL = '', START = '', REMOVE = ''] = fencedBlocks(readText('docker/README.md'), '').filter(
  (block) => block.startsWith('docker compose '),
);

describe('three hosts in containers, started as docker/README.md says', function () {
  this.timeout(HOOK_TIMEOUT_MS);
  let engine: Engine;

  before(async function () {
    requireLab(this);
    engine = await startEngine();
    await engine.run(UP);
  });
  after(async () => {
    try {
      // podman removes no container whose network others still share, and Compose removes all at the same time.
      await engine?.run(REMOVE).catch(() => engine?.run(REMOVE));
    } finally {
      await engine?.close();
    }
  });

  /** Waits until `ts show server` finds nothing wrong. @returns the master */
  async function settle(): Promise<string> {
    let table = '';
    // The exit code is not 0 while anything is wrong.
    await waitFor('a table without a fault', async () => (table = await engine.run(SHOW)) !== '', 60_000);
    return masterIn(table);
  }

  it('have monitors that do not run as root, and that can kill their servers', async () => {
    expect(await settle()).to.equal('10.77.0.5');
    expect(await engine.run('docker compose exec monitor-5 id -un')).to.equal('quorate\n');
    const check = 'docker compose exec monitor-5 ts check config /etc/quorate/quorate.yaml';
    expect(await engine.run(check)).to.match(/^\S+ is valid: [^\n]*\n$/);
  });

  it('fail over when the container of the master is killed, and rejoin it as a replica', async () => {
    await engine.run(KILL);
    const another = async () => /^10\.77\.0\.[67]$/.test(masterIn(await engine.run(`${SHOW.trim()} || true`)));
    await waitFor('another master', another, 60_000);
    await engine.run(START);
    expect(await settle()).to.match(/^10\.77\.0\.[67]$/);
  });
});

function masterIn(table: string): string {
  return /^(\S+) +master /m.exec(table)?.[1] ?? '';
}
