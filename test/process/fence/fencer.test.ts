import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { Watchdog } from '../../../src/host/fence/watchdog.js';
import { WatchdogProgram } from '../../../src/host/fence/watchdog-program.js';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import type { LineCoprocess } from '../../../src/platform/processes/coprocess.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { ROOT } from '../../../tools/root.js';
import { answered, done, notDone } from '../../kit/contract/engine-contract.js';
import { listLog } from '../../kit/list-log.js';
import { stopAllRedis, limitsOf, freshRedis, type RedisProcess } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';
import { FencerBed } from './fencer-bed.js';
import { connectTo } from '../engines/redis/redis-bed.js';

/** Each step of a fence gets only a share of this: the disk a tenth. */
const TIMEOUT_MS = 20_000;
/** For a request to a stopped server, which the test has to wait out. */
const SILENT_MS = 1000;
const FENCE = { askMs: TIMEOUT_MS / 2, timeoutMs: TIMEOUT_MS, lastResort: 'kill' } as const;
const OWN_LIMITS = ['min-replicas-to-write 3', 'min-replicas-max-lag 7'];

/** A watchdog under a long lease. Its program gives this reply to every request. */
function watchdogOf({ id }: RedisProcess, reply: string, device?: string): Watchdog {
  const timers = systemTimers;
  const ask = () => Promise.resolve({ isAnswered: true, line: reply } as const);
  const program = new WatchdogProgram({ uptimeAfter, open: () => ({ ask }), timers, ...(device && { device }) });
  const watchdog = new Watchdog({ program, timers, log: listLog([]) });
  watchdog.follow({ kind: 'renew', server: id, untilMs: timers.nowMs() + 600_000 });
  return watchdog;
}

/** A packet filter that confirms every request, and adds its verb to `asked`. */
function nftablesOf(asked: string[] = []): LineCoprocess {
  const ask = async (line: string) => {
    asked.push(line.split(' ')[0] ?? '');
    return { isAnswered: true, line: 'done as asked' } as const;
  };
  return { ask, close: async () => undefined };
}

