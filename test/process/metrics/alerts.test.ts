import { expect } from 'chai';
import { parse } from 'yaml';
import { serverId, type GroupSnapshot } from '../../../sentinel/index.js';
import type { BackupSummary } from '../../../src/api/backups.js';
import type { FenceAttempt } from '../../../src/host/fence/method.js';
import { Metrics } from '../../../src/ports/metrics/metrics.js';
import { createManualTimers } from '../../kit/manual-timers.js';
import { createFakeSupervisor } from '../../kit/monitor/fake-supervisor.js';
import { inlineCode } from '../../kit/source/markdown.js';
import { sampleSnapshot, sampleView } from '../../kit/monitor/sample-snapshot.js';
import { readText } from '../../kit/source/source-tree.js';
import { viewOf } from '../../kit/worlds/lab.js';
import { AlertTrial } from '../../kit/monitor/alert-trial.js';

const DAY_MS = 86_400_000;
const LEASE = { isOn: true, localMonitor: null, heldMs: null, promises: [] };
const HEALTHY = sampleSnapshot({ lease: LEASE });
const [MASTER, REPLICA] = [serverId('10.0.0.5:6379'), serverId('10.0.0.6:6379')];

/** The state that a monitor reports. */
interface Report {
  readonly snapshot?: Partial<GroupSnapshot>;
  readonly isWritable?: boolean;
  readonly methods?: readonly FenceAttempt[];
  /** The number of events queued for a webhook. */
  readonly pending?: number;
  readonly backup?: BackupSummary;
  /** When the monitor's own certificate expires. */
  readonly endUnixMs?: number;
  readonly readers?: 'nowhere';
}

async function scrapeOf({
  snapshot = {},
  isWritable = true,
  methods = [],
  pending = 0,
  backup,
  endUnixMs = 365 * DAY_MS,
  readers,
}: Report): Promise<string> {
  const supervisor = createFakeSupervisor([{ ...HEALTHY, ...snapshot }], {
    notifications: () => [{ channel: 'webhook', pending, sender: null, last_sent_at: null, problem: null }],
    statistics: () => ({ probeMs: new Map(), backup }),
    settings: () => ({
      engine: 'redis',
      quorum: null,
      downAfterMs: 5000,
      parallelSyncs: 1,
      ...(readers && { readerAddresses: [{ address: '10.0.0.101' }] }),
    }),
    listenToFenceAttempts: (listener) => {
      queueMicrotask(() => methods.forEach((method) => listener('telemetry', method)));
      return () => undefined;
    },
  });
  const certificates = {
    ofMonitor: () => [{ kind: 'file', name: 'monitor.tls.cert_file', endUnixMs } as const],
    ofGroup: () => [],
  };
  const metrics = new Metrics({
    supervisor,
    certificates,
    limits: { counts: () => new Map() },
    timers: createManualTimers(),
  });
  await Promise.resolve();
  const text = await metrics.text();
  metrics.close();
  const name = 'quorate_master_writable';
  const others = text.split('\n\n').filter((family) => !family.startsWith(`# HELP ${name} `));
  const gauge = `# HELP ${name} ...\n# TYPE ${name} gauge\n${name}{group="telemetry"} ${Number(isWritable)}\n`;
  return [...others.map((family) => family.trimEnd()), gauge].join('\n\n');
}

const serversWhere = (server: string, changes: Partial<GroupSnapshot['servers'][number]>) =>
  HEALTHY.servers.map((each) => (each.server === server ? { ...each, ...changes } : each));
const monitorsWithout = (host: string) =>
  HEALTHY.monitors.map((each) => (each.monitor.startsWith(host) ? { ...each, isLive: false } : each));
const backup = { last_good_at: null, last_verified_at: null, interval_seconds: 300, problem: 'It failed.' };
const views = [
  { monitor: HEALTHY.self, view: viewOf(MASTER, { concerns: [{ word: 'archiving fails', text: null }] }) },
];
const refusing: Report = { isWritable: false };
const partitioned: Report = {
  snapshot: { hasQuorum: false, monitors: monitorsWithout('10.0.0.6') },
  isWritable: false,
};
const masterDown: Report = { snapshot: { servers: serversWhere(MASTER, { isOdown: true }) }, isWritable: false };
const replicaDown: Report = { snapshot: { servers: serversWhere(REPLICA, { isSdown: true }) } };
const noMaster: Report = { snapshot: sampleSnapshot({ master: null }) };
const successor: Report = { snapshot: sampleSnapshot({ lease: LEASE, master: REPLICA }) };
const without5: Report = { snapshot: { monitors: monitorsWithout('10.0.0.5') } };
const without6: Report = { snapshot: { monitors: monitorsWithout('10.0.0.6') } };
const without: Report = { snapshot: { virtualAddress: 'free' } };
const notSaved = sampleView({ divergence: { kind: 'failed', reason: 'disk full' } });
const diverged: Report = {
  snapshot: { servers: serversWhere(REPLICA, { views: [{ monitor: HEALTHY.self, view: notSaved }] }) },
};
const failedMethod: FenceAttempt = {
  server: MASTER,
  method: 'stop',
  result: 'failed',
  detail: 'permission denied',
  durationMs: 1,
};

