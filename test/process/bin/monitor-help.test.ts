import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import { resourcesFor } from '../../../src/host/resources.js';
import { ROOT } from '../../kit/source/source-tree.js';

describe('quorated', () => {
  it('starts, and prints its help', () => {
    expect(execFileSync(join(ROOT, 'bin/quorated'), ['--help'], { encoding: 'utf8' })).to.match(/^Usage: quorated /);
  });

  it('says how many file descriptors it needs if it cannot even load', () => {
    const args = ['-c', 'ulimit -n 30; exec "$0"', join(ROOT, 'bin/quorated')];
    const { status, stderr } = spawnSync('sh', args, { encoding: 'utf8' });
    const { descriptors } = resourcesFor([]);
    expect(stderr).to.include(`needs ${descriptors} file descriptors, and 2 more for each server`);
    expect(status).to.equal(1);
  });
});
