import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { createPortBlock } from '../../../src/fence/port-block.js';
import type { PortBlock } from '../../../src/fence/port-block.js';
import { openAskedProgram } from '../../../src/platform/processes/asked-program.js';
import type { AskedProgram } from '../../../src/platform/processes/asked-program.js';
import { wayTo } from '../../../src/platform/processes/program-way.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { Wire } from '../namespace.js';

const LIMIT_MS = 5000;
const SERVERS = [serverId('10.99.0.1:6379'), serverId('[fd99::1]:6379')] as const;
const [SERVER4, SERVER6] = SERVERS;
/** Not the user of the monitor. */
const NOBODY = 65_534;
const CONNECT = 'exec 3<>/dev/tcp/10.99.0.1/6379';
const BLOCKED = { result: 'done', detail: 'is cut off from everybody but this monitor' };

describe('the block of a port', function () {
  let wire: Wire;
  let directory: string;
  let portBlock: PortBlock;
  const opened: AskedProgram[] = [];

  before(async function () {
    if (!(await Wire.isPossible())) this.skip();
  });

  beforeEach(async () => {
    wire = new Wire();
    await wire.open();
    directory = await mkdtemp(join(tmpdir(), 'quorate-block-'));
    const listen = ['--bind', '10.99.0.1', 'fd99::1', '--port', '6379', '--protected-mode', 'no'];
    wire.start(wire.near, ['redis-server', ...listen, '--save', '', '--dir', directory, '--lua-time-limit', '20']);
    await waitFor('the server answers', () => reaches(wire.near, '10.99.0.1'));
    portBlock = createPortBlockOn(wire.near);
  });

  afterEach(async () => {
    await Promise.all(opened.splice(0).map((program) => program.close()));
    await wire.close();
    await rm(directory, { recursive: true });
  });

  const createPortBlockOn = (host: string): PortBlock => {
    const way = wayTo('quorate-block');
    const program = openAskedProgram({
      way: { ...way, command: ['ip', 'netns', 'exec', host, ...way.command] },
      timers,
    });
    opened.push(program);
    return createPortBlock(() => program);
  };
  const cli = (address: string, ...words: string[]): string[] => {
    return ['timeout', '0.5', 'redis-cli', '-h', address, '-p', '6379', ...words];
  };
  const reaches = async (host: string, address: string, userId = 0): Promise<boolean> => {
    const { output } = await wire.start(host, cli(address, 'PING'), userId).ended;
    return output.trim() === 'PONG';
  };
  const whoReaches = async (address: string): Promise<string[]> => {
    const all = [
      ['monitor', await reaches(wire.near, address)],
      ['other user', await reaches(wire.near, address, NOBODY)],
      ['other host', await reaches(wire.far, address)],
    ] as const;
    return all.filter(([, does]) => does).map(([who]) => who);
  };
  const EVERYBODY = ['monitor', 'other user', 'other host'];

  for (const [server, address, other] of [
    [SERVER4, '10.99.0.1', 'fd99::1'],
    [SERVER6, 'fd99::1', '10.99.0.1'],
  ] as const) {
    it(`lets only the monitor connect to ${server}, until it is removed`, async () => {
      expect(await whoReaches(address)).to.deep.equal(EVERYBODY);
      expect(await portBlock.block(server, LIMIT_MS)).to.deep.equal(BLOCKED);
      expect(portBlock.isBlocked(server)).to.equal(true);
      expect(await whoReaches(address)).to.deep.equal(['monitor']);
      expect(await whoReaches(other)).to.deep.equal(EVERYBODY);
      expect((await portBlock.unblock(server, LIMIT_MS)).result).to.equal('done');
      expect(await whoReaches(address)).to.deep.equal(EVERYBODY);
      expect(await wire.run(wire.near, ['nft', 'list', 'ruleset'])).to.equal('');
    });
  }

  for (const [who, isFar, userId] of [
    ['another host', true, 0],
    ['another user', false, NOBODY],
  ] as const) {
    it(`disconnects ${who} at once: a pending write gets no answer, even after the block is removed`, async () => {
      const ask = async (...words: string[]) => (await wire.start(wire.near, cli('10.99.0.1', ...words)).ended).output;
      const monitor = wire.start(wire.near, ['bash', '-c', `${CONNECT}; echo SUBSCRIBE news >&3; cat <&3`]);
      await ask('CLIENT', 'PAUSE', '60000', 'WRITE');
      // Unlike redis-cli, this client does not retry.
      const write = ['bash', '-c', `${CONNECT}; echo SET key x >&3; timeout 20 head -n 1 <&3`];
      const writer = wire.start(isFar ? wire.far : wire.near, write, userId);
      await waitFor('the write waits', async () => / flags=b .* cmd=set /.test(await ask('CLIENT', 'LIST')));
      await portBlock.block(SERVER4, LIMIT_MS);
      expect((await writer.ended).output).to.include('Connection reset by peer');
      await ask('CLIENT', 'UNPAUSE');
      expect(await ask('PUBLISH', 'news', 'of today')).to.equal('1\n');
      process.kill(monitor.pid, 'SIGKILL');
    });
  }

  it('works for several servers, and can be requested twice', async () => {
    for (const server of [...SERVERS, ...SERVERS]) await portBlock.block(server, LIMIT_MS);
    await portBlock.unblock(SERVER4, LIMIT_MS);
    expect(await whoReaches('10.99.0.1')).to.deep.equal(EVERYBODY);
    expect(await whoReaches('fd99::1')).to.deep.equal(['monitor']);
    expect(await portBlock.unblock(SERVER4, LIMIT_MS)).to.deep.equal({ result: 'done', detail: 'was not cut off' });
  });

  it('stays when its monitor ends; the next monitor keeps it for its own servers and removes it from others', async () => {
    for (const server of SERVERS) await portBlock.block(server, LIMIT_MS);
    const next = createPortBlockOn(wire.near);
    expect((await next.retain([SERVER6], LIMIT_MS)).detail).to.equal(`still cut off: ${SERVER6}`);
    expect([next.isBlocked(SERVER4), next.isBlocked(SERVER6)]).to.deep.equal([false, true]);
    expect(await whoReaches('10.99.0.1')).to.deep.equal(EVERYBODY);
    expect(await whoReaches('fd99::1')).to.deep.equal(['monitor']);
    await next.retain([], LIMIT_MS);
    expect(await wire.run(wire.near, ['nft', 'list', 'ruleset'])).to.equal('');
  });

  it('does not change other tables', async () => {
    await wire.run(wire.near, ['nft', 'add', 'table', 'inet', 'of-the-operator']);
    await portBlock.block(SERVER4, LIMIT_MS);
    await portBlock.unblock(SERVER4, LIMIT_MS);
    expect(await wire.run(wire.near, ['nft', 'list', 'ruleset']))
      .to.include('of-the-operator')
      .and.not.include('quorate');
  });

  it('fences a server that answers but refuses the fence, as part of the whole ladder', async () => {
    const script = 'redis.call("set", "other", "x") while true do end';
    const busy = wire.start(wire.far, ['redis-cli', '-h', '10.99.0.1', 'EVAL', script, '0']);
    await waitFor('the script runs', async () => {
      return (await wire.start(wire.near, cli('10.99.0.1', 'GET', 'key')).ended).output.includes('BUSY');
    });
    const program = new URL('fence-once.ts', import.meta.url).pathname;
    const output = await wire.run(wire.near, [process.execPath, '--import', 'tsx', program, SERVER4]);
    expect(output.trim().split('\n')).to.deep.equal([
      'refuse failed',
      'disconnect failed',
      'block done',
      '{"isDone":true,"position":null}',
    ]);
    expect(await reaches(wire.far, '10.99.0.1')).to.equal(false);
    // The block has reset its connection.
    await busy.ended;
  });
});
