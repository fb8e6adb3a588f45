import { expect } from 'chai';
import { Redis } from 'ioredis';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';
import { runToEnd } from '../../kit/process/programs.js';
import { GROUP } from '../../kit/process/site.js';
import { ALL, PASSWORD, SentinelSite } from './sentinel-site.js';

describe('three monitors that replace redis-sentinel', () => {
  let site: SentinelSite;
  let client: Redis | null = null;

  before(async () => {
    site = new SentinelSite();
    await site.migrate();
  });
  afterEach(() => client?.disconnect());
  after(() => site.close());

  const connect = () => {
    const sentinels = site.addresses.map((host) => ({ host, port: 26379 }));
    // READONLY means that the server is no longer the master: reconnect and send the write again.
    const reconnectOnError = ({ message }: Error) => (message.startsWith('READONLY') ? 2 : false);
    client = new Redis({ sentinels, name: GROUP, maxRetriesPerRequest: null, protocol: 2, reconnectOnError });
    client.on('error', () => undefined);
    return client;
  };

  /** Each monitor names it only once it has heard that it accepts writes. */
  const newMaster = async (n: number, former: string): Promise<string> => {
    await waitFor('another master', async () => !['none', former].includes(await site.master(n)));
    return site.master(n);
  };

  it('answer clients like a Sentinel', async () => {
    for (const n of ALL) {
      expect(await site.ask(n, 'SENTINEL', 'CKQUORUM', GROUP)).to.match(/^OK 3 usable Sentinels/);
      const [master] = await site.records(n, 'MASTER');
      expect(master).to.include({
        name: GROUP,
        ip: '127.0.5.1',
        port: '6379',
        flags: 'master',
        quorum: '2',
        'num-slaves': '2',
        'num-other-sentinels': '2',
        'down-after-milliseconds': '5000',
        'failover-timeout': '180000',
      });
      const replicas = await site.records(n, 'REPLICAS');
      expect(replicas.map(({ name }) => name)).to.have.members(['127.0.5.2:6379', '127.0.5.3:6379']);
      for (const replica of replicas)
        expect(replica).to.include({ 'master-host': '127.0.5.1', 'role-reported': 'slave' });
      const own = await site.ask(n, 'SENTINEL', 'MYID');
      const others = await site.records(n, 'SENTINELS');
      expect(others.map(({ runid }) => runid)).to.not.include(own);
      for (const { runid } of others) expect(runid).to.match(/^[0-9a-f]{40}$/);
    }
    expect(await site.ask(1, 'SENTINEL', 'MASTERS')).to.have.length(1);
  });

  it('direct an ioredis client to the new master after the old one was killed', async () => {
    const redis = connect();
    await redis.set('before', '1');
    await redis.wait(2, 10_000);
    await site.server(1).kill('SIGKILL');
    await redis.set('after', '2');
    const now = await newMaster(1, site.server(1).id);
    expect(await redis.mget('before', 'after')).to.deep.equal(['1', '2']);
    await site.waitForAddress(now);
    await site.server(1).restart();
    await site.waitForAcquaintance();
  });

  it('switch over by SENTINEL FAILOVER without losing a write', async () => {
    const [redis, former] = [connect(), await site.master(3)];
    await redis.flushall();
    let acknowledged = 0;
    let isOver = false;
    const writer = async () => {
      while (!isOver) {
        await redis.set(`k${acknowledged}`, 'v');
        acknowledged += 1;
      }
    };
    const writing = writer();
    await waitFor('first writes', () => acknowledged > 50);
    // A monitor that has just recovered may still be busy.
    await waitFor('SENTINEL FAILOVER to be carried out', async () => {
      const login = ['-h', site.address(3), '-p', '26379', '-a', PASSWORD, '--no-auth-warning'];
      const answer = (await runCommand('redis-cli', [...login, 'SENTINEL', 'FAILOVER', GROUP])).trim();
      expect(answer).to.match(/^(OK|INPROG Failover already in progress)$/);
      return answer === 'OK';
    });
    const now = await newMaster(3, former);
    const before = acknowledged;
    await waitFor('writes at the new master', () => acknowledged > before + 50);
    isOver = true;
    await writing;
    await site.waitForAddress(now);
    const keys = await redis.dbsize();
    expect(keys).to.equal(acknowledged);
    await site.waitForAcquaintance();
  });
});

describe('quorated in place of redis-sentinel', () => {
  let site: SentinelSite;
  beforeEach(() => void (site = new SentinelSite()));
  afterEach(() => site.close());

  it('leaves the master writable, and says what is missing, if three monitors share its address @long', async () => {
    await site.replaceSentinels((n) => ({ address: site.address(1), port: 26378 + n }));
    await site.waitFor('the advice', 1, (group) => JSON.stringify(group.notes).includes('Run one monitor on its host'));
    expect(await site.server(1).cli('SET', 'key', 'value')).to.equal('OK');
  });

  it('refuses a sentinel.conf, and explains how to convert it', async () => {
    const file = site.writeConf(1, { address: site.address(1), port: 26379 });
    for (const args of [[file], ['--config', file]]) {
      const { code, output } = await runToEnd('quorated', ...args);
      expect(code).to.equal(64);
      expect(output).to.include(`ts print config ${file}`);
    }
  });
});