/**
 * The fault, what each of the three monitors reports from then on (null: no response), and the alerts that are firing
 * after each number of seconds.
 */
const FAULTS: readonly (readonly [string, readonly (Report | null)[], Readonly<Record<number, readonly string[]>>])[] =
  [
    [
      'every monitor reports that the master refuses writes',
      [refusing, refusing, refusing],
      { 10: [], 15: ['QuorateNoWrites'] },
    ],
    ['one monitor reports that the master refuses writes', [refusing, {}, refusing], { 60: [] }],
    [
      'all monitors are partitioned',
      [partitioned, partitioned, partitioned],
      { 10: [], 15: ['QuorateNoQuorum', 'QuorateNoWrites'] },
    ],
    ['one monitor is partitioned', [without6, partitioned, without6], { 295: [], 300: ['QuorateMonitorMissing'] }],
    [
      'the master is down and remains the master',
      [masterDown, masterDown, masterDown],
      { 15: ['QuorateNoWrites'], 30: ['QuorateNoWrites', 'QuorateMasterNotReplaced'] },
    ],
    ['there is no master', [noMaster, noMaster, noMaster], { 25: [], 30: ['QuorateNotOneMaster'] }],
    ['two monitors report different masters', [{}, successor, {}], { 25: [], 30: ['QuorateNotOneMaster'] }],
    ['the master loses its local monitor', [null, without5, without5], { 10: [], 15: ['QuorateUnfenceable'] }],
    ['only one peer can reach the local monitor of the master', [null, without5, {}], { 60: [] }],
    ['a replica loses its local monitor', [without6, null, without6], { 295: [], 300: ['QuorateMonitorMissing'] }],
    ['one host takes the address', [without, { snapshot: { virtualAddress: 'held' } }, without], { 60: [] }],
    [
      'the address cannot be claimed',
      [{ snapshot: { virtualAddress: 'claiming' } }, without, without],
      { 25: [], 30: ['QuorateAddressMissing'] },
    ],
    ['no host is left for readers', [{ readers: 'nowhere' }, {}, {}], { 25: [], 30: ['QuorateAddressMissing'] }],
    ["a monitor's certificate has 15 days left", [{ endUnixMs: 15 * DAY_MS }, {}, {}], { 900: [] }],
    [
      "a monitor's certificate has 13 days left",
      [{ endUnixMs: 13 * DAY_MS }, {}, {}],
      { 895: [], 900: ['QuorateCertificateExpiring'] },
    ],
    ['no monitor answers', [null, null, null], { 55: [], 60: ['QuorateNoMonitor'] }],
    ['a fence fails for the first time', [{ methods: [failedMethod] }, {}, {}], { 0: ['QuorateFenceFailed'] }],
    ['a replica is down', [replicaDown, replicaDown, replicaDown], { 295: [], 300: ['QuorateServerDown'] }],
    ['diverged writes cannot be saved', [diverged, {}, {}], { 55: [], 60: ['QuorateDivergedWritesNotSaved'] }],
    [
      'backups begin to fail',
      [{ backup }, {}, {}],
      { 895: [], 900: ['QuorateBackupFailing'], 1500: ['QuorateBackupTooOld', 'QuorateBackupFailing'] },
    ],
    [
      'archiving begins to fail',
      [{ snapshot: { servers: serversWhere(MASTER, { views }) } }, {}, {}],
      { 295: [], 300: ['QuorateArchivingFailing'] },
    ],
    [
      'a webhook stops accepting events',
      [{ pending: 3 }, { pending: 3 }, null],
      { 895: [], 900: ['QuorateNotificationsPending'] },
    ],
  ];

describe('the alerts of conf/prometheus/quorate.rules.yml', () => {
  for (const [fault, reports, firing] of FAULTS) {
    const last = Object.entries(firing).at(-1) ?? [];
    it(`have ${last[1]?.join(' and ') || 'none'} firing ${last[0]} s after ${fault}`, async () => {
      const trial = new AlertTrial(5);
      const scrape = async (each: readonly (Report | null)[]) => {
        const [a = null, b = null, c = null] = await Promise.all(
          each.map(async (report) => report && (await scrapeOf(report))),
        );
        trial.scrape({ a, b, c });
      };
      await scrape([{}, {}, {}]);
      trial.stay(60);
      trial.expectFiring([]);
      await scrape(reports);
      let elapsed = 0;
      for (const [seconds, alerts] of Object.entries(firing)) {
        trial.stay(Number(seconds) - elapsed);
        elapsed = Number(seconds);
        trial.expectFiring(alerts);
      }
      await trial.judge();
    });
  }

  it('are all documented in docs/reference/metrics.md', () => {
    const rules = parse(readText('conf/prometheus/quorate.rules.yml')) as {
      readonly groups: readonly { readonly rules: readonly { readonly alert: string }[] }[];
    };
    const names = rules.groups.flatMap((group) => group.rules.map(({ alert }) => alert));
    const explained = inlineCode(readText('docs/reference/metrics.md')).filter((code) => /^Quorate[A-Z]/.test(code));
    expect(explained).to.have.members(names);
  });
});
