import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../../tools/root.js';

describe('the demo with PostgreSQL', () => {
  it('runs the tour, loses no write at the switchover, and leaves nothing behind', () => {
    const dir = join(tmpdir(), `quorate-postgres-tour-${process.pid}`);
    const hosts = '127.0.46.5,127.0.46.6,127.0.46.7';
    const tour = [join(ROOT, 'bin', 'demo'), '--engine', 'postgres', '--tour', '--json'];
    const args = [...tour, '--dir', dir, '--hosts', hosts];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 240_000 });
    expect(status, stderr).to.equal(0);
    const { steps } = JSON.parse(stdout) as { steps: { name: string; figures: Record<string, number> }[] };
    expect(steps.map(({ name }) => name)).to.deep.equal(['start', 'kill', 'rejoin', 'switchover', 'end']);
    expect(steps[3]?.figures['lostWrites']).to.equal(0);
    expect(existsSync(dir)).to.equal(false);
  });
});
