import { expect } from 'chai';
import { answered } from '../../../../kit/contract/engine-contract.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { startRedis, freshRedis } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { attach, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { closeAll } from '../redis-bed.js';

/** The server needs a millisecond for each key that it loads, and answers requests at the same time. */
const SLOW_LOADING = [
  'enable-debug-command yes',
  'key-load-delay 1000',
  'loading-process-events-interval-bytes 1024',
  'rdbcompression no',
];

describe('a Redis server that loads its data', () => {
  afterEach(closeAll);

  it('is reported as loading after a restart, and then as ready', async () => {
    const host = freshHost();
    const server = await startRedis({ host, port: 6379, args: SLOW_LOADING });
    await server.cli('DEBUG', 'POPULATE', '1500', 'key', '100');
    await server.save();
    const restarted = server.restart();
    const quorate = attach(server.id);
    await waitFor('it is loading', async () => (await quorate.probe(TIMEOUT_MS)).kind === 'loading');
    await restarted;
    answered(await quorate.probe(TIMEOUT_MS));
  });

  it('is reported with its append-only file and its data as soon as it has loaded them', async () => {
    const server = await freshRedis(...SLOW_LOADING, 'appendonly yes');
    await server.cli('EVAL', "for n = 1, 1500 do redis.call('SET', n, string.rep('x', 100)) end", '0');
    await server.cli('BGREWRITEAOF');
    await waitFor('the rewrite', async () => /aof_rewrite_in_progress:0/.test(String(await server.cli('INFO'))));
    const restarted = server.restart();
    const quorate = attach(server.id);
    await waitFor('it is loading', async () => (await quorate.probe(TIMEOUT_MS)).kind === 'loading');
    let result = await quorate.probe(TIMEOUT_MS);
    await waitFor('it has loaded', async () => (result = await quorate.probe(TIMEOUT_MS)).kind === 'answered');
    expect(result).to.include({ hasLog: true, hasData: true });
    await restarted;
  });

  it('is reported as syncing, not as loading, while a replica loads its first sync', async () => {
    const master = await freshRedis('enable-debug-command yes');
    await master.cli('DEBUG', 'POPULATE', '1500', 'key', '100');
    const replica = await freshRedis(...SLOW_LOADING, 'repl-diskless-load swapdb');
    const quorate = attach(replica.id);
    await quorate.follow(master.id, { keepsClients: false, timeoutMs: TIMEOUT_MS });
    await waitFor('it is syncing', async () => answered(await quorate.probe(TIMEOUT_MS)).upstream?.isSyncing === true);
    const upstream = answered(await quorate.probe(TIMEOUT_MS)).upstream;
    expect(upstream).to.deep.include({ isLinked: false, downMs: null });
  });
});
