// The Perl and shell programs in bin/ are invisible to the compiler and the linter, so their syntax is checked here.

import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../tools/root.js';
import { readText } from '../kit/source/source-tree.js';

describe('the scripts in bin/', () => {
  const paths = readdirSync(join(ROOT, 'bin')).map((name) => `bin/${name}`);

  for (const [interpreter, flag] of [
    ['/usr/bin/perl', '-c'],
    ['/bin/sh', '-n'],
  ] as const) {
    it(`pass ${interpreter} ${flag} without warnings`, () => {
      const scripts = paths.filter((path) => readText(path).startsWith(`#!${interpreter}`));
      expect(scripts).not.to.be.empty;
      for (const path of scripts) {
        const { status, stderr } = spawnSync(interpreter, [flag, path], { cwd: ROOT, env: {}, encoding: 'utf8' });
        expect([status, stderr.replace(`${path} syntax OK\n`, '')], path).to.deep.equal([0, '']);
      }
    });
  }
});
