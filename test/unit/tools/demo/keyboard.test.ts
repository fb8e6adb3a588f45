import { expect } from 'chai';
import { PassThrough } from 'node:stream';
import { listenForCommands, type KeyCommand } from '../../../../tools/demo/keyboard.js';

/** Lets all pending promises finish. */
const settled = () => new Promise((resolve) => setImmediate(resolve));

describe('keyboard', () => {
  it('reads one command per line, and reports a line that it does not know as unknown', async () => {
    const input = new PassThrough();
    const heard: KeyCommand[] = [];
    const close = listenForCommands({ input, fulfil: async (command) => void heard.push(command) });
    for (const line of ['k\n', ' R \n', '\n', 't\n', 'what\n', 'q\n']) {
      input.write(line);
      await settled();
    }
    close();
    expect(heard).to.deep.equal(['kill', 'restart', 'table', 'unknown', 'quit']);
  });

  it('ignores input while a command runs', async () => {
    const input = new PassThrough();
    const heard: KeyCommand[] = [];
    let finish = () => {};
    const fulfil = (command: KeyCommand) => {
      heard.push(command);
      return new Promise<void>((resolve) => {
        finish = resolve;
      });
    };
    const close = listenForCommands({ input, fulfil });
    input.write('k\nk\n');
    await settled();
    finish();
    await settled();
    input.write('t\n');
    await settled();
    close();
    expect(heard).to.deep.equal(['kill', 'table']);
  });
});
