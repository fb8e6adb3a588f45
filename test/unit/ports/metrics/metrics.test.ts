import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { epoch, serverId, type GroupSnapshot } from '../../../../sentinel/index.js';
import { METRICS, type Metric } from '../../../../src/ports/metrics/definitions.js';
import { Metrics } from '../../../../src/ports/metrics/metrics.js';
import { eventNames } from '../../../../src/texts/events.js';
import { createManualTimers, type ManualTimers } from '../../../kit/manual-timers.js';
import { createFakeSupervisor, type FakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { NOW_UNIX_MS, sampleSnapshot, sampleServer } from '../../../kit/monitor/sample-snapshot.js';
import { parseExposition, type Family } from './exposition.js';

const limits = { counts: () => new Map([['time', 3] as const]) };
const certificates = { ofMonitor: () => [], ofGroup: () => [] };
const DOCS = new URL('../../../../docs/reference/metrics.md', import.meta.url);

const TABLE = /^## (.+)\n\n\| name \| type \|.*\n(?:\|.*\n)*/gm;

function regenerate(page: string): string {
  const row = ({ name, kind, labels, help }: Metric) => `| \`${name}\` | ${kind} | ${labels.join(', ')} | ${help} |\n`;
  return page.replace(TABLE, (_table, section: string) => {
    const rows = (METRICS[section] ?? []).map(row).join('');
    return `## ${section}\n\n| name | type | labels | description |\n| --- | --- | --- | --- |\n${rows}`;
  });
}

if (process.env['UPDATE_DOCS'] === '1') writeFileSync(DOCS, regenerate(readFileSync(DOCS, 'utf8')));

describe('the metrics', () => {
  let supervisor: FakeSupervisor;
  let metrics: Metrics;
  let timers: ManualTimers;

  beforeEach(() => {
    supervisor = createFakeSupervisor();
    timers = createManualTimers();
    metrics = new Metrics({ supervisor, limits, certificates, timers });
  });

  afterEach(() => metrics.close());

  const scrape = async () => new Map(parseExposition(await metrics.text()).map((family) => [family.name, family]));
  const valueOf = async (name: string, labels: Record<string, string>) => {
    const family = (await scrape()).get(name);
    return family?.samples.find((sample) => isSubset(labels, sample.labels))?.value;
  };

  it('are in the text format, and follow the Prometheus naming conventions', async () => {
    expect(metrics.contentType).to.equal('text/plain; version=0.0.4; charset=utf-8');
    for (const { name, kind, help } of (await scrape()).values()) {
      expect(name).to.match(/^(quorate|process)_[a-z_]+$/);
      expect(help, name).to.match(/\.$/);
      if (kind === 'counter') expect(name).to.match(/_total$/);
      expect(name).not.to.match(/_(ms|milliseconds|minutes|kilobytes)(_|$)/);
    }
  });

  it('have histograms without the group, if there are many', async () => {
    const [first] = supervisor.snapshots;
    supervisor.snapshots = Array.from({ length: 101 }, (_, n) => ({ ...first!, group: `g${n}` }));
    const failover = { cause: 'master-down', outcome: 'done', phases: [{ phase: 'election', durationMs: 20 }] };
    for (const group of ['g1', 'g2']) supervisor.emitEvent(group, { kind: 'failoverEnded', failover } as never);
    const text = await metrics.text();
    expect(text).to.contain('quorate_failover_phase_duration_seconds_count{phase="election"} 2\n');
    expect(text).to.contain('quorate_failovers_total{group="g2",cause="master-down",outcome="done"} 1\n');
    expect(text.match(/^quorate_epoch\{/gm)).to.have.length(101);
  });

  it('describe each group', async () => {
    const group = { group: 'telemetry' };
    expect(await valueOf('quorate_epoch', group)).to.equal(7);
    expect(await valueOf('quorate_group_state_version', group)).to.equal(12);
    expect(await valueOf('quorate_monitors_live', group)).to.equal(3);
    expect(await valueOf('quorate_monitors', group)).to.equal(3);
    expect(await valueOf('quorate_has_quorum', group)).to.equal(1);
    expect(await valueOf('quorate_last_change_timestamp_seconds', group)).to.equal((NOW_UNIX_MS - 50_000) / 1000);
  });

  for (const [what, changes, value] of [
    ['a healthy master', {}, 1],
    ['one that refuses writes', { writeStop: { cause: 'no-lease' } }, 0],
    ['one that this monitor cannot reach', { servers: [sampleServer({ isSdown: true })] }, 0],
    ['a promotion in progress', { phase: 'promoting' }, 0],
    ['no group state yet', { master: null }, 0],
  ] as const) {
    it(`show whether clients can write, with ${what}`, async () => {
      supervisor.snapshots = [sampleSnapshot(changes)];
      expect(await valueOf('quorate_master_writable', { group: 'telemetry' })).to.equal(value);
    });
  }

  it('show why the master refuses writes', async () => {
    supervisor.snapshots = [sampleSnapshot({ writeStop: { cause: 'cannot-save' } })];
    expect(await valueOf('quorate_master_refuses_writes', { group: 'telemetry', cause: 'cannot-save' })).to.equal(1);
  });

  it('show the remaining lease time, unless leases are disabled', async () => {
    const left = async (lease: Partial<GroupSnapshot['lease']>) => {
      supervisor.snapshots = [
        sampleSnapshot({ lease: { isOn: true, localMonitor: null, heldMs: null, promises: [], ...lease } }),
      ];
      return await valueOf('quorate_lease_remaining_seconds', { group: 'telemetry' });
    };
    expect(await left({ heldMs: 1250 })).to.equal(1.25);
    expect(await left({ heldMs: null })).to.equal(0);
    expect(await left({ isOn: false })).to.equal(undefined);
  });

  it('count pending notifications per receiver', async () => {
    const state = { sender: null, last_sent_at: null, problem: null };
    supervisor.notifications = () => [
      { channel: 'ops', pending: 3, ...state },
      { channel: 'archive', pending: 0, ...state },
    ];
    expect(await valueOf('quorate_notifications_pending', { group: 'telemetry', channel: 'ops' })).to.equal(3);
    expect(await valueOf('quorate_notifications_pending', { group: 'telemetry', channel: 'archive' })).to.equal(0);
  });

  it('measure how late timers fire', async () => {
    timers.advance(500);
    const lateMs = timers.nowMs() + 1200;
    timers.nowMs = () => lateMs;
    timers.advance(500);
    const samples = (await scrape()).get('quorate_event_loop_delay_seconds')?.samples;
    const bucket = (le: string) => samples?.find(({ labels }) => labels['le'] === le)?.value;
    expect([bucket('0.001'), bucket('0.5'), bucket('1')]).to.deep.equal([1, 1, 2]);
  });

  it('describe each server', async () => {
    const master = { group: 'telemetry', server: '10.0.0.5:6379' };
    const replica = { group: 'telemetry', server: '10.0.0.6:6379' };
    expect(await valueOf('quorate_server_up', master)).to.equal(1);
    expect(await valueOf('quorate_server_role', { ...master, role: 'master' })).to.equal(1);
    expect(await valueOf('quorate_server_role', { ...master, role: 'replica' })).to.equal(0);
    expect(await valueOf('quorate_server_role', { ...replica, role: 'replica' })).to.equal(1);
    expect(await valueOf('quorate_replica_lag_bytes', replica)).to.equal(17);
    expect(await valueOf('quorate_replica_lag_bytes', master)).to.equal(undefined);
    expect(await valueOf('quorate_probe_duration_seconds', master)).to.equal(0.0025);
    expect(await valueOf('quorate_probe_duration_seconds', replica)).to.equal(undefined);
  });

  it('describe the process', async () => {
    expect(await valueOf('quorate_build_info', { version: '0.1.0', monitor: '10.0.0.5:26379' })).to.equal(1);
    expect(await valueOf('process_start_time_seconds', {})).to.equal(NOW_UNIX_MS / 1000 - 3600);
    expect(await valueOf('process_resident_memory_bytes', {})).to.be.above(1e6);
    expect(await valueOf('process_cpu_seconds_total', {})).to.be.above(0);
  });

  for (const [name, changes] of [
    ['this monitor considers down', { isSdown: true }],
    ['a quorum considers down', { isOdown: true }],
    ['has never responded', { answeredAgoMs: null }],
  ] as const) {
    it(`report as down a server that ${name}`, async () => {
      supervisor.snapshots = [sampleSnapshot({ servers: [sampleServer(changes)] })];
      expect(await valueOf('quorate_server_up', { server: '10.0.0.5:6379' })).to.equal(0);
    });
  }

  it('are refreshed at each scrape, and drop removed servers', async () => {
    await metrics.text();
    const servers = [sampleServer({ server: serverId('10.0.0.9:6379'), role: null })];
    supervisor.snapshots = [sampleSnapshot({ epoch: epoch(8), hasQuorum: false, sinceUnixMs: null, servers })];
    const families = await scrape();
    expect(valuesOf(families.get('quorate_epoch'))).to.deep.equal([8]);
    expect(valuesOf(families.get('quorate_has_quorum'))).to.deep.equal([0]);
    expect(valuesOf(families.get('quorate_last_change_timestamp_seconds'))).to.deep.equal([]);
    expect(families.get('quorate_server_up')?.samples.map(({ labels }) => labels['server'])).to.deep.equal([
      '10.0.0.9:6379',
    ]);
  });

  it('include every counter from the start, so that the first event is an increase', async () => {
    const counters = [...(await scrape()).values()].filter(({ name }) => /^quorate_(?!client_).*_total$/.test(name));
    expect(counters.map(({ name, samples }) => [name, samples.length])).to.deep.equal([
      ['quorate_events_total', eventNames().length],
      ['quorate_failovers_total', 20],
      ['quorate_fence_attempts_total', 18],
    ]);
    expect(counters.flatMap((family) => valuesOf(family) ?? []).filter((value) => value !== 0)).to.deep.equal([]);
  });

  it('count events and failovers, with the duration of each phase', async () => {
    const master = serverId('10.0.0.5:6379');
    expect(await valueOf('quorate_failovers_total', { cause: 'master-down', outcome: 'done' })).to.equal(0);
    expect(await valueOf('quorate_failover_phase_duration_seconds', { phase: 'election', le: '+Inf' })).to.equal(0);
    supervisor.emitEvent('telemetry', { kind: 'masterDown', server: master, agreeing: 2, quorum: 2 });
    supervisor.emitEvent('telemetry', {
      kind: 'failoverEnded',
      epoch: epoch(2),
      failover: {
        cause: 'master-down',
        outcome: 'done',
        phases: [
          { phase: 'election', durationMs: 20 },
          { phase: 'promotion', durationMs: 4 },
        ],
      },
    });
    expect(await valueOf('quorate_events_total', { event: 'master-down' })).to.equal(1);
    expect(await valueOf('quorate_failovers_total', { cause: 'master-down', outcome: 'done' })).to.equal(1);
    const phases = (await scrape()).get('quorate_failover_phase_duration_seconds');
    const election = phases?.samples.filter(({ labels }) => labels['phase'] === 'election') ?? [];
    expect(election.find(({ name }) => name.endsWith('_sum'))?.value).to.equal(0.02);
    expect(election.find(({ labels }) => labels['le'] === '0.025')?.value).to.equal(1);
    expect(election.find(({ labels }) => labels['le'] === '0.01')?.value).to.equal(0);
  });

  it('are independent for two monitors in one process, and stop when closed', async () => {
    const second = new Metrics({ supervisor, limits, certificates, timers });
    expect(supervisor.listeners.size).to.equal(2);
    second.close();
    expect(supervisor.listeners.size).to.equal(1);
    expect(timers.waiting()).to.have.length(1);
    expect(await metrics.text()).to.include('quorate_epoch{group="telemetry"} 7');
  });

  it('have up-to-date tables in docs/reference/metrics.md (UPDATE_DOCS=1 writes them)', () => {
    const page = readFileSync(DOCS, 'utf8');
    expect(page).to.equal(regenerate(page));
  });

  it('are exactly those of docs/reference/metrics.md, with the same type and help text', async () => {
    const documented = [...readFileSync(DOCS, 'utf8').matchAll(/^\| `(\w+)` \| (\w+) \|[^|]*\| (.+) \|$/gm)].map(
      ([, name, kind, help]) => ({ name, kind, help }),
    );
    const registered = [...(await scrape()).values()].map(({ name, kind, help }) => ({ name, kind, help }));
    expect(documented).to.have.deep.members(registered);
  });
});

function isSubset(wanted: Record<string, string>, labels: Readonly<Record<string, string>>): boolean {
  return Object.entries(wanted).every(([name, value]) => labels[name] === value);
}

function valuesOf(family: Family | undefined): number[] | undefined {
  return family?.samples.map(({ value }) => value);
}
