import { PassThrough } from 'node:stream';
import { expect } from 'chai';
import { COMMANDS } from '../../../../src/cli/sections.js';
import { suggestions, listenForCommands, type KeyCommand } from '../../../../tools/demo/interactive.js';
import type { Host } from '../../../../tools/local-hosts/cluster.js';
import { DEMO_ENGINES } from '../../../../tools/demo/engines.js';

describe('what the demo suggests', () => {
  const hosts = [5, 6, 7].map((n) => ({ address: `127.0.0.${n}`, server: { pid: () => n } }) as unknown as Host);
  const text = suggestions({ engine: DEMO_ENGINES.redis, hosts, master: hosts[0] as Host, group: 'demo' });

  it('names the live page, and the commands that explain a failover', () => {
    expect(text).to.match(/^Live page: http:\/\/127\.0\.0\.5:\d+\/\n/);
    for (const command of ['watch', 'why', 'history'])
      expect(text).to.include(`  bin/ts ${command} --monitor 127.0.0.5\n`);
  });

  it('has only commands that exist', () => {
    const commands = [...text.matchAll(/bin\/ts ([a-z ]+?) (?=--|\d)/g)].map(([, name]) => name);
    expect(commands).to.have.length(4);
    expect(COMMANDS.map(({ name }) => name)).to.include.members(commands);
  });
});

/** Lets all pending promises finish. */
const settled = () => new Promise((resolve) => setImmediate(resolve));

describe('keyboard', () => {
  it('reads one command per line, and reports any other line as unknown', async () => {
    const input = new PassThrough();
    const heard: KeyCommand[] = [];
    const close = listenForCommands({ input, execute: async (command) => void heard.push(command) });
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
    const execute = (command: KeyCommand) => {
      heard.push(command);
      return new Promise<void>((resolve) => {
        finish = resolve;
      });
    };
    const close = listenForCommands({ input, execute });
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
