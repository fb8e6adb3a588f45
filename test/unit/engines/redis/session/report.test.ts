import { expect } from 'chai';
import type { Failure } from '../../../../../src/engines/redis/connection/failure.js';
import { parseInfo } from '../../../../../src/engines/redis/connection/info.js';
import { reportOf, type ReplicationReport } from '../../../../../src/engines/redis/session/report.js';

const ID = 'a'.repeat(40);
const ID2 = 'b'.repeat(40);
const NONE = '0'.repeat(40);
const CONTEXT = { instance: 'run', priority: 7 };

const MASTER = [
  'role:master',
  `master_replid:${ID}`,
  `master_replid2:${NONE}`,
  'master_repl_offset:42',
  'second_repl_offset:-1',
];
const REPLICA = [
  'role:slave',
  'master_host:10.0.0.5',
  'master_port:6379',
  'master_link_status:up',
  'master_sync_in_progress:0',
  'slave_read_repl_offset:44',
  'slave_repl_offset:43',
  'slave_priority:100',
  `master_replid:${ID}`,
  `master_replid2:${NONE}`,
  'master_repl_offset:45',
  'second_repl_offset:-1',
];

describe('Redis report', () => {
  it('reads a master', () => {
    expect(report(MASTER)).to.deep.equal({
      kind: 'answered',
      role: 'master',
      instance: 'run',
      position: { lineage: ID, offset: 42, ancestors: [] },
      priority: 7,
      upstream: null,
      replicas: [],
    });
  });

  it('reads a replica, with the offset that it has processed', () => {
    expect(report(REPLICA)).to.deep.equal({
      kind: 'answered',
      role: 'replica',
      instance: 'run',
      position: { lineage: ID, offset: 43, ancestors: [] },
      priority: 100,
      upstream: { master: '10.0.0.5:6379', isLinked: true, downMs: 0, isSyncing: false },
      replicas: [],
    });
  });

  it("places the fork one before the first offset of the server's own lineage", () => {
    const position = report([...MASTER, `master_replid2:${ID2}`, 'second_repl_offset:31'])?.position;
    expect(position?.ancestors).to.deep.equal([{ lineage: ID2, forkOffset: 30 }]);
  });

  const links: readonly (readonly [what: string, lines: readonly string[], downMs: number | null])[] = [
    ['down for 3 s', ['master_link_status:down', 'master_link_down_since_seconds:3'], 3000],
    ['never up', ['master_link_status:down', 'master_link_down_since_seconds:-1'], null],
    ['down without a time', ['master_link_status:down'], null],
  ];
  for (const [what, lines, downMs] of links) {
    it(`reads a link that is ${what}`, () => {
      const upstream = report([...REPLICA, ...lines])?.upstream;
      expect(upstream?.downMs).to.equal(downMs);
      expect(upstream?.isLinked).to.equal(downMs === 0);
    });
  }

  it('recognizes an initial sync in progress', () => {
    expect(report([...REPLICA, 'master_sync_in_progress:1'])?.upstream?.isSyncing).to.equal(true);
  });

  it('reads priority 0', () => {
    expect(report([...REPLICA, 'slave_priority:0'])?.priority).to.equal(0);
  });

  it('lists the addresses that replicas announce, without those that cannot be reached', () => {
    const lines = [
      'connected_slaves:4',
      'slave0:ip=10.0.0.6,port=6379,state=online,offset=42,lag=0',
      'slave1:ip=::1,port=6380,state=online,offset=42,lag=0',
      'slave2:ip=10.0.0.7,port=0,state=wait_bgsave,offset=0,lag=0',
      'slave3:port=6379',
      'slave4:ip=10.0.0.8,port=99999',
      'slave5:ip=x y,port=7000,state=online',
    ];
    expect(report([...MASTER, ...lines])?.replicas).to.deep.equal(['10.0.0.6:6379', '[::1]:6380']);
  });

  it('puts an IPv6 master in brackets', () => {
    expect(report([...REPLICA, 'master_host:2001:db8::5'])?.upstream?.master).to.equal('[2001:db8::5]:6379');
  });

  it('has no position without a lineage or an offset', () => {
    expect(report([...MASTER, 'master_repl_offset:-1'])?.position).to.equal(null);
    expect(report([...MASTER, `master_replid:${NONE}`])?.position).to.equal(null);
    expect(report(['role:master'])?.position).to.equal(null);
  });

  const malformed = [
    'slave_priority:-01',
    'slave_priority:x',
    'master_repl_offset:-5',
    'slave_repl_offset:1e9',
    'master_replid:',
    `master_replid:${'a'.repeat(300)}`,
    'master_replid2:x y',
    'second_repl_offset:0x1',
  ];
  for (const line of malformed) {
    it(`reports a fault for a server that reports ${line.slice(0, 40)}`, () => {
      const { result } = failure([...REPLICA, line]);
      expect(result.kind === 'faulty' && result.detail).to.match(
        /^returned an invalid INFO field: "(master|slave|second)_/,
      );
      expect(result.kind === 'faulty' && result.detail.length).to.be.below(310);
    });
  }

  for (const host of ['x'.repeat(300), 'no address', '', 'fe80::1%eth0']) {
    it(`recognizes a replica of another server when it follows "${host.slice(0, 20)}"`, () => {
      expect(report([...REPLICA, `master_host:${host}`])?.upstream?.master).to.equal('not-an-address.invalid:6379');
    });
  }

  it('reports a fault if the reply has no role', () => {
    expect(failure([]).why).to.equal('does not report its role in INFO');
    expect(failure(['role:sentinel']).result).to.include({ kind: 'faulty', fault: 'other-engine' });
  });
});

/** Later lines win over earlier ones. */
function read(lines: readonly string[]): ReplicationReport | Failure {
  return reportOf(parseInfo(lines.join('\r\n')), CONTEXT);
}

function report(lines: readonly string[]): ReplicationReport | null {
  const found = read(lines);
  return found.kind === 'failure' ? null : found;
}

function failure(lines: readonly string[]): Failure {
  const found = read(lines);
  if (found.kind !== 'failure') throw new Error('no fault was found');
  return found;
}
