import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../kit/source/source-tree.js';

describe('the programs of a monitor', () => {
  for (const name of ['quorated', 'quorate-sentinel']) {
    it(`${name} starts, and prints its help`, () => {
      const help = execFileSync(join(ROOT, 'bin', name), ['--help'], { encoding: 'utf8' });
      expect(help).to.match(new RegExp(`^Usage: ${name} `));
    });
  }
});
