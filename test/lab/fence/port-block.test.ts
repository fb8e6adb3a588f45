import { writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { serverId, type ServerId, type WatchdogCommand } from '../../../sentinel/index.js';
import { createPortBlock, type PortBlock } from '../../../src/host/fence/port-block.js';
import { Watchdog } from '../../../src/host/fence/watchdog.js';
import { WatchdogProgram } from '../../../src/host/fence/watchdog-program.js';
import { openLineCoprocess, type LineCoprocess } from '../../../src/platform/processes/coprocess.js';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { describePacketFilter } from '../../kit/contract/packet-filter-contract.js';
import { listLog } from '../../kit/list-log.js';
import { SOON_MS } from '../../kit/soon.js';
import { waitFor } from '../../kit/wait-for.js';
import { Wire } from '../../kit/lab/namespace.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const TIMEOUT_MS = 5000;
/** For a client that must not get through. */
const GIVE_UP_MS = 500;
const SERVERS = [serverId('10.99.0.1:6379'), serverId('[fd99::1]:6379')] as const;
const [SERVER4, SERVER6] = SERVERS;
const MANY = Array.from({ length: 1500 }, (_, index) => serverId(`10.99.0.1:${10_000 + index}`));
/** Not the user of the monitor. */
const NOBODY = 65_534;
const CONNECT = 'exec 3<>/dev/tcp/10.99.0.1/6379';
const BLOCKED = { result: 'done', detail: 'is blocked for all clients except this monitor' };

describe('a port block', function () {
  let wire: Wire;
  const at = useTempDirectory();
  let portBlock: PortBlock;
  const opened: LineCoprocess[] = [];

  beforeEach(async () => {
    wire = new Wire();
    await wire.open();
    const listen = ['--bind', '10.99.0.1', 'fd99::1', '--port', '6379', '--protected-mode', 'no'];
    wire.start(wire.near, ['redis-server', ...listen, '--save', '', '--dir', at(), '--lua-time-limit', '20']);
    await waitFor('the server answers', () => reaches(wire.near, '10.99.0.1'));
    portBlock = createPortBlockOn(wire.near);
  });

  afterEach(async () => {
    await Promise.all(opened.splice(0).map((program) => program.close()));
    await wire.close();
  });

  const openOn = (host: string, ...args: string[]): LineCoprocess => {
    const launcher = launcherFor('quorate-block');
    const program = openLineCoprocess({
      launcher: { ...launcher, command: ['ip', 'netns', 'exec', host, ...launcher.command, ...args] },
      timers,
    });
    opened.push(program);
    return program;
  };
  const createPortBlockOn = (host: string): PortBlock => {
    const program = openOn(host);
    return createPortBlock(() => program);
  };
  const cli = (address: string, ...words: string[]): string[] => {
    return ['redis-cli', '-h', address, '-p', '6379', ...words];
  };
  const ask = async (...words: string[]) => (await wire.start(wire.near, cli('10.99.0.1', ...words)).ended).output;
  const ruleset = () => wire.run(wire.near, ['nft', 'list', 'ruleset']);
  const reaches = async (host: string, address: string, withinMs = GIVE_UP_MS, userId = 0): Promise<boolean> => {
    const ping = ['timeout', String(withinMs / 1000), ...cli(address, 'PING')];
    const { output } = await wire.start(host, ping, userId).ended;
    return output.trim() === 'PONG';
  };
  const whoReaches = async (address: string, expected: readonly string[]): Promise<string[]> => {
    const limitOf = (who: string) => (expected.includes(who) ? SOON_MS : GIVE_UP_MS);
    const does = await Promise.all([
      reaches(wire.near, address, limitOf('monitor')),
      reaches(wire.near, address, limitOf('other user'), NOBODY),
      reaches(wire.far, address, limitOf('other host')),
    ]);
    return EVERYBODY.filter((_, index) => does[index]);
  };
  const expectReachedBy = async (address: string, expected: readonly string[]): Promise<void> => {
    expect(await whoReaches(address, expected), address).to.deep.equal(expected);
  };
  const EVERYBODY = ['monitor', 'other user', 'other host'];

  describePacketFilter(() => {
    const program = openOn(wire.near);
    return {
      server: SERVER4,
      uptimeAfter,
      ask: async (request) => {
        const answer = await program.ask(request, 20_000);
        return answer.isAnswered ? answer.line : 'no answer';
      },
      whoReaches: async (expected) => (await whoReaches('10.99.0.1', expected)).filter((who) => who !== 'other user'),
    };
  });

  for (const [server, address, other] of [
    [SERVER4, '10.99.0.1', 'fd99::1'],
    [SERVER6, 'fd99::1', '10.99.0.1'],
  ] as const) {
    it(`lets only the monitor connect to ${server}, until it is removed`, async () => {
      await expectReachedBy(address, EVERYBODY);
      expect(await portBlock.block(server, TIMEOUT_MS)).to.deep.equal(BLOCKED);
      expect(portBlock.isBlocked(server)).to.equal(true);
      await expectReachedBy(address, ['monitor']);
      await expectReachedBy(other, EVERYBODY);
      expect((await portBlock.unblock(server, TIMEOUT_MS)).result).to.equal('done');
      await expectReachedBy(address, EVERYBODY);
      expect(await ruleset()).to.equal('');
    });
  }

  for (const [who, isFar, userId] of [
    ['another host', true, 0],
    ['another user', false, NOBODY],
  ] as const) {
    it(`disconnects ${who} immediately: a pending write gets no reply, even after the block is removed`, async () => {
      const monitor = wire.start(wire.near, ['bash', '-c', `${CONNECT}; echo SUBSCRIBE news >&3; cat <&3`]);
      await ask('CLIENT', 'PAUSE', '60000', 'WRITE');
      // Unlike redis-cli, this client does not retry.
      const write = ['bash', '-c', `${CONNECT}; echo SET key x >&3; timeout 20 head -n 1 <&3`];
      const writer = wire.start(isFar ? wire.far : wire.near, write, userId);
      await waitFor('the write waits', async () => / flags=b .* cmd=set /.test(await ask('CLIENT', 'LIST')));
      await waitFor('the subscription', async () => (await ask('CLIENT', 'LIST')).includes('cmd=subscribe'));
      await portBlock.block(SERVER4, TIMEOUT_MS);
      expect((await writer.ended).output).to.include('Connection reset by peer');
      await ask('CLIENT', 'UNPAUSE');
      expect(await ask('PUBLISH', 'news', 'of today')).to.equal('1\n');
      process.kill(monitor.pid, 'SIGKILL');
    });
  }

  it('covers every address of a host that is known by name, and is found by the next monitor', async () => {
    const listener = serverId('*:6379');
    expect(await portBlock.block(listener, TIMEOUT_MS)).to.deep.equal(BLOCKED);
    for (const address of ['10.99.0.1', 'fd99::1']) await expectReachedBy(address, ['monitor']);
    const next = createPortBlockOn(wire.near);
    expect((await next.retain([listener], TIMEOUT_MS)).detail).to.equal('still blocked: *:6379');
    await next.unblock(listener, TIMEOUT_MS);
    expect(await ruleset()).to.equal('');
  });

  it('works for several servers, and can be requested twice', async () => {
    for (const server of [...SERVERS, ...SERVERS]) await portBlock.block(server, TIMEOUT_MS);
    await portBlock.unblock(SERVER4, TIMEOUT_MS);
    await expectReachedBy('10.99.0.1', EVERYBODY);
    await expectReachedBy('fd99::1', ['monitor']);
    expect(await portBlock.unblock(SERVER4, TIMEOUT_MS)).to.deep.equal({ result: 'done', detail: 'was not blocked' });
  });

  it('stays when its monitor exits; the next monitor keeps it for its own servers and removes it from others', async () => {
    for (const server of SERVERS) await portBlock.block(server, TIMEOUT_MS);
    const next = createPortBlockOn(wire.near);
    expect((await next.retain([SERVER6], TIMEOUT_MS)).detail).to.equal(`still blocked: ${SERVER6}`);
    expect([next.isBlocked(SERVER4), next.isBlocked(SERVER6)]).to.deep.equal([false, true]);
    await expectReachedBy('10.99.0.1', EVERYBODY);
    await expectReachedBy('fd99::1', ['monitor']);
    await next.retain([], TIMEOUT_MS);
    expect(await ruleset()).to.equal('');
  });

  it('works for 1,500 servers at once, and the next monitor finds them all', async () => {
    const outcomes = await Promise.all([...MANY, SERVER4].map((server) => portBlock.block(server, TIMEOUT_MS)));
    expect(outcomes.filter(({ result }) => result !== 'done')).to.deep.equal([]);
    const next = createPortBlockOn(wire.near);
    expect((await next.retain([SERVER4], TIMEOUT_MS)).detail).to.equal(`still blocked: ${SERVER4}`);
    expect(await reaches(wire.far, '10.99.0.1')).to.equal(false);
    await next.unblock(SERVER4, TIMEOUT_MS);
    expect(await ruleset()).to.equal('');
  });

  it('does not change other tables', async () => {
    await wire.run(wire.near, ['nft', 'add', 'table', 'inet', 'of-the-operator']);
    await portBlock.block(SERVER4, TIMEOUT_MS);
    await portBlock.unblock(SERVER4, TIMEOUT_MS);
    expect(await ruleset())
      .to.include('of-the-operator')
      .and.not.include('quorate');
  });

  describe('by the watchdog', () => {
    const server = SERVER4;
    const forMs = (ms: number): WatchdogCommand => ({ kind: 'renew', server, untilMs: timers.nowMs() + ms });
    const programOn = (...args: string[]): WatchdogProgram => {
      const instance = () => {
        const program = openOn(wire.near, ...args);
        // A loaded machine may need longer than a monitor would wait.
        return () => ({ ask: (line: string) => program.ask(line, 20_000) });
      };
      return new WatchdogProgram({ uptimeAfter, open: instance(), openForRenewals: instance(), timers });
    };
    const start = async (servers = [server]) => {
      const options = { program: programOn(), timers, log: listLog([]) };
      expect(await options.program.prepare(servers, options.log)).to.equal(true);
      const watchdog = new Watchdog(options);
      return async (order: WatchdogCommand): Promise<Watchdog> => {
        watchdog.follow(order);
        await watchdog.settled();
        expect(watchdog.concerns(server)).to.deep.equal([]);
        return watchdog;
      };
    };
    const expiry = () => waitFor('the lease to end', async () => !(await reaches(wire.far, '10.99.0.1')));

    it('takes effect automatically at every address, admits a live monitor, and ends when it is disarmed', async () => {
      const follow = await start();
      await follow(forMs(60_000));
      await expectReachedBy('10.99.0.1', EVERYBODY);
      await follow(forMs(100));
      await expiry();
      await expectReachedBy('fd99::1', []);
      await follow({ kind: 'expire', server });
      await expectReachedBy('10.99.0.1', ['monitor']);
      await follow({ kind: 'disarm', server });
      await expectReachedBy('10.99.0.1', EVERYBODY);
    });

    it('takes effect immediately for a lease that is too short for the kernel clock, even after a firewall reload', async () => {
      const follow = await start();
      await wire.run(wire.near, ['nft', 'flush', 'ruleset']);
      await follow(forMs(3));
      expect(await reaches(wire.far, '10.99.0.1')).to.equal(false);
      await follow(forMs(60_000));
      expect(await reaches(wire.far, '10.99.0.1', SOON_MS)).to.equal(true);
    });

    it('is restored from its record, even while a request hangs, and is left alone if that is incomplete', async () => {
      await writeFile(at('allowed'), `server ${server}\n`);
      const program = openOn(wire.near, at('allowed'), at('leases'));
      const restore = [...launcherFor('quorate-block').command, '--restore', at('leases')];
      for (const [leaseMs, expected] of [[60_000, EVERYBODY] as const, [0, []] as const]) {
        await program.ask(`renew ${server} ${uptimeAfter(leaseMs)}`, 20_000);
        await wire.run(wire.near, ['nft', 'flush', 'ruleset']);
        await wire.run(wire.near, ['flock', '--shared', at('leases'), ...restore]);
        await expectReachedBy('10.99.0.1', expected);
      }
      await writeFile(at('leases'), '');
      await wire.run(wire.near, ['sh', '-c', '! "$@"', 'sh', ...restore]);
      await expectReachedBy('10.99.0.1', []);
    });

    it('never lets a client get the reply that it has held back', async () => {
      const follow = await start();
      const write = ['bash', '-c', `${CONNECT}; echo BLPOP list 0 >&3; timeout 20 head -n 1 <&3`];
      const client = wire.start(wire.far, write);
      await waitFor('the client waits', async () => (await ask('CLIENT', 'LIST')).includes('cmd=blpop'));
      await follow(forMs(0));
      await follow({ kind: 'disarm', server });
      await ask('LPUSH', 'list', 'late');
      expect((await client.ended).output).to.include('Connection reset by peer');
    });

    it('treats each of 1,500 servers by its own lease, and only those that root allows', async () => {
      const allowlist = at('allowed');
      await writeFile(allowlist, [server, ...MANY].map((each) => `server ${each}\n`).join(''));
      const program = programOn(allowlist);
      const all = [server, serverId('10.99.0.1:22'), ...MANY];
      const sendAll = (commandOf: (each: ServerId) => WatchdogCommand) =>
        Promise.all(all.map((each) => program.send(commandOf(each))));
      const portsIn = async (set: string) =>
        (await wire.run(wire.near, ['nft', 'list', 'set', 'inet', 'quorate_watchdog', set])).match(
          /\b(?:1\d{4}|6379|22)\b/g,
        ) ?? [];
      await program.prepare([server, ...MANY], listLog([]));
      const untilMs = timers.nowMs() + 60_000;
      const renewed = await sendAll((each) => ({
        kind: 'renew',
        server: each,
        untilMs: each === server ? 0 : untilMs,
      }));
      expect(all.filter((_, index) => renewed[index]?.result !== 'done')).to.deep.equal(['10.99.0.1:22']);
      expect(await portsIn('armed'))
        .to.have.length(1501)
        .and.not.include('22');
      expect(await portsIn('leased'))
        .to.have.length(1500)
        .and.not.include('6379');
      expect(await reaches(wire.far, '10.99.0.1')).to.equal(false);
      const admitted = await sendAll((each) => ({ kind: 'expire', server: each }));
      expect(all.filter((_, index) => admitted[index]?.detail === 'expired')).to.deep.equal([server]);
      await sendAll((each) => ({ kind: 'disarm', server: each }));
      expect(await portsIn('armed')).to.deep.equal([]);
      expect(await reaches(wire.far, '10.99.0.1', SOON_MS)).to.equal(true);
    });

    it('outlives its monitor; the next one lifts it only if the server no longer has a watchdog', async () => {
      await (await start())(forMs(0));
      const next = await (await start())({ kind: 'expire', server });
      expect(next.hasExpired()).to.equal(true);
      await expectReachedBy('10.99.0.1', ['monitor']);
      await start([]);
      await expectReachedBy('10.99.0.1', EVERYBODY);
    });
  });

  it('fences a server that responds but refuses the fence, as part of the whole escalation', async () => {
    const script = 'redis.call("set", "other", "x") while true do end';
    const busy = wire.start(wire.far, ['redis-cli', '-h', '10.99.0.1', 'EVAL', script, '0']);
    await waitFor('the script runs', async () => (await ask('GET', 'key')).includes('BUSY'));
    const program = fileURLToPath(new URL('fence-once.ts', import.meta.url));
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
