import { expect } from 'chai';
import { bulk, masterReplies, serverInfo, startRedisStub } from '../../../../kit/servers/redis-stub.js';
import { listenAs, type TcpStub } from '../../../../kit/servers/tcp-stub.js';
import { attach, closeAttached, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';

describe('Redis greeting', () => {
  let stub: TcpStub | undefined;

  afterEach(async () => {
    await closeAttached();
    await stub?.close();
  });

  /** Probes a master whose replies have these changes. */
  const probe = async (changes: Record<string, string>, password: string | null = null) => {
    stub = await startRedisStub({ replies: masterReplies(changes) });
    return attach(stub.id, { auth: { user: null, password } }).probe(TIMEOUT_MS);
  };
  const withInfo = (fields: Record<string, string>) => ({ 'INFO server': serverInfo(fields) });

  const cases: readonly (readonly [what: string, changes: Record<string, string>, fault: string, detail: string])[] = [
    ['Redis 6.0', withInfo({ redis_version: '6.0.20' }), 'too-old', '6.0.20'],
    ['Redis 6.2.6', withInfo({ redis_version: '6.2.6' }), 'too-old', '6.2.6'],
    ['Redis 5', withInfo({ redis_version: '5.0.14' }), 'too-old', '5.0.14'],
    ['a Sentinel', withInfo({ redis_mode: 'sentinel' }), 'other-engine', 'Sentinel'],
    ['a cluster node', withInfo({ redis_mode: 'cluster' }), 'other-engine', 'Cluster'],
    ['INFO without a version', { 'INFO server': bulk('x:1\r\n') }, 'other-engine', 'Redis'],
    ['INFO without a role', { 'INFO replication': bulk('x:1\r\n') }, 'other-engine', 'role'],
    ['an unknown INFO command', { 'INFO server': '-ERR unknown command\r\n' }, 'other-engine', 'unknown'],
    ['a numeric reply to INFO', { 'INFO server': ':1\r\n' }, 'other-engine', 'Redis'],
    ['a missing login', { 'INFO server': '-NOAUTH Authentication required.\r\n' }, 'wrong-password', ''],
    ['a forbidden INFO', { 'INFO server': '-NOPERM no\r\n' }, 'no-permission', 'INFO'],
    ['a forbidden PING', { PING: '-NOPERM no\r\n' }, 'no-permission', 'PING'],
    ['a non-RESP reply', { 'INFO replication': 'HTTP/1.1 400\r\n' }, 'other-engine', 'protocol'],
    ['an endless reply', { 'INFO replication': `$999999999\r\n${'x'.repeat(5 * 1024 * 1024)}` }, 'other-engine', ''],
    ['a flood of replies', { PING: '+PONG\r\n'.repeat(100_000) }, 'other-engine', ''],
    ['a reply that announces gigabytes of arrays', { PING: '*30000000\r\n'.repeat(100) }, 'other-engine', ''],
  ];
  for (const [what, changes, fault, detail] of cases) {
    it(`reports the fault ${fault} for ${what}`, async () => {
      const result = await probe(changes);
      expect(result).to.deep.include({ kind: 'faulty', fault });
      expect('detail' in result ? result.detail : '').to.include(detail);
    });
  }

  for (const version of ['6.2.7', '7.4.1', '10.0.0', '255.255.255']) {
    it(`accepts Redis ${version}`, async () => {
      expect(await probe(withInfo({ redis_version: version }))).to.include({ kind: 'answered' });
    });
  }

  it('reads the priority of a master from its settings', async () => {
    expect(await probe({})).to.include({ kind: 'answered', priority: 50 });
  });

  it('uses the default priority if the settings are forbidden', async () => {
    const result = await probe({ 'CONFIG GET replica-priority': '-NOPERM no\r\n' });
    expect(result).to.include({ kind: 'answered', priority: 100 });
  });

  it('accepts a server that needs no password although one is configured', async () => {
    const result = await probe({ 'AUTH secret': '-ERR AUTH called without any password configured\r\n' }, 'secret');
    expect(result.kind).to.equal('answered');
  });

  it('reports a wrong password', async () => {
    const result = await probe({ 'AUTH secret': '-WRONGPASS invalid\r\n' }, 'secret');
    expect(result).to.include({ kind: 'faulty', fault: 'wrong-password' });
  });

  it('recognizes a loading server by its reply to PING', async () => {
    const result = await probe({ PING: '-LOADING Redis is loading the dataset in memory\r\n' });
    expect(result).to.deep.equal({ kind: 'loading' });
  });

  it('accepts a replica that does not serve stale data', async () => {
    expect(await probe({ PING: '-MASTERDOWN Link with MASTER is down\r\n' })).to.include({ kind: 'answered' });
  });

  it('reports a busy server as silent', async () => {
    expect(await probe({ 'INFO replication': '-BUSY a script is running\r\n' })).to.deep.equal({ kind: 'silent' });
  });

  it('reads replies that arrive byte by byte', async () => {
    let sent = Promise.resolve();
    stub = await startRedisStub({
      replies: masterReplies(),
      write: (socket, reply) => {
        for (const byte of reply) {
          sent = sent.then(() => new Promise((resolve) => socket.write(byte, 'latin1', () => resolve())));
        }
      },
    });
    expect((await attach(stub.id).probe(TIMEOUT_MS)).kind).to.equal('answered');
  });

  for (const banner of [
    'SSH-2.0-OpenSSH_9.2\r\n',
    '220 mail ESMTP\r\n',
    '\x00\x00\x00\n',
    '-DENIED protected mode\r\n',
  ]) {
    it(`works with a server that sends a banner first: ${JSON.stringify(banner)}`, async () => {
      stub = await listenAs((socket) => socket.end(banner, 'latin1'));
      expect((await attach(stub.id).probe(TIMEOUT_MS)).kind).to.equal('faulty');
    });
  }
});
