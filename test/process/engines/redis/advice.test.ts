import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { freshHost } from '../../../kit/servers/loopback.js';
import { freshRedis } from '../../../kit/servers/redis-server.js';
import { TIMEOUT_MS, attach } from '../../../kit/servers/redis-engine.js';
import { closeAll } from './redis-bed.js';

describe('advice on a Redis server', () => {
  afterEach(closeAll);

  it('is given for a server with the default settings of Redis 6.2', async () => {
    const server = await freshRedis('repl-diskless-sync no');
    const advice = await attach(server.id).advise?.(TIMEOUT_MS);
    expect(advice?.map(({ problem }) => problem)).to.deep.equal([
      'requires no password: anyone who can reach it can write',
      'cannot withhold a full sync: if it restarts with stale data, its replicas lose their newer data',
      'changes its replication ID after 3600 s without replicas: a monitor that misses the change fences it temporarily',
    ]);
    expect(advice?.[1]?.hint).to.include('add repl-diskless-sync yes to its redis.conf');
    expect(advice?.[2]?.hint).to.include('add repl-backlog-ttl 0 to its redis.conf');
  });

  it('is not given for a server that is set up as in the guide', async () => {
    const server = await freshRedis('repl-diskless-sync-delay 5', 'repl-backlog-ttl 0');
    await server.cli('CONFIG', 'SET', 'requirepass', 'secret');
    expect(await attach(server.id, { auth: { user: null, password: 'secret' } }).advise?.(TIMEOUT_MS)).to.deep.equal(
      [],
    );
  });

  it('is given for a master that pings its replicas too rarely', async () => {
    const server = await freshRedis('repl-timeout 10');
    expect((await attach(server.id).advise?.(TIMEOUT_MS))?.at(-1)?.problem).to.equal(
      'loses its replicas when idle: repl-timeout is 10 s, and a master pings every 10 s',
    );
  });

  it('explains why a server cannot be queried, and how to fix it', async () => {
    const advise = async (id: string, password: string | null = null) =>
      (await attach(serverId(id), { auth: { user: null, password } }).advise?.(TIMEOUT_MS))?.[0];
    const locked = await freshRedis();
    await locked.cli('CONFIG', 'SET', 'requirepass', 'secret');
    expect((await advise(`${freshHost()}:6379`))?.hint).to.include('add its host address to bind in its redis.conf');
    const refused = await advise(locked.id);
    expect(refused?.problem).to.match(/^requires a password: set groups\[\]\.auth/);
    expect(refused?.hint).to.equal('set its password in groups[].auth');
  });
});
