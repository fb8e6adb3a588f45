import { expect } from 'chai';
import { answered } from '../../../../kit/contract/engine-contract.js';
import { bulk, masterReplies } from '../../../../kit/servers/redis-stub.js';
import { freshRedis } from '../../../../kit/servers/redis-server.js';
import { attach, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { closeAll, attachStub } from '../redis-bed.js';

/** As in Redis 6.2: a replica answers PING normally, whatever the state of its disk. */
const REPLICA_INFO = bulk(
  [
    '# Replication',
    'role:slave',
    'master_host:127.0.0.1',
    'master_port:6379',
    'master_link_status:up',
    `master_replid:${'b'.repeat(40)}`,
    'slave_repl_offset:5',
    '',
  ].join('\r\n'),
);

describe('the disk of a Redis replica', () => {
  afterEach(closeAll);

  const failedSnapshot = { 'INFO persistence': bulk('aof_enabled:0\r\nrdb_last_bgsave_status:err\r\n') };
  const stops = { 'CONFIG GET stop-writes-on-bgsave-error': setting('stop-writes-on-bgsave-error', 'yes') };
  const saves = { 'CONFIG GET save': setting('save', '3600 1') };
  const cases: readonly (readonly [string, Readonly<Record<string, string>>, string | null])[] = [
    ['a snapshot failed', { ...failedSnapshot, ...stops, ...saves }, 'cannot-save'],
    [
      'a snapshot failed, which stops no writes',
      { ...failedSnapshot, ...saves, 'CONFIG GET stop-writes-on-bgsave-error': setting('x', 'no') },
      null,
    ],
    [
      'a snapshot failed that an operator requested',
      { ...failedSnapshot, ...stops, 'CONFIG GET save': setting('save', '') },
      null,
    ],
    ['a snapshot failed, and the settings are forbidden', failedSnapshot, null],
    [
      'the append-only file cannot be written',
      { 'INFO persistence': bulk('aof_enabled:1\r\naof_last_write_status:err\r\n') },
      'cannot-save',
    ],
    [
      'the append-only file could not be written, and is switched off',
      { 'INFO persistence': bulk('aof_enabled:0\r\naof_last_write_status:err\r\n') },
      null,
    ],
    ['its answers do not mention the disk', {}, null],
  ];
  for (const [title, replies, refusal] of cases) {
    it(`${refusal === null ? 'would not keep' : 'would keep'} it from accepting writes as a master: ${title}`, async () => {
      const stub = await attachStub(masterReplies({ 'INFO replication': REPLICA_INFO, ...replies }));
      expect(answered(await stub.probe(TIMEOUT_MS)).refusal).to.equal(refusal);
    });
  }

  it('is not checked on a master: PING shows immediately when it can save again', async () => {
    const stub = await attachStub(masterReplies({ ...failedSnapshot, ...stops, ...saves }));
    expect(answered(await stub.probe(TIMEOUT_MS)).refusal).to.equal(null);
  });
});

describe('the memory of a Redis master', () => {
  afterEach(closeAll);

  for (const policy of ['noeviction', 'volatile-lru', 'allkeys-lru']) {
    it(`is full if no key may be evicted, as the next write shows: ${policy}`, async () => {
      const server = await freshRedis(`maxmemory-policy ${policy}`);
      await server.cli('SET', 'key', 'value');
      await server.cli('CONFIG', 'SET', 'maxmemory', '1');
      expect(await server.cli('SET', 'key', 'value')).to.match(/^OOM/);
      const { refusal, memory } = answered(await attach(server.id).probe(TIMEOUT_MS));
      expect([refusal, memory?.limitBytes]).to.deep.equal(['memory-full', 1]);
    });
  }

  for (const policy of ['volatile-lru', 'allkeys-lru']) {
    it(`is not full while keys can be evicted: ${policy}`, async () => {
      const memory = bulk(`used_memory:200\r\nmaxmemory:100\r\nmaxmemory_policy:${policy}\r\n`);
      const keyspace = bulk('db0:keys=20,expires=0,avg_ttl=0\r\ndb1:keys=3,expires=1,avg_ttl=9\r\n');
      const stub = await attachStub(masterReplies({ 'INFO memory': memory, 'INFO keyspace': keyspace }));
      expect(answered(await stub.probe(TIMEOUT_MS)).refusal).to.equal(null);
    });
  }
});

function setting(name: string, value: string): string {
  return `*2\r\n${bulk(name)}${bulk(value)}`;
}
