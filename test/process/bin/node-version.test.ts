import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../../tools/root.js';

describe('with a version of Node that is too old', () => {
  const pretend = "Object.defineProperty(process.versions, 'node', { value: '18.20.4' })";

  for (const [program, status] of [
    ['quorated', 64],
    ['ts', 64],
    ['setup', 1],
  ] as const) {
    it(`${program} says in one line what to do, and is not restarted`, () => {
      const args = ['--import', `data:text/javascript,${encodeURIComponent(pretend)}`, join(ROOT, 'bin', program)];
      const ended = spawnSync(process.execPath, args, { encoding: 'utf8' });
      const text = 'Node 18.20.4 is too old: install 20.19 or newer (docs/start/install.md#node, https://nodejs.org)';
      expect(ended).to.deep.include({ status, stdout: '', stderr: `${program}: ${text}\n` });
    });
  }
});
