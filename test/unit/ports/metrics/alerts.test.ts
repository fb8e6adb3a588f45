import { expect } from 'chai';
import { parse } from 'yaml';
import { serverId, type GroupSnapshot } from '../../../../sentinel/index.js';
import type { FenceAttempt } from '../../../../src/host/fence/method.js';
import { createMetrics } from '../../../../src/ports/metrics/metrics.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { createFakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { inlineCode } from '../../../kit/source/markdown.js';
import { sampleSnapshot, sampleView } from '../../../kit/monitor/sample-snapshot.js';
import { readText } from '../../../kit/source/source-tree.js';
import { AlertTrial } from './alert-trial.js';

const LEASE = { isOn: true, localMonitor: null, heldMs: null, promises: [] };
const WELL = sampleSnapshot({ lease: LEASE });
const [MASTER, REPLICA] = [serverId('10.0.0.5:6379'), serverId('10.0.0.6:6379')];

/** The state that a monitor reports. */
interface Word {
  readonly snapshot?: Partial<GroupSnapshot>;
  readonly takesWrites?: boolean;
  readonly methods?: readonly FenceAttempt[];
  /** How many events wait for a webhook. */
  readonly waiting?: number;
}

/** The answer of a monitor to a scrape. */
async function answerOf({ snapshot = {}, takesWrites = true, methods = [], waiting = 0 }: Word): Promise<string> {
  const supervisor = createFakeSupervisor([{ ...WELL, ...snapshot }], {
    notifications: () => [{ channel: 'webhook', waiting, sender: null, last_sent_at: null, problem: null }],
    listenToFenceAttempts: (listener) => {
      queueMicrotask(() => methods.forEach((method) => listener('telemetry', method)));
      return () => undefined;
    },
  });
  const metrics = createMetrics({ supervisor, limits: { counts: () => new Map() }, timers: createManualTimers() });
  await Promise.resolve();
  const text = await metrics.text();
  metrics.close();
  const name = 'quorate_master_takes_writes';
  const others = text.split('\n\n').filter((family) => !family.startsWith(`# HELP ${name} `));
  const gauge = `# HELP ${name} ...\n# TYPE ${name} gauge\n${name}{group="telemetry"} ${Number(takesWrites)}\n`;
  return [...others.map((family) => family.trimEnd()), gauge].join('\n\n');
}

const serversWhere = (server: string, changes: Partial<GroupSnapshot['servers'][number]>) =>
  WELL.servers.map((each) => (each.server === server ? { ...each, ...changes } : each));
const monitorsWithout = (host: string) =>
  WELL.monitors.map((each) => (each.monitor.startsWith(host) ? { ...each, isLive: false } : each));
const refusing: Word = { takesWrites: false };
const cutOff: Word = { snapshot: { hasQuorum: false, monitors: monitorsWithout('10.0.0.6') }, takesWrites: false };
const masterDown: Word = { snapshot: { servers: serversWhere(MASTER, { isOdown: true }) }, takesWrites: false };
const replicaDown: Word = { snapshot: { servers: serversWhere(REPLICA, { isSdown: true }) } };
const headless: Word = { snapshot: sampleSnapshot({ master: null }) };
const successor: Word = { snapshot: sampleSnapshot({ lease: LEASE, master: REPLICA }) };
const without5: Word = { snapshot: { monitors: monitorsWithout('10.0.0.5') } };
const without6: Word = { snapshot: { monitors: monitorsWithout('10.0.0.6') } };
const notKept = sampleView({ divergence: { kind: 'failed', reason: 'no room' } });
const historyLeft: Word = {
  snapshot: { servers: serversWhere(REPLICA, { views: [{ monitor: WELL.self, view: notKept }] }) },
};
const failedMethod: FenceAttempt = {
  server: MASTER,
  method: 'stop',
  result: 'failed',
  detail: 'no right',
  durationMs: 1,
};

/**
 * The reports of the three monitors from one second on (null: no answer), and the alerts that fire after this number of
 * seconds.
 */
const FAULTS: readonly (readonly [string, readonly (Word | null)[], Readonly<Record<number, readonly string[]>>])[] = [
  [
    'every monitor says that the master refuses writes',
    [refusing, refusing, refusing],
    { 10: [], 15: ['QuorateNoWrites'] },
  ],
  ['one monitor believes that the master refuses writes', [refusing, {}, refusing], { 60: [] }],
  ['all monitors are cut off', [cutOff, cutOff, cutOff], { 10: [], 15: ['QuorateNoQuorum', 'QuorateNoWrites'] }],
  ['one monitor is cut off', [without6, cutOff, without6], { 295: [], 300: ['QuorateMonitorMissing'] }],
  [
    'the master is down and remains the master',
    [masterDown, masterDown, masterDown],
    { 15: ['QuorateNoWrites'], 30: ['QuorateNoWrites', 'QuorateNotReplaced'] },
  ],
  ['there is no master', [headless, headless, headless], { 25: [], 30: ['QuorateNotOneMaster'] }],
  ['two monitors name two masters', [{}, successor, {}], { 25: [], 30: ['QuorateNotOneMaster'] }],
  ['the monitor of the master dies', [null, without5, without5], { 10: [], 15: ['QuorateUnfenceable'] }],
  ['only one other hears the monitor of the master', [null, without5, {}], { 60: [] }],
  ['the monitor of a replica dies', [without6, null, without6], { 295: [], 300: ['QuorateMonitorMissing'] }],
  ['no monitor answers', [null, null, null], { 55: [], 60: ['QuorateNoMonitor'] }],
  ['a fence fails for the first time', [{ methods: [failedMethod] }, {}, {}], { 0: ['QuorateFenceFailed'] }],
  ['a replica is down', [replicaDown, replicaDown, replicaDown], { 295: [], 300: ['QuorateServerDown'] }],
  ['a history is not kept', [historyLeft, {}, {}], { 55: [], 60: ['QuorateDivergedWritesNotSaved'] }],
  ['a webhook stops taking events', [{ waiting: 3 }, { waiting: 3 }, null], { 895: [], 900: ['QuorateEventsWait'] }],
];

describe('the alerts of conf/prometheus/quorate.rules.yml', () => {
  for (const [fault, words, firing] of FAULTS) {
    const last = Object.entries(firing).at(-1) ?? [];
    it(`have ${last[1]?.join(' and ') || 'none'} firing ${last[0]} s after ${fault}`, async () => {
      const trial = new AlertTrial(5);
      const scrape = async (each: readonly (Word | null)[]) => {
        const [a = null, b = null, c = null] = await Promise.all(
          each.map(async (word) => word && (await answerOf(word))),
        );
        trial.scrape({ a, b, c });
      };
      await scrape([{}, {}, {}]);
      trial.stay(60);
      trial.expectFiring([]);
      await scrape(words);
      let elapsed = 0;
      for (const [seconds, alerts] of Object.entries(firing)) {
        trial.stay(Number(seconds) - elapsed);
        elapsed = Number(seconds);
        trial.expectFiring(alerts);
      }
      await trial.judge();
    });
  }

  it('are all explained in docs/reference/metrics.md', () => {
    const rules = parse(readText('conf/prometheus/quorate.rules.yml')) as {
      readonly groups: readonly { readonly rules: readonly { readonly alert: string }[] }[];
    };
    const names = rules.groups.flatMap((group) => group.rules.map(({ alert }) => alert));
    const explained = inlineCode(readText('docs/reference/metrics.md')).filter((code) => /^Quorate[A-Z]/.test(code));
    expect(explained).to.have.members(names);
  });
});