describe('the fencer', () => {
  let bed: FencerBed;

  beforeEach(async () => {
    bed = new FencerBed();
    await bed.open();
  });

  afterEach(async () => {
    await bed.close();
    await stopAllRedis();
  });

  /** A server with these lines in its redis.conf, and its monitor. */
  async function start(...lines: readonly string[]) {
    const server = await freshRedis(...lines);
    return { server, ...(await bed.start(server)) };
  }

  it("restores the operator's limits, also those that were changed later", async () => {
    const { server, fencer } = await start(...OWN_LIMITS);
    done(await fencer.fence(server.id, FENCE));
    expect(await limitsOf(server)).to.equal('1000000/7');
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('3/7');
    await server.cli('CONFIG', 'SET', 'min-replicas-to-write', '2');
    await server.cli('CONFIG', 'SET', 'min-replicas-max-lag', '0');
    done(await fencer.fence(server.id, FENCE));
    expect(await limitsOf(server)).to.equal('1000000/10');
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('2/0');
  });

  it("saves the operator's limits before it overwrites them, and never those of the fence", async () => {
    const server = await freshRedis(...OWN_LIMITS);
    const whileSaving: string[] = [];
    const rename: typeof nodeFileSystem.rename = async (from, to) => {
      if (to.endsWith('limits.json')) whileSaving.push(await limitsOf(server));
      await nodeFileSystem.rename(from, to);
    };
    const { toServer } = await bed.start(server, { ...nodeFileSystem, rename });
    for (let times = 0; times < 2; times += 1)
      done(await toServer.fence({ timeoutMs: TIMEOUT_MS, saveTimeoutMs: TIMEOUT_MS }));
    expect(whileSaving).to.deep.equal(['3/7']);
  });

  it("restores the operator's limits after a fenced promotion", async () => {
    const { server, fencer, toServer } = await start(
      'replicaof 127.0.0.1 1',
      'min-replicas-to-write 2',
      'min-replicas-max-lag 5',
    );
    done(await toServer.promote({ timeoutMs: TIMEOUT_MS }));
    expect(await limitsOf(server)).to.equal('1000000/5');
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('2/5');
  });

  it("restores the operator's limits after a crash between fence and unfence", async () => {
    const server = await freshRedis(...OWN_LIMITS);
    const before = await bed.start(server);
    done(await before.fencer.fence(server.id, FENCE));
    await before.toServer.close();
    const { fencer } = await bed.start(server);
    done(await fencer.fence(server.id, FENCE));
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('3/7');
  });

  it("does not change the operator's limits when a restarted monitor finds its master unfenced", async () => {
    const { server, fencer } = await start(...OWN_LIMITS);
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('3/7');
    done(await fencer.fence(server.id, FENCE));
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('3/7');
  });

  it("changes the number of replicas on an unfenced server, and never mistakes it for the operator's limit", async () => {
    const { server, fencer } = await start();
    const openWith = async (minReplicas: number): Promise<string> => {
      fencer.require(minReplicas);
      done(await fencer.unfence(server.id, TIMEOUT_MS));
      return await limitsOf(server);
    };
    expect([await openWith(1), await openWith(2)]).to.deep.equal(['1/13', '2/13']);
    fencer.require(1);
    done(await fencer.fence(server.id, FENCE));
    expect(await openWith(1)).to.equal('1/13');
    await server.cli('CONFIG', 'SET', 'min-replicas-to-write', '3');
    expect([await openWith(2), await openWith(4)]).to.deep.equal(['3/13', '4/13']);
    expect(await openWith(1)).to.equal('3/13');
  });

  for (const [title, limits, { reply = 'done', lines = [] }] of [
    ['waives a replica under the packet filter', '1/13', {}],
    ['waives no replica of a disarmed master whose packet filter does not work', '2/13', { reply: 'failed no nft' }],
    ['waives no replica of a server with a Unix socket', '2/13', { lines: ['unixsocket local.sock'] }],
  ] as [string, string, { reply?: string; lines?: string[] }][]) {
    it(title, async () => {
      const server = await freshRedis(...lines);
      bed.options = { watchdogs: [watchdogOf(server, reply)] };
      const { fencer } = await bed.start(server);
      const options = reply === 'done' ? {} : ({ isDisarmed: true } as const);
      fencer.require(2, 1);
      done(await fencer.unfence(server.id, TIMEOUT_MS, options));
      expect(await limitsOf(server)).to.equal(limits);
      fencer.require(2, 0);
      done(await fencer.unfence(server.id, TIMEOUT_MS, options));
      expect(await limitsOf(server)).to.equal('2/13');
    });
  }

  it('does not mistake the limits that it set before a restart for those of the operator', async () => {
    const server = await freshRedis();
    const before = await bed.start(server);
    before.fencer.require(2);
    done(await before.fencer.unfence(server.id, TIMEOUT_MS));
    await before.engine.close?.();
    const { fencer } = await bed.start(server);
    fencer.require(1);
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('1/13');
  });

  it("unfences a server that started fenced with the limits of the group's configuration", async () => {
    const { server, fencer, toServer } = await start(`include ${ROOT}/conf/redis-managed.conf`);
    expect(answered(await toServer.probe(TIMEOUT_MS)).isFenced).to.equal(true);
    expect(await server.cli('SET', 'key', 'x')).to.include('NOREPLICAS');
    done(await fencer.fence(server.id, FENCE));
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('0/13');
    await server.restart();
    expect(answered(await toServer.probe(TIMEOUT_MS)).isFenced).to.equal(true);
  });

  it('ends in the state of the latest request', async () => {
    const { server, fencer, toServer } = await start();
    const requests = [
      fencer.fence(server.id, FENCE),
      fencer.unfence(server.id, TIMEOUT_MS),
      fencer.fence(server.id, FENCE),
      fencer.unfence(server.id, TIMEOUT_MS),
    ];
    expect((await Promise.all(requests)).map(({ isDone }) => isDone)).to.deep.equal([true, false, true, true]);
    expect(answered(await toServer.probe(TIMEOUT_MS)).isFenced).to.equal(false);
    const opposite = [fencer.unfence(server.id, TIMEOUT_MS), fencer.fence(server.id, FENCE)];
    expect((await Promise.all(opposite))[1]?.isDone).to.equal(true);
    expect(answered(await toServer.probe(TIMEOUT_MS)).isFenced).to.equal(true);
  });

  it('leaves the clients connected on request', async () => {
    const { server, fencer } = await start();
    const client = await connectTo(server);
    await client.ping();
    done(await fencer.fence(server.id, { ...FENCE, keepsClients: true }));
    expect(await client.set('key', 'x').then(String, String)).to.include('NOREPLICAS');
    done(await fencer.fence(server.id, FENCE));
    await waitFor('the client is disconnected', () => client.status === 'end');
  });

  it('kills a server that hangs within the timeout, and the server does not accept writes when it is back', async () => {
    const { server, fencer, toServer } = await start();
    const client = await connectTo(server);
    await client.ping();
    await server.kill('SIGSTOP');
    const written = client.set('key', 'x').then(String, () => 'lost');
    // A method counts as done only if it ends before its share of the timeout.
    done(await fencer.fence(server.id, { ...FENCE, askMs: 100, timeoutMs: 10_000 }));
    expect(bed.methods()).to.deep.equal(['refuse failed', 'kill done']);
    await server.kill('SIGCONT');
    expect(await written).to.equal('lost');
    expect((await toServer.probe(TIMEOUT_MS)).kind).to.equal('refused');
    await server.restart();
    expect(await server.cli('EXISTS', 'key')).to.equal('0');
    const { concerns } = answered(fencer.completeProbe(server.id, await toServer.probe(TIMEOUT_MS)));
    expect(concerns?.[0]?.text).to.include(`Quorate killed ${server.id} at `);
  });

  for (const [title, lines, lastResort, method] of [
    ['only blocks a silent server, even if it may kill it', [], 'kill', 'block done'],
    [
      'also suspends a silent server that listens on a Unix socket',
      ['unixsocket local.sock'],
      'suspend',
      'suspend done',
    ],
  ] as const) {
    it(title, async () => {
      const server = await freshRedis(...lines);
      const { fencer } = await bed.start(server, nodeFileSystem, nftablesOf());
      await server.cli('SET', 'key', 'x');
      await server.kill('SIGSTOP');
      done(await fencer.fence(server.id, { askMs: 100, timeoutMs: 10_000, lastResort }));
      expect(bed.methods().at(-1)).to.equal(method);
      done(await fencer.wake(server.id, TIMEOUT_MS));
      expect(await server.cli('GET', 'key')).to.equal('x');
      await fencer.close();
    });
  }

  const [SPARED, KILLED] = [['refuse done', 'disconnect done'], ['kill done']];
  for (const [title, { isBusy = true, reply = 'done', device }, rest] of [
    ['asks a silent server again if the monitor is busy and the packet filter is armed', {}, SPARED],
    ['escalates under the packet filter if the monitor is not busy', { isBusy: false }, KILLED],
    ['escalates if the packet filter could not be armed', { reply: 'failed no nft' }, KILLED],
    ['escalates before a watchdog device resets the host', { device: '/dev/watchdog99' }, KILLED],
  ] as [string, { isBusy?: boolean; reply?: string; device?: string }, string[]][]) {
    it(title, async () => {
      const server = await freshRedis();
      bed.options = { watchdogs: [watchdogOf(server, reply, device)], isBusy: () => isBusy };
      const { fencer } = await bed.start(server);
      await server.kill('SIGSTOP');
      const fencing = fencer.fence(server.id, { ...FENCE, askMs: SILENT_MS });
      await waitFor('the first attempt to fail', () => bed.methods().length > 0);
      await server.kill('SIGCONT');
      done(await fencing);
      expect(bed.methods()).to.deep.equal(['refuse failed', ...rest]);
    });
  }

  for (const [title, isQueued, rest] of [
    ['asks a silent server again if it has confirmed another fence since the request', true, SPARED],
    ['escalates if the server confirmed a fence only before the request', false, KILLED],
  ] as const) {
    it(title, async () => {
      const { server, fencer } = await start();
      const fence = (keepsClients: boolean) =>
        fencer.fence(server.id, { ...FENCE, askMs: keepsClients ? FENCE.askMs : SILENT_MS, keepsClients });
      const [first, queued] = [fence(true), isQueued ? fence(false) : null];
      done(await first);
      process.kill(server.pid, 'SIGSTOP');
      const second = queued ?? fence(false);
      await waitFor('the second fence to fail', () => bed.methods().length > 2);
      await server.kill('SIGCONT');
      done(await second);
      expect(bed.methods().slice(2)).to.deep.equal(['refuse failed', ...rest]);
    });
  }

  for (const [what, words] of [
    ['script', ['EVAL', 'while true do end', '0']],
    ['function', ['FCALL', 'spin', '0']],
  ] as const) {
    it(`kills a long ${what} that has not written, and needs no escalation`, async () => {
      const server = await freshRedis('lua-time-limit 20');
      await server.cli(
        'FUNCTION',
        'LOAD',
        '#!lua name=a\nredis.register_function("spin", function() while true do end end)',
      );
      const { fencer } = await bed.start(server);
      const script = server.cli(...words).catch(String);
      await waitFor('the server says BUSY', async () => (await server.cli('GET', 'key')).includes('BUSY'));
      done(await fencer.fence(server.id, { askMs: TIMEOUT_MS, timeoutMs: TIMEOUT_MS }));
      expect(bed.methods()).to.deep.equal(['refuse failed', 'refuse done', 'disconnect done']);
      expect(await server.cli('SET', 'key', 'x')).to.include('NOREPLICAS');
      await script;
    });
  }

  it('reports and renews the block of a server without CONFIG, and lifts it when the server may be unfenced', async () => {
    const asked: string[] = [];
    const server = await freshRedis('rename-command CONFIG ""');
    const { fencer, toServer } = await bed.start(server, nodeFileSystem, nftablesOf(asked));
    const look = async () => answered(fencer.completeProbe(server.id, await toServer.probe(TIMEOUT_MS)));
    done(await fencer.fence(server.id, { askMs: TIMEOUT_MS, timeoutMs: TIMEOUT_MS }));
    expect((await look()).concerns?.[0]?.text).to.include(`Quorate has blocked ${server.id}`);
    await waitFor('the block is set again', async () => (await look()).isFenced === true && asked.length > 1);
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect([...new Set(asked)]).to.deep.equal(['block', 'unblock']);
    expect((await look()).concerns).to.equal(undefined);
  });

  it('kills a server that runs a long script which has written', async () => {
    const { server, fencer, toServer } = await start('lua-time-limit 20');
    const script = server.cli('EVAL', 'redis.call("set", "other", "x") while true do end', '0').catch(String);
    await waitFor('the server says BUSY', async () => (await server.cli('GET', 'key')).includes('BUSY'));
    done(await fencer.fence(server.id, FENCE));
    expect(bed.methods()).to.deep.equal(['refuse failed', 'disconnect failed', 'block skipped', 'kill done']);
    expect((await toServer.probe(TIMEOUT_MS)).kind).to.equal('refused');
    await script;
  });

  it('gives the reason for each fencing method that failed', async () => {
    const { server, fencer } = await start();
    await server.cli('ACL', 'SETUSER', 'default', '-config');
    await server.cli('SET', 'key', 'x');
    const busy = bed.reports.length;
    done(await fencer.fence(server.id, FENCE));
    const details = bed.reports.slice(busy).map(({ method, detail }) => `${method}: ${detail}`);
    expect(details[0]).to.match(/^refuse: \S+ answered CONFIG GET with "NOPERM/);
    expect(details[2]).to.equal('block: nftables (the program nft) is not installed');
    expect(details[3]).to.equal(`kill: process ${server.pid} was killed`);
  });

  for (const [what, command] of [
    ['can be asked to refuse writes', ['ACL', 'SETUSER', 'default', '+config']],
    ['is a replica', ['REPLICAOF', '127.0.0.1', '1']],
  ] as const) {
    it(`blocks a server that it cannot configure, and unblocks it when it ${what}`, async () => {
      const asked: string[] = [];
      const server = await freshRedis(...OWN_LIMITS);
      const { fencer, toServer } = await bed.start(server, nodeFileSystem, nftablesOf(asked));
      const look = async () => answered(fencer.completeProbe(server.id, await toServer.probe(TIMEOUT_MS)));
      await server.cli('ACL', 'SETUSER', 'default', '-config');
      done(await fencer.fence(server.id, FENCE));
      expect(await look()).to.include({ role: 'master', isFenced: true });
      expect([...new Set(asked)]).to.deep.equal(['block']);
      await server.cli(...command);
      await waitFor('the block is removed', async () => {
        await look();
        return !fencer.isBlocked(server.id);
      });
      expect([...new Set(asked)]).to.deep.equal(['block', 'unblock']);
      expect(await server.cli('SET', 'key', 'x')).to.match(/^(NOREPLICAS|READONLY)/);
      await server.cli('REPLICAOF', 'NO', 'ONE');
      await server.cli('ACL', 'SETUSER', 'default', '+config');
      done(await fencer.unfence(server.id, TIMEOUT_MS));
      expect(await limitsOf(server)).to.equal('3/7');
    });
  }

  it('reports and lifts the block of a master, also if the request for it got no reply', async () => {
    const server = await freshRedis();
    let isInForce = false;
    const nftables = {
      ask: async (line: string) => {
        const wasInForce = isInForce;
        if (line !== 'list') isInForce = line.startsWith('block');
        if (isInForce && !wasInForce) return { isAnswered: false, reason: 'does not answer' } as const;
        return { isAnswered: true, line: `done ${isInForce ? server.id : ''}` } as const;
      },
      close: async () => undefined,
    };
    const { fencer, toServer } = await bed.start(server, nodeFileSystem, nftables);
    const look = async () => JSON.stringify(fencer.completeProbe(server.id, await toServer.probe(TIMEOUT_MS)));
    await server.cli('ACL', 'SETUSER', 'default', '-config');
    await fencer.fence(server.id, FENCE);
    expect(bed.methods()).to.include('block failed');
    await server.restart();
    await waitFor('the note', async () => (await look()).includes('Quorate has blocked'));
    await waitFor('the block is removed', () => !isInForce);
    expect(await server.cli('SET', 'key', 'x')).to.match(/^NOREPLICAS/);
  });

  it('does nothing if no process listens', async () => {
    const { server, fencer } = await start();
    await server.kill('SIGKILL');
    done(await fencer.fence(server.id, FENCE));
    expect(bed.methods()).to.deep.equal(['refuse done']);
    expect(notDone(await fencer.unfence(server.id, TIMEOUT_MS))).to.include('is not listening');
  });

  it('does not wait for a disk that hangs', async () => {
    const server = await freshRedis(...OWN_LIMITS);
    const hanging = { ...nodeFileSystem, writeDurably: () => new Promise<void>(() => undefined) };
    const { fencer } = await bed.start(server, hanging);
    // The disk gets a tenth of the timeout. A refusal that waited for a quarter would be reported as failed.
    done(await fencer.fence(server.id, { askMs: 5000, timeoutMs: 20_000 }));
    expect(bed.methods()).to.deep.equal(['refuse done', 'disconnect done']);
    done(await fencer.unfence(server.id, TIMEOUT_MS));
    expect(await limitsOf(server)).to.equal('3/7');
  });

  it('reports that it could not save the limits, and still fences', async () => {
    const server = await freshRedis();
    const full = { ...nodeFileSystem, writeDurably: () => Promise.reject(new Error('full')) };
    const { fencer } = await bed.start(server, full);
    done(await fencer.fence(server.id, FENCE));
    expect(bed.lines).to.include('warn: cannot save the original write limits');
  });

  it('does nothing for a server that was not attached', async () => {
    const { fencer } = await start();
    const stranger = serverId('127.0.0.1:1');
    expect(notDone(await fencer.fence(stranger, FENCE))).to.include('unknown to the fencer');
    expect(notDone(await fencer.unfence(stranger, TIMEOUT_MS))).to.include('unknown to the fencer');
  });
});
