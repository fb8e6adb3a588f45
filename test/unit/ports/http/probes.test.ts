import { expect } from 'chai';
import { monitorId, serverId, type GroupSnapshot, type ServerSnapshot, type View } from '../../../../sentinel/index.js';
import { sampleMonitor, sampleSnapshot, sampleServer, sampleView } from '../../../kit/monitor/sample-snapshot.js';
import { ask } from '../../../kit/monitor/http-bed.js';
import { errorOf, useHttpBed } from './use-http-bed.js';

const SELF = monitorId('10.0.0.5:26379');
const OWN = serverId('10.0.0.5:6379');
const OTHER = serverId('10.0.0.6:6379');
const LEASE = { isOn: true, localMonitor: SELF, heldMs: 3000, promises: [] };

interface Changes {
  readonly snapshot?: Partial<GroupSnapshot>;
  readonly server?: Partial<ServerSnapshot>;
  /** The responding monitor's view of its local server. */
  readonly view?: Partial<View>;
}

/** The local server is the master, and its monitor holds the lease. */
function asMaster({ snapshot = {}, server = {}, view = {} }: Changes = {}): GroupSnapshot {
  return sampleSnapshot({ lease: LEASE, servers: [ownServer({ role: 'master', ...server }, view)], ...snapshot });
}

function asReplica({ snapshot = {}, server = {}, view = {} }: Changes = {}): GroupSnapshot {
  const own = ownServer({ role: 'replica', lagBytes: 2_000_000, ...server }, { follows: OTHER, ...view });
  const lease = { ...LEASE, localMonitor: monitorId('10.0.0.6:26379') };
  return sampleSnapshot({ master: OTHER, lease, servers: [own, sampleServer({ server: OTHER })], ...snapshot });
}

function ownServer(server: Partial<ServerSnapshot>, view: Partial<View>): ServerSnapshot {
  const seen = sampleView({ role: server.role ?? null, ...view });
  return sampleServer({ server: OWN, views: [{ monitor: SELF, view: seen }], ...server });
}

const GONE: Changes = { view: { isDown: true, evidence: 'refused' } };
const CUT_OFF: Changes = { snapshot: { hasQuorum: false } };
const UNLEASED = { ...LEASE, heldMs: null };
const NO_LEASES = { isOn: false, localMonitor: null, heldMs: null, promises: [] };
const ARBITER = monitorId('10.0.0.9:26379');

const PROBES = ['primary', 'replica', 'read-only', 'readiness', 'health'];
const AS_MASTER = 'primary read-only readiness health';
const AS_REPLICA = 'replica read-only readiness health';

