import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../kit/source/source-tree.js';

describe('quorated', () => {
  it('starts, and prints its help', () => {
    expect(execFileSync(join(ROOT, 'bin/quorated'), ['--help'], { encoding: 'utf8' })).to.match(/^Usage: quorated /);
  });
});
