import { expect } from 'chai';
import { answered, done } from '../../../../kit/contract/engine-contract.js';
import { copyInto, positionOf, waitForEqual, type Copied } from '../../../../kit/servers/diverged-writes.js';
import { attach, PROMOTE, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { freshRedis, freshReplica, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { closeAll } from '../redis-bed.js';

const KEYS = 2000;
const FENCED = ['min-replicas-to-write 1000000', 'repl-diskless-sync-delay 2147483647'];

/** A master with keys that have expired, but that it does not remove until `expire` or a restart. */
async function withExpiredKeys(...lines: readonly string[]) {
  const master = await freshRedis('enable-debug-command yes', ...lines);
  await master.cli('CONFIG', 'SET', 'min-replicas-to-write', '0', 'repl-diskless-sync-delay', '0');
  const replica = await freshReplica(master);
  await waitForEqual(master, replica);
  await master.cli('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
  await master.cli('MSET', 'kept', 'x', 'deleted', 'x');
  await master.cli('EVAL', `for i = 1, ${KEYS} do redis.call('SET', 'session:' .. i, 'x', 'PX', 1) end`, '0');
  await master.save();
  await waitForEqual(master, replica);
  const toMaster = attach(master.id, { hasLeases: true });
  // The second probe is answered after the counters that the first one has asked for.
  const probe = () => positionOf(toMaster).then(() => positionOf(toMaster));
  await probe();
  const toReplica = attach(replica.id);
  done(await toReplica.promote(PROMOTE));
  return { master, toMaster, probe, reference: await positionOf(toReplica) };
}

async function expire(master: RedisProcess): Promise<void> {
  await master.cli('DEBUG', 'SET-ACTIVE-EXPIRE', '1');
  await waitFor('the expiry', async () => (await master.cli('INFO', 'stats')).includes(`expired_keys:${KEYS}`));
}

describe('the keys that a former master removes itself', () => {
  let files: Copied;
  beforeEach(() => void (files = new Map()));
  afterEach(closeAll);

  it('are left out after its fence, while the deletion of a client is saved', async () => {
    const { master, toMaster, probe, reference } = await withExpiredKeys();
    await master.cli('DEL', 'deleted');
    await master.cli('SET', 'late', 'x');
    done(await toMaster.fence({ timeoutMs: TIMEOUT_MS }));
    await probe();
    await expire(master);
    const result = await copyInto(files, toMaster, { reference });
    const stream = String(files.get('stream.resp'));
    expect(stream).to.include('deleted').and.include('late').and.not.include('session');
    expect(result).to.deep.nested.include({
      'found.writes': 2,
      'found.fork.bytes': stream.length,
      'found.remarks': [],
    });
  });

  it('are left out before its fence, as when it wakes from a hang with writes in its queue', async () => {
    const { master, toMaster, reference } = await withExpiredKeys('lazyfree-lazy-expire yes');
    await expire(master);
    await master.cli('SET', 'queued', 'x');
    expect(await copyInto(files, toMaster, { reference })).to.have.nested.property('found.writes', 1);
    expect(String(files.get('stream.resp')))
      .to.include('queued')
      .and.not.include('session');
  });

  it('are saved with a remark if the deletion of a client is among them', async () => {
    const { master, toMaster, reference } = await withExpiredKeys();
    await master.cli('DEL', 'deleted');
    await expire(master);
    const result = await copyInto(files, toMaster, { reference });
    expect(result).to.have.nested.property('found.remarks[0]').that.includes('may be expirations');
    expect(String(files.get('stream.resp'))).to.include('deleted');
  });

  it('cause no full copy if they have overrun its backlog, also by eviction', async () => {
    const { master, toMaster, reference } = await withExpiredKeys('repl-backlog-size 16kb');
    await master.cli('CONFIG', 'SET', 'maxmemory-policy', 'volatile-random', 'maxmemory', '1');
    await waitFor('the eviction', async () => (await master.cli('DBSIZE')) === '2');
    expect(await copyInto(files, toMaster, { reference })).to.include({ kind: 'nothing' });
  });

  it('do not advance its position after a restart, until it is unfenced', async () => {
    const { master, reference } = await withExpiredKeys('repl-backlog-size 16kb', ...FENCED);
    await master.restart();
    const toMaster = attach(master.id, { hasLeases: true });
    const { offset, ancestors } = await positionOf(toMaster);
    expect(offset).to.equal(ancestors[0]?.forkOffset);
    expect(await copyInto(files, toMaster, { reference })).to.include({ kind: 'nothing' });
    done(await toMaster.unfence({ timeoutMs: TIMEOUT_MS }));
    done(await toMaster.fence({ timeoutMs: TIMEOUT_MS }));
    const { position } = answered(await attach(master.id, { hasLeases: true }).probe(TIMEOUT_MS));
    expect(position?.offset).to.be.above(offset + KEYS);
  });

  it('do not advance its position while it waits for its first full sync as a replica', async () => {
    const { master } = await withExpiredKeys('repl-backlog-size 16kb', ...FENCED);
    await master.restart();
    const toMaster = attach(master.id, { hasLeases: true });
    const restarted = await positionOf(toMaster);
    const withholding = await freshRedis(...FENCED);
    done(await toMaster.follow(withholding.id, { keepsClients: true, timeoutMs: TIMEOUT_MS }));
    expect(await positionOf(toMaster)).to.deep.equal(restarted);
    expect(await positionOf(attach(master.id, { hasLeases: true })), 'for another monitor').to.deep.equal(restarted);
  });

  it('do not hide what a client has written since a restart', async () => {
    const { master, reference } = await withExpiredKeys();
    await master.restart();
    await master.cli('SET', 'unfenced', 'x');
    await master.save();
    expect(await copyInto(files, attach(master.id), { reference })).to.have.nested.property('found.writes', 1);
  });
});