/** The local server, the probes that it passes, and the response to a ping. */
const CASES: readonly (readonly [what: string, snapshot: GroupSnapshot, passes: string, word: PingWord])[] = [
  ['a master with a lease', asMaster(), AS_MASTER, 'ok'],
  ['a master of a group without leases', asMaster({ snapshot: { lease: NO_LEASES } }), AS_MASTER, 'ok'],
  ['a master during a switchover', asMaster({ snapshot: { phase: 'switchover', target: OTHER } }), AS_MASTER, 'ok'],
  ['a master that is silent for a moment', asMaster({ view: { evidence: 'silent' } }), AS_MASTER, 'ok'],
  ['a master that is not open yet', asMaster({ snapshot: { lease: UNLEASED } }), 'read-only health', 'standby'],
  [
    'a master that is fenced',
    asMaster({
      snapshot: { lease: UNLEASED, writeStop: { cause: 'no-lease' } },
      view: { evidence: 'fenced', isDown: true },
    }),
    'read-only health',
    'standby',
  ],
  [
    'a master with too few replicas',
    asMaster({ snapshot: { writeStop: { cause: 'few-replicas', linked: 0, needed: 1 } } }),
    'read-only health',
    'standby',
  ],
  ['a master without quorum', asMaster(CUT_OFF), 'health', 'standby'],
  ['a master that is being replaced', asMaster({ snapshot: { phase: 'promoting' } }), 'health', 'standby'],
  ['a former master that has just been demoted', asMaster({ view: { role: 'replica' } }), 'health', 'standby'],
  ['a master that hangs', asMaster({ view: { evidence: 'silent', isDown: true } }), '', 'down'],
  ['a master whose process has ended', asMaster(GONE), '', 'down'],
  ['a replica', asReplica(), AS_REPLICA, 'standby'],
  ['a replica without a link', asReplica({ view: { isLinked: false } }), 'health', 'standby'],
  ['a replica that copies the data', asReplica({ view: { isSyncing: true } }), 'health', 'standby'],
  ['a replica of another master', asReplica({ server: { status: { kind: 'followsAnother' } } }), 'health', 'standby'],
  ['a replica without quorum', asReplica(CUT_OFF), 'health', 'standby'],
  ['a returned master that does not follow yet', asReplica({ view: { role: 'master' } }), 'health', 'standby'],
  ['a replica that loads its data', asReplica({ view: { evidence: 'loading' } }), '', 'down'],
  ['a replica whose process has ended', asReplica(GONE), '', 'down'],
  ['no server', asReplica({ snapshot: { self: ARBITER } }), '', 'down'],
  [
    'two servers',
    asMaster({ snapshot: { servers: [ownServer({}, {}), sampleServer({ server: serverId('10.0.0.5:6380') })] } }),
    '',
    'down',
  ],
];

type PingWord = keyof typeof PING_STATUSES;

/** The status codes of `/v2/ping/net/:netid/` and of its `se/` variant. */
const PING_STATUSES = { ok: [200, 200], standby: [200, 503], down: [503, 503] };

