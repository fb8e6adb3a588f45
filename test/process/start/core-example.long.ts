import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../../tools/root.js';
import { fencedBlocks } from '../../kit/source/markdown.js';
import { readText } from '../../kit/source/source-tree.js';

const PAGE = readText('sentinel/README.md');
const STRICT = ['--strict', '--exactOptionalPropertyTypes', '--noUncheckedIndexedAccess', '--noUnusedLocals'];
const TARGET = ['--target', 'es2023', '--module', 'nodenext', '--types', 'node'];
const CHECK_ONLY = ['--noEmit', '--skipLibCheck', '--ignoreConfig'];

describe('the example in the README of the core', () => {
  let dir: string;
  const run = (...args: readonly string[]): string => {
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: dir, encoding: 'utf8', timeout: 30_000 });
    return stdout + stderr;
  };

  before(() => {
    dir = mkdtempSync(join(tmpdir(), 'quorate-example-'));
    for (const name of ['node_modules', 'package.json', 'sentinel']) symlinkSync(join(ROOT, name), join(dir, name));
    writeFileSync(join(dir, 'example.ts'), fencedBlocks(PAGE, 'ts').join('\n'));
  });

  after(() => rmSync(dir, { recursive: true, force: true }));

  it('prints what the page says', () => {
    expect(run('--import', 'tsx', 'example.ts')).to.equal(fencedBlocks(PAGE, 'text').join('\n'));
  });

  it('type-checks', () => {
    expect(run('node_modules/typescript/bin/tsc', ...STRICT, ...TARGET, ...CHECK_ONLY, 'example.ts')).to.equal('');
  });
});
