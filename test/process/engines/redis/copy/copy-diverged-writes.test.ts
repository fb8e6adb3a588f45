import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { done } from '../../../../kit/contract/engine-contract.js';
import { freshRedis, freshReplica, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { attach, PROMOTE, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import {
  copyInto,
  positionOf,
  waitForEqual,
  waitForLink,
  keysIn,
  type Copied,
} from '../../../../kit/servers/diverged-writes.js';
import { closeAll } from '../redis-bed.js';

async function takeOver({ id }: RedisProcess): Promise<void> {
  const server = attach(id);
  done(await server.promote(PROMOTE));
  done(await server.unfence({ timeoutMs: TIMEOUT_MS }));
}

/** Two servers with a common lineage. `replica` was promoted, and `master` does not know that. */
async function fork(lines: readonly string[] = []): Promise<{ master: RedisProcess; replica: RedisProcess }> {
  const master = await freshRedis(...lines);
  await master.cli('SET', 'before', 'the fork');
  const replica = await freshReplica(master, ...lines);
  await waitForEqual(master, replica);
  await takeOver(replica);
  return { master, replica };
}

describe('copying diverged writes from Redis', () => {
  let files: Copied;
  beforeEach(() => {
    files = new Map();
  });
  afterEach(closeAll);

  it('copies the commands after the fork, which the new master can execute', async () => {
    const { master, replica } = await fork();
    await master.cli('SET', 'after', 'the fork');
    await master.cli('INCR', 'counter');
    const reference = await positionOf(attach(replica.id));
    const result = await copyInto(files, attach(master.id), { reference, mayCopyAll: false });
    if (result.kind !== 'copied') throw new Error(JSON.stringify(result));
    expect(result.found.writes).to.equal(2);
    expect(result.found.fork?.offset).to.equal(reference.ancestors[0]?.forkOffset);
    expect([...files.keys()]).to.deep.equal(['stream.resp']);
    expect(result.found.fork?.bytes).to.equal(files.get('stream.resp')?.length);
    expect(files.get('stream.resp')?.toString()).to.contain('after').and.not.contain('before');
    const pipe = ['-h', replica.host, '-p', String(replica.port), '--pipe'];
    execFileSync('redis-cli', pipe, { input: files.get('stream.resp') });
    expect((await replica.cli('KEYS', '*')).split('\n').toSorted()).to.deep.equal(['after', 'before', 'counter']);
  });

  it('copies the commands after a fork that is older than the lineages that the server names', async () => {
    const master = await freshRedis();
    const first = await freshReplica(master);
    const second = await freshReplica(master);
    const replica = await freshReplica(master);
    await waitForEqual(master, replica);
    await takeOver(replica);
    await master.cli('SET', 'before', 'the other fork');
    for (const each of [first, second]) await waitForEqual(master, each);
    await takeOver(first);
    const known = await positionOf(attach(first.id));
    await second.cli('REPLICAOF', first.host, String(first.port));
    await waitForLink(second);
    await takeOver(second);
    await second.cli('SET', 'after', 'both');
    const reference = await positionOf(attach(replica.id));
    const result = await copyInto(files, attach(second.id), { reference, known, mayCopyAll: false });
    expect(result).to.have.nested.property('found.writes', 2);
    expect(files.get('stream.resp')?.toString()).to.contain('the other fork').and.contain('after');
  });

  it('copies all data only on request, if the server does not have all of these commands any more', async () => {
    const { master, replica } = await fork(['repl-backlog-size 16kb']);
    for (let n = 0; n < 10; n++) await master.cli('SET', 'large', 'x'.repeat(20_000));
    const reference = await positionOf(attach(replica.id));
    const outcome = await copyInto(files, attach(master.id), { reference, mayCopyAll: false });
    expect(outcome).to.deep.equal({ kind: 'large', isUnderway: false });
    expect([...files]).to.deep.equal([]);
    const result = await copyInto(files, attach(master.id), { reference });
    expect(result).to.have.nested.property('found.fork.bytes').that.is.above(200_000);
    expect(await keysIn(files.get('dump.rdb'))).to.deep.equal(['before', 'large']);
  });

  it('waits while another monitor copies all data', async () => {
    const { master } = await fork();
    await master.cli('CONFIG', 'SET', 'repl-diskless-sync-delay', '600');
    const copying = copyInto(new Map(), attach(master.id));
    await waitFor('a copy under way', async () => (await master.cli('INFO', 'replication')).includes('port=0'));
    const other = await copyInto(files, attach(master.id), { mayCopyAll: false });
    expect(other).to.deep.equal({ kind: 'large', isUnderway: true });
    await master.cli('CONFIG', 'SET', 'repl-diskless-sync-delay', '0');
    expect(await copying).to.deep.include({ kind: 'copied' });
  });

  it('copies nothing if the new master has all data', async () => {
    const { master, replica } = await fork();
    const reference = await positionOf(attach(replica.id));
    const result = await copyInto(files, attach(master.id), { reference });
    expect(result).to.deep.include({ kind: 'nothing', why: 'the master has all its data' });
    expect([...files]).to.deep.equal([]);
  });

  it('copies nothing if only pings came after the fork', async () => {
    const { master, replica } = await fork();
    await master.cli('CONFIG', 'SET', 'repl-ping-replica-period', '1');
    const second = await freshReplica(master);
    await waitForLink(second);
    const reference = await positionOf(attach(replica.id));
    const forkOffset = reference.ancestors[0]?.forkOffset ?? 0;
    const toMaster = attach(master.id);
    await waitFor('a ping', async () => (await positionOf(toMaster)).offset > forkOffset);
    expect(await copyInto(files, attach(master.id), { reference })).to.deep.include({
      kind: 'nothing',
      why: 'nothing was written after the fork',
    });
  });

  it('copies nothing from an empty server', async () => {
    const empty = await freshRedis();
    expect(await copyInto(files, attach(empty.id))).to.deep.include({ kind: 'nothing', why: 'it holds no keys' });
  });

  it('copies all data of a server that restarted from its append-only file, and the end of that file', async () => {
    const { master, replica } = await fork(['appendonly yes', 'appendfsync always']);
    await master.cli('SET', 'after', 'the fork');
    await master.restart();
    const reference = await positionOf(attach(replica.id));
    const result = await copyInto(files, attach(master.id), { reference });
    expect(result).to.deep.include({ kind: 'copied' });
    expect(result).to.have.nested.property('found.fork', null);
    expect(result).to.have.nested.property('found.remarks').that.deep.equals([]);
    expect(files.get('appendonly.tail')?.toString()).to.contain('after');
    expect(await keysIn(files.get('dump.rdb'))).to.deep.equal(['after', 'before']);
  });

  it('copies the data without the append-only file if that is on another host, and reports that', async () => {
    const { master } = await fork(['appendonly yes']);
    const result = await copyInto(files, attach(master.id), { isLocal: false });
    expect(result).to.have.nested.property('found.remarks[0]', 'the append-only file is on another host');
    expect([...files.keys()]).to.deep.equal(['dump.rdb']);
  });

  it('copies the writes that only a replica got from its dead master, and leaves it as a fenced master', async () => {
    const { master, replica } = await fork();
    const last = await freshReplica(master);
    await waitForLink(last);
    await master.cli('SET', 'after', 'the fork');
    await waitForEqual(master, last);
    await master.stop();
    const reference = await positionOf(attach(replica.id));
    const result = await copyInto(files, attach(last.id), { reference });
    expect(result).to.have.nested.property('found.writes', 1);
    expect(files.get('stream.resp')?.toString()).to.contain('after').and.not.contain('before');
    expect(await last.cli('SET', 'more', '1')).to.contain('NOREPLICAS');
  });

  it('reads length-prefixed data', async () => {
    const { master } = await fork(['repl-diskless-sync no']);
    expect(await copyInto(files, attach(master.id))).to.deep.include({ kind: 'copied' });
    expect(await keysIn(files.get('dump.rdb'))).to.deep.equal(['before']);
  });

  it('reports its progress about once a second', async () => {
    const slow = ['rdb-key-save-delay 1000', 'enable-debug-command yes', 'rdbcompression no'];
    const master = await freshRedis(...slow);
    await master.cli('DEBUG', 'POPULATE', '3500', 'key', '2000');
    const told: (number | null)[] = [];
    const result = await copyInto(files, attach(master.id), { onProgress: (percent) => told.push(percent) });
    expect(result).to.deep.include({ kind: 'copied' });
    expect(told).to.have.length.within(1, 10);
    expect(told.at(-1), told.join()).to.be.within(1, 99);
  });

  it('does not start without enough disk space', async () => {
    const { master } = await fork();
    const result = await copyInto(files, attach(master.id), { refusal: 'the disk is full' });
    expect(result).to.deep.equal({ kind: 'failed', reason: 'the disk is full' });
  });

  it('gives the reason if no process listens', async () => {
    const server = await freshRedis();
    await server.kill('SIGKILL');
    const result = await copyInto(files, attach(server.id));
    expect(result).to.deep.equal({ kind: 'failed', reason: 'is not listening (ECONNREFUSED)' });
  });

  it('works for the user of docs/reference/redis-acl.md, and names a missing permission', async () => {
    const { master } = await fork(['masteruser default', 'masterauth nopass']);
    const rules = ['on', '>secret', 'resetkeys', 'resetchannels', '-@all', '+info', '+client|setname'];
    await master.cli('ACL', 'SETUSER', 'poor', ...rules);
    await master.cli('ACL', 'SETUSER', 'quorate', ...rules, '+ping', '+config|get', '+psync', '+replconf');
    const poor = await copyInto(files, attach(master.id, { auth: { user: 'poor', password: 'secret' } }));
    expect(poor).to.have.property('reason').that.contains('NOPERM');
    const quorate = await copyInto(files, attach(master.id, { auth: { user: 'quorate', password: 'secret' } }));
    expect(quorate).to.deep.include({ kind: 'copied' });
    const wrong = await copyInto(files, attach(master.id, { auth: { user: 'quorate', password: 'other' } }));
    expect(wrong).to.deep.equal({ kind: 'failed', reason: 'rejected the user name or password' });
  });
});