describe('the probes for load balancers', () => {
  const bed = useHttpBed();

  const statusOf = async (path: string, method = 'GET') => (await ask(bed, path, { method })).status;

  for (const [what, snapshot, passes, word] of CASES) {
    it(`return 200 for ${passes || 'nothing'} with ${what}, and ${word} to a ping`, async () => {
      bed.supervisor.snapshots = [snapshot];
      const statuses = await Promise.all(PROBES.map((name) => statusOf(`/${name}`)));
      expect(PROBES.filter((_, place) => statuses[place] === 200).join(' ')).to.equal(passes);
      expect(statuses.every((status) => status === 200 || status === 503)).to.equal(true);
      const pings = [await ask(bed, '/v2/ping/net/telemetry/'), await ask(bed, '/v2/ping/net/telemetry/se/')];
      expect(pings.map(({ status }) => status)).to.deep.equal(PING_STATUSES[word]);
      expect(pings.map(({ text }) => text)).to.deep.equal([word, word]);
      expect(await statusOf('/liveness')).to.equal(200);
    });
  }

  it('have three aliases for /primary', async () => {
    for (const [snapshot, status] of [
      [asMaster(), 200],
      [asReplica(), 503],
    ] as const) {
      bed.supervisor.snapshots = [snapshot];
      for (const path of ['/master', '/leader', '/read-write']) expect(await statusOf(path), path).to.equal(status);
    }
  });

  for (const [lag, status] of [
    ['2000000', 200],
    ['1999999', 503],
    ['2MB', 200],
    ['1MB', 503],
    ['0', 503],
    ['', 400],
    ['-1', 400],
    ['10 apples', 400],
  ] as const) {
    it(`return ${status} for a replica that is 2 MB behind, with lag=${lag}`, async () => {
      bed.supervisor.snapshots = [asReplica()];
      const paths = ['/replica', '/read-only', '/readiness'].map((path) => `${path}?lag=${encodeURIComponent(lag)}`);
      expect(await Promise.all(paths.map((path) => statusOf(path)))).to.deep.equal([status, status, status]);
    });
  }

  it('keep readers away from a replica in never_read, which stays ready', async () => {
    const { supervisor } = bed;
    supervisor.snapshots = [asReplica()];
    const given = supervisor.settings('telemetry');
    supervisor.settings = () => given && { ...given, neverRead: [OWN] };
    const statuses = await Promise.all(['/replica', '/read-only', '/readiness'].map((path) => statusOf(path)));
    expect(statuses).to.deep.equal([503, 503, 200]);
  });

  it('fail a lag limit if the lag is unknown', async () => {
    bed.supervisor.snapshots = [asReplica({ server: { lagBytes: null } })];
    expect([await statusOf('/replica'), await statusOf('/replica?lag=1GB')]).to.deep.equal([200, 503]);
  });

  it('describe the local server in the body', async () => {
    bed.supervisor.snapshots = [asReplica({ server: { status: { kind: 'linkDown' } }, view: { isLinked: false } })];
    expect((await ask(bed, '/replica')).json).to.deep.equal({
      group: 'telemetry',
      state: 'degraded',
      server: '10.0.0.5:6379',
      role: 'replica',
      lag_bytes: 2_000_000,
      text: 'link down',
    });
  });

  it('default to the first group', async () => {
    bed.supervisor.snapshots = [
      asMaster(),
      asReplica({ snapshot: { group: 'events' } }),
      asMaster({ snapshot: { group: '2' } }),
    ];
    expect(await statusOf('/primary')).to.equal(200);
    expect(await statusOf('/primary?group=events')).to.equal(503);
    expect((await ask(bed, '/v2/ping/net/events/')).text).to.equal('standby');
    // A group name takes precedence over an index.
    expect((await ask(bed, '/v2/ping/net/2/')).text).to.equal('ok');
    expect((await ask(bed, '/v2/ping/net/3')).text).to.equal('ok');
  });

  for (const path of [
    '/primary?group=nope',
    '/liveness?group=',
    '/v2/ping/net/nope/',
    '/v2/ping/net/0',
    '/v2/ping/net/2/se/',
  ]) {
    it(`return 404 for the unknown group in ${path}`, async () => {
      bed.supervisor.snapshots = [asMaster()];
      expect(errorOf(await ask(bed, path))).to.include({ status: 404, code: 'E_UNKNOWN_GROUP' });
    });
  }

  for (const [path, problem] of [
    ['/primary?group[]=events', 'unknown query parameter "group[]"'],
    ['/replica?lag=1MB&lag=2MB', 'duplicate query parameter "lag"'],
    ['/liveness?verbose', 'unknown query parameter "verbose"'],
    ['/v2/ping/net/1?group=events', 'unknown query parameter "group"'],
  ] as const) {
    it(`return 400 for ${path}`, async () => {
      bed.supervisor.snapshots = [asMaster()];
      expect(errorOf(await ask(bed, path))).to.include({ status: 400, code: 'E_USAGE', message: problem });
    });
  }

  it('return the same status without a body for HEAD and OPTIONS, and reject other methods', async () => {
    for (const [snapshot, status] of [
      [asMaster(), 200],
      [asReplica(), 503],
    ] as const) {
      bed.supervisor.snapshots = [snapshot];
      for (const method of ['HEAD', 'OPTIONS']) {
        for (const path of ['/primary', '/v2/ping/net/1/se/']) {
          const reply = await ask(bed, path, { method });
          expect([reply.status, reply.text]).to.deep.equal([status, '']);
        }
      }
    }
    const refused = await ask(bed, '/primary', { method: 'POST' });
    expect([refused.status, refused.headers['allow']]).to.deep.equal([405, 'GET, HEAD, OPTIONS']);
  });

  it('accept any host name', async () => {
    bed.supervisor.snapshots = [asMaster({ snapshot: { monitors: [sampleMonitor({ isSelf: true })] } })];
    const headers = { Host: 'redis.example' };
    expect((await ask(bed, '/primary', { headers })).status).to.equal(200);
    expect((await ask(bed, '/v2/ping/net/1/', { headers })).status).to.equal(200);
  });
});

