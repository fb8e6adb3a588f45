import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import { shortages } from '../../../src/host/resources.js';
import { ROOT } from '../../../tools/root.js';

describe('quorated', () => {
  it('starts, and prints its help', () => {
    expect(execFileSync(join(ROOT, 'bin/quorated'), ['--help'], { encoding: 'utf8' })).to.match(/^Usage: quorated /);
  });

  it('says how many file descriptors it needs if it cannot even load', () => {
    const args = ['-c', 'ulimit -n 30; exec "$0"', join(ROOT, 'bin/quorated')];
    const { status, stderr } = spawnSync('sh', args, { encoding: 'utf8' });
    const advised = Number(/needs (\d+) file descriptors, and 2 more for each server/.exec(stderr)?.[1]);
    const isEnough = (descriptors: number) => shortages([], { descriptors, memoryBytes: Infinity }).length === 0;
    expect([advised - 1, advised].map(isEnough)).to.deep.equal([false, true]);
    expect(status).to.equal(1);
  });
});
