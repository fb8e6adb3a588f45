import { expect } from 'chai';
import { COMMANDS } from '../../../../src/cli/sections.js';
import { invitation } from '../../../../tools/demo/console-text.js';
import type { Host } from '../../../../tools/local-hosts/cluster.js';
import { DEMO_ENGINES } from '../../../../tools/demo/engines.js';

describe('what the demo suggests', () => {
  const hosts = [5, 6, 7].map((n) => ({ address: `127.0.0.${n}`, server: { pid: () => n } }) as unknown as Host);
  const text = invitation({ engine: DEMO_ENGINES.redis, hosts, master: hosts[0] as Host, group: 'demo' });

  it('names the live page, and the commands that explain a failover', () => {
    expect(text).to.match(/^The live page: http:\/\/127\.0\.0\.5:\d+\/\n/);
    for (const command of ['watch', 'why', 'history'])
      expect(text).to.include(`  bin/ts ${command} --monitor 127.0.0.5\n`);
  });

  it('has only commands that exist', () => {
    const commands = [...text.matchAll(/bin\/ts ([a-z ]+?) (?=--|\d)/g)].map(([, name]) => name);
    expect(commands).to.have.length(4);
    expect(COMMANDS.map(({ name }) => name)).to.include.members(commands);
  });
});
