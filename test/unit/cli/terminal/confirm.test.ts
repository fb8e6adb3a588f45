import { PassThrough } from 'node:stream';
import { expect } from 'chai';
import { confirm } from '../../../../src/cli/terminal/confirm.js';
import type { Io } from '../../../../src/cli/terminal/io.js';

describe('a question on the terminal', () => {
  for (const [what, keys, isConfirmed] of [
    ['y', 'y\r', true],
    ['y, if Ctrl-D arrives in the same read', 'y\r\u0004', true],
    ['an empty line', '\r', false],
    ['Ctrl-D', '\u0004', false],
    ['y and Ctrl-C', 'y\u0003', false],
  ] as const) {
    it(`is ${isConfirmed ? 'confirmed' : 'declined'} by ${what}`, async () => {
      const terminal = { input: new PassThrough(), output: Object.assign(new PassThrough(), { isTTY: true }) };
      terminal.input.write(keys);
      expect(await confirm({ openTerminal: () => terminal } as unknown as Io, 'Continue?')).to.equal(isConfirmed);
    });
  }
});