describe('a port for the health checks of Patroni', () => {
  const bed = useHttpBed({ patroni: { port: 0, group: 'telemetry', tags: ['site=east'] } });
  const statusOf = async (path: string, method = 'GET') => (await ask(bed, path, { method })).status;

  const PRIMARY = '/ /primary /master /leader /read-write';
  const SYNC = '/sync /synchronous /quorum';
  const ASYNC = '/async /asynchronous';
  const READ_SYNC = '/read-only-sync /read-only-quorum';
  const UP = '/health /liveness';
  const ALL = `${PRIMARY} /replica /read-only ${SYNC} ${ASYNC} ${READ_SYNC} /standby-leader /readiness ${UP}`.split(
    ' ',
  );
  const OF_MASTER = `${PRIMARY} /read-only ${READ_SYNC} /readiness ${UP}`;
  const waiting = { writeStop: { cause: 'few-replicas', linked: 0, needed: 1 } } as const;

  for (const [what, snapshot, passes] of [
    ['a master', asMaster(), OF_MASTER],
    ['a master that waits for its synchronous replica', asMaster({ snapshot: waiting }), OF_MASTER],
    ['a master without a lease', asMaster({ snapshot: { ...waiting, lease: UNLEASED } }), UP],
    ['an asynchronous replica', asReplica(), `/replica /read-only ${ASYNC} /readiness ${UP}`],
    [
      'a synchronous replica',
      asReplica({ server: { isSynchronous: true } }),
      `/replica /read-only ${SYNC} ${READ_SYNC} /readiness ${UP}`,
    ],
    [
      'a replica that has lost its master',
      asReplica({ server: { isSynchronous: true }, view: { isLinked: false } }),
      `/replica /read-only ${ASYNC} ${UP}`,
    ],
    ['a former master that has not been demoted', asReplica({ view: { role: 'master' } }), UP],
    ['a server that is down', asReplica(GONE), '/liveness'],
  ] as const) {
    it(`describes ${what}`, async () => {
      bed.supervisor.snapshots = [asMaster({ snapshot: { group: 'first' } }), snapshot];
      for (const method of ['GET', 'HEAD', 'OPTIONS']) {
        const statuses = await Promise.all(ALL.map((path) => statusOf(path, method)));
        expect(statuses, method).to.deep.equal(ALL.map((path) => (passes.split(' ').includes(path) ? 200 : 503)));
      }
    });
  }

  it('passes /sync on only as many quorum standbys as a commit waits for', async () => {
    const { servers, ...snapshot } = asReplica({ server: { isSynchronous: true } });
    for (const [required, isLinked, statuses] of [
      [1, true, [503, 200, 200]],
      [1, false, [200, 503, 200]],
      [2, true, [200, 503, 200]],
    ] as const) {
      const first = sampleServer({ server: serverId('10.0.0.4:6379'), isSynchronous: true, isLinked });
      const acknowledgements = { required, guaranteed: required };
      bed.supervisor.snapshots = [{ ...snapshot, acknowledgements, servers: [...servers, first] }];
      expect(await Promise.all(['/sync', '/async', '/quorum'].map((path) => statusOf(path)))).to.deep.equal(statuses);
    }
  });

  it('reads parameters as Patroni does, and serves nothing else', async () => {
    bed.supervisor.snapshots = [asReplica({ server: { lagBytes: 2_050_000 } })];
    for (const [path, status] of Object.entries({
      '/replica?lag=2MB': 200,
      '/replica?lag=2000kB': 503,
      '/async?lag=2049999': 503,
      '/replica/?lag=much&unknown=1': 200,
      '/replica?tag_site=east&replication_state=streaming': 200,
      '/replica?tag_site=west': 503,
      '/readiness?tag_site=west': 200,
      '/metrics': 404,
      '/api/v1/config': 404,
    }))
      expect(await statusOf(path), path).to.equal(status);
  });
});
