// Servers and clients for the tests of the Redis engine.

import { Redis } from 'ioredis';
import type { EngineServer } from '../../../../src/engines/contract/engine.js';
import { answered } from '../../../kit/contract/engine-contract.js';
import { attach, closeAttached, TIMEOUT_MS } from '../../../kit/servers/redis-engine.js';
import { freshRedis, freshReplica, stopAllRedis, type RedisProcess } from '../../../kit/servers/redis-server.js';
import { waitFor } from '../../../kit/wait-for.js';
import { startRedisStub, type StubReplies } from '../../../kit/servers/redis-stub.js';
import type { TcpStub } from '../../../kit/servers/tcp-stub.js';

const stubs: TcpStub[] = [];

/** For `afterEach`: closes the connections of the engine, and stops the servers and stubs. */
export async function closeAll(): Promise<void> {
  await closeAttached();
  await stopAllRedis();
  await Promise.all(stubs.splice(0).map((stub) => stub.close()));
}

/** A stub with these replies, as the engine sees it. */
export async function attachStub(replies: StubReplies): Promise<EngineServer> {
  const stub = await startRedisStub({ replies });
  stubs.push(stub);
  return attach(stub.id);
}

/** A master and its linked replica, each also as the engine sees it. */
export async function startPair() {
  const master = await freshRedis();
  const replica = await freshReplica(master);
  const pair = { master, replica, toMaster: attach(master.id), toReplica: attach(replica.id) };
  await waitUntilLinked(pair.toReplica);
  return pair;
}

/** Waits until the engine reports the link of a replica as up. */
export function waitUntilLinked(replica: EngineServer): Promise<void> {
  const isLinked = async () => answered(await replica.probe(TIMEOUT_MS)).upstream?.isLinked === true;
  return waitFor(`the link of ${replica.server}`, isLinked);
}

/** A client that never reconnects, and so ends with its server. */
export async function connectTo({ host, port }: RedisProcess): Promise<Redis> {
  const client = new Redis({ host, port, lazyConnect: true, retryStrategy: null }).on('error', () => undefined);
  await client.connect();
  return client;
}
