import { expect } from 'chai';
import { answered, done, notDone } from '../../../../kit/contract/engine-contract.js';
import { freshRedis, freshReplica } from '../../../../kit/servers/redis-server.js';
import { bulk, masterReplies } from '../../../../kit/servers/redis-stub.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { attach, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { closeAll, attachStub } from '../redis-bed.js';

const LIMITS = { timeoutMs: TIMEOUT_MS };

describe('the fence of Redis', () => {
  afterEach(closeAll);

  it('refuses every kind of write, serves every kind of read, and can be removed', async () => {
    const server = await freshRedis();
    await server.cli('SET', 'key', 'before');
    const quorate = attach(server.id);
    expect(await quorate.fence(LIMITS)).to.deep.include({ isDone: true, warning: null });
    for (const command of ['SET key x', 'DEL key', 'INCR n', 'LPUSH l x', 'EXPIRE key 9', 'FLUSHALL', 'XADD s * a b']) {
      expect(await server.cli(...command.split(' ')), command).to.include('NOREPLICAS');
    }
    expect(await server.cli('EVAL', 'return redis.call("set", KEYS[1], "x")', '1', 'key')).to.include('NOREPLICAS');
    expect(await server.cli('GET', 'key')).to.equal('before');
    expect(await server.cli('EVAL', 'return redis.call("get", KEYS[1])', '1', 'key')).to.equal('before');
    done(await quorate.unfence(LIMITS));
    expect(await server.cli('SET', 'key', 'after')).to.equal('OK');
  });

  it('does not report a server as silent because this process was paused', async () => {
    const quorate = attach((await freshRedis()).id);
    await quorate.probe(TIMEOUT_MS);
    const fenced = quorate.fence({ timeoutMs: 3000 });
    await new Promise(setImmediate);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 7000);
    expect(await fenced).to.deep.include({ isDone: true });
  });

  it('is in the next report of a master, and never in that of a replica', async () => {
    const server = await freshRedis();
    const quorate = attach(server.id);
    const isFenced = async (): Promise<boolean | null> => answered(await quorate.probe(TIMEOUT_MS)).isFenced;
    expect(await isFenced()).to.equal(false);
    done(await quorate.fence(LIMITS));
    expect(await isFenced()).to.equal(true);
    await server.cli('CONFIG', 'SET', 'min-replicas-max-lag', '0');
    expect(await isFenced()).to.equal(false);
    await server.cli('REPLICAOF', '127.0.0.1', '1');
    expect(await isFenced()).to.equal(null);
    await server.cli('REPLICAOF', 'NO', 'ONE');
    expect(await isFenced()).to.equal(false);
  });

  it('is different from too few replicas: then the master reports how many it has and needs', async () => {
    const server = await freshRedis('min-replicas-to-write 3');
    const quorate = attach(server.id);
    const short = { isFenced: false, refusal: 'few-replicas', shortage: { linked: 0, needed: 3 } };
    expect(answered(await quorate.probe(TIMEOUT_MS))).to.deep.include(short);
    done(await quorate.fence(LIMITS));
    expect(answered(await quorate.probe(TIMEOUT_MS))).to.deep.include({
      isFenced: true,
      refusal: null,
      shortage: null,
    });
  });

  it('can be tested on a server that has no memory left for a write', async () => {
    const server = await freshRedis('maxmemory 1', 'maxmemory-policy noeviction');
    expect(await attach(server.id).fence(LIMITS)).to.deep.include({ isDone: true, warning: null });
  });

  it('works while writes are held back for a switchover', async () => {
    const server = await freshRedis();
    const quorate = attach(server.id);
    done(await quorate.hold(TIMEOUT_MS, TIMEOUT_MS));
    expect(await quorate.fence(LIMITS)).to.deep.include({ isDone: true, warning: null });
    await server.cli('CLIENT', 'UNPAUSE');
    expect(await server.cli('SET', 'key', 'x')).to.include('NOREPLICAS');
  });

  it('is tested without storing anything', async () => {
    const server = await freshRedis();
    const quorate = attach(server.id);
    const before = answered(await quorate.probe(TIMEOUT_MS)).position;
    done(await quorate.fence(LIMITS));
    expect(await server.cli('DBSIZE')).to.equal('0');
    expect(answered(await quorate.probe(TIMEOUT_MS)).position).to.deep.equal(before);
  });

  it('is set on a replica without a test', async () => {
    const master = await freshRedis();
    const replica = await freshReplica(master);
    expect(await attach(replica.id).fence(LIMITS)).to.deep.include({ isDone: true, warning: null });
    await master.cli('SET', 'key', 'x');
    await replica.waitForValue('key', 'x');
    expect(await replica.cli('CONFIG', 'GET', 'min-replicas-to-write')).to.include('1000000');
  });

  it('stays if the unfence is cancelled', async () => {
    const server = await freshRedis();
    const quorate = attach(server.id);
    done(await quorate.fence(LIMITS));
    const late = { ...LIMITS, isWanted: () => false };
    expect(notDone(await quorate.unfence(late))).to.include('the unfence was cancelled');
    expect(await server.cli('SET', 'key', 'x')).to.include('NOREPLICAS');
  });

  it('cannot be set while a long script runs', async () => {
    const server = await freshRedis('lua-time-limit 20');
    const quorate = attach(server.id);
    answered(await quorate.probe(TIMEOUT_MS));
    const script = server.cli('EVAL', 'redis.call("set", KEYS[1], "x") while true do end', '1', 'key').catch(String);
    await waitFor('the server says BUSY', async () => (await server.cli('GET', 'key')).includes('BUSY'));
    const result = await quorate.fence(LIMITS);
    expect(result).to.deep.include({ isDone: false, server: 'answers' });
    expect(notDone(result)).to.include('BUSY');
    await server.kill('SIGKILL');
    await script;
  });

  const startStub = (changes: Readonly<Record<string, string>>) => {
    const replies = masterReplies({ 'CONFIG GET min-replicas-*': limitsReply(1_000_000, 10), ...changes });
    return attachStub((command) => {
      if (command.startsWith('PERSIST')) return changes['PERSIST'] ?? '-NOREPLICAS no\r\n';
      return replies(command);
    });
  };

  const refusals: readonly [string, Readonly<Record<string, string>>, string][] = [
    ['CONFIG SET is forbidden', { 'CONFIG SET min-replicas-to-write 1000000': '-NOPERM no\r\n' }, 'CONFIG SET with'],
    ['other limits are read back', { 'CONFIG GET min-replicas-*': limitsReply(0, 10) }, 'reports different limits'],
    ['the limits are invalid', { 'CONFIG GET min-replicas-*': '*0\r\n' }, 'reports different limits'],
    ['a write is still accepted', { PERSIST: ':0\r\n' }, 'accepts writes although'],
    ['the answer has no role', { 'INFO replication': bulk('# Replication\r\n') }, 'does not report its role'],
  ];
  for (const [name, changes, reason] of refusals) {
    it(`is reported as failed when ${name}`, async () => {
      expect(notDone(await (await startStub(changes)).fence(LIMITS))).to.include(reason);
    });
  }

  it('is reported as active when the server refuses the write for another reason', async () => {
    for (const refusal of ['-MISCONF no\r\n', '-LOADING no\r\n', '-READONLY no\r\n']) {
      expect(await (await startStub({ PERSIST: refusal })).fence(LIMITS)).to.deep.include({ warning: null });
    }
  });

  it('is not reported as removed when the server reports different limits', async () => {
    const reason = notDone(await (await startStub({})).unfence(LIMITS));
    expect(reason).to.include('reports different limits');
  });

  it('is not reported as forbidden to remove while a script keeps the server busy', async () => {
    const stub = await startStub({ 'CONFIG GET min-replicas-*': '-BUSY Redis is busy running a script\r\n' });
    expect(await stub.unfence(LIMITS)).to.include({ isDone: false, isForbidden: false });
  });

  it('is unknown if the settings are forbidden; then the monitor does not retry', async () => {
    let asked = 0;
    const replies = masterReplies({});
    const quorate = await attachStub((command) => {
      if (command !== 'CONFIG GET min-replicas-*') return replies(command);
      asked += 1;
      return '-NOPERM no\r\n';
    });
    for (let looks = 0; looks < 3; looks += 1) {
      expect(answered(await quorate.probe(TIMEOUT_MS)).isFenced).to.equal(null);
    }
    expect(asked).to.equal(1);
  });
});

function limitsReply(toWrite: number, maxLag: number): string {
  const words = ['min-replicas-to-write', String(toWrite), 'min-replicas-max-lag', String(maxLag)];
  return `*4\r\n${words.map(bulk).join('')}`;
}
