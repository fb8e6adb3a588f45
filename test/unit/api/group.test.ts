import { expect } from 'chai';
import { monitorId, serverId, type GroupSnapshot } from '../../../sentinel/index.js';
import { renderServerTable } from '../../../src/cli/tables/server-table.js';
import { groupDocument, groupSummary } from '../../../src/api/group.js';
import {
  NOW_UNIX_MS,
  sampleMonitor,
  sampleSnapshot,
  sampleServer,
  sampleView,
} from '../../kit/monitor/sample-snapshot.js';
import { sampleGroup } from '../../kit/monitor/sample-group.js';

describe('the group document', () => {
  it('shows the table by address, with ages in seconds', () => {
    const order = ['10.0.0.10:6379', '10.0.0.9:6379'].map(serverId);
    const document = sampleGroup({ order });
    expect(document).to.include({
      group: 'telemetry',
      state: 'ok',
      epoch: 7,
      master: '10.0.0.10',
      last_changed_seconds: 50,
    });
    expect(document.last_changed_at).to.equal(new Date(NOW_UNIX_MS - 50_000).toISOString());
    expect(document.order).to.deep.equal(['10.0.0.10', '10.0.0.9']);
    expect(document.servers.map(({ server }) => server)).to.deep.equal(['10.0.0.9', '10.0.0.10']);
  });

  it('points to kubectl for the unreachable monitor of a pod, unless its link is refused', () => {
    const absent = { kind: 'monitorAbsent', monitor: monitorId('cache-1:26379') } as const;
    const snapshot = sampleSnapshot({ notes: [absent, { ...absent, refusal: 'wrong secret' }] });
    const { notes } = groupDocument({ snapshot, engine: 'redis', namespace: 'shop', nowUnixMs: NOW_UNIX_MS });
    expect(notes[0]?.text).to.include('kubectl describe pod cache-1 --namespace shop');
    expect(notes[1]?.text).to.include('wrong secret');
    expect(sampleGroup(snapshot).notes[0]?.text).to.include('start quorated');
  });

  it('lists the replicas only on the master, in the configured order', () => {
    const order = ['10.0.0.7:6379', '10.0.0.6:6379', '10.0.0.5:6379'].map(serverId);
    const document = sampleGroup({ order, master: serverId('10.0.0.6:6379') });
    expect(document.servers.map(({ replicas }) => replicas)).to.deep.equal([[], ['10.0.0.7', '10.0.0.5'], []]);
    expect(document.servers.map(({ master }) => master)).to.deep.equal(['10.0.0.6', '10.0.0.6', '10.0.0.6']);
  });

  it('shows the details of a server', () => {
    const [server] = sampleGroup().servers.slice(1);
    expect(server).to.deep.include({
      server: '10.0.0.6',
      host: '10.0.0.6',
      port: 6379,
      local_monitor: '10.0.0.6:26379',
      priority: 100,
      position: { lineage: 'a'.repeat(40), offset: 1234 },
      lag_bytes: 17,
      link: 'up',
      epoch: 7,
      instance: 'b'.repeat(40),
      last_reply_seconds: 0.12,
    });
    expect(server?.evidence[0]).to.deep.equal({
      monitor: '10.0.0.5:26379',
      status: 'ok',
      detail: null,
      is_down: false,
      role: 'replica',
      follows: null,
      link: 'up',
      is_syncing: false,
      last_reply_seconds: 0.08,
    });
  });

  it('shows a fault instead of other evidence', () => {
    const view = sampleView({ fault: 'wrong-password', faultDetail: 'WRONGPASS', evidence: 'silent' });
    const servers = [sampleServer({ views: [{ monitor: monitorId('10.0.0.5:26379'), view }] })];
    expect(sampleGroup({ servers }).servers[0]?.evidence[0]).to.include({
      status: 'wrong-password',
      detail: 'WRONGPASS',
    });
  });

  it('has null for everything that is unknown until there is a group state', () => {
    const unsettled = sampleSnapshot({ master: null, phase: 'unsettled', sinceUnixMs: null });
    const document = sampleGroup({
      ...unsettled,
      servers: [sampleServer({ role: null, position: null, instance: null, answeredAgoMs: null })],
    });
    expect(document).to.include({
      master: null,
      last_changed_at: null,
      last_changed_seconds: null,
      state: 'no-master',
    });
    expect(document.servers[0]).to.include({
      role: null,
      master: null,
      link: null,
      position: null,
      last_reply_seconds: null,
    });
  });

  it('represents statuses, notes and causes as both text and data', () => {
    const cause = { kind: 'diskFailed', reason: 'the disk is full' } as const;
    const monitors = [sampleMonitor({ muted: cause })];
    const stop = { cause: 'few-replicas', linked: 1, needed: 2 } as const;
    const { notes, servers, ...rest } = sampleGroup({
      monitors,
      servers: [sampleServer({ status: { kind: 'writesRefused', stop } })],
      notes: [{ kind: 'monitorMuted', monitor: monitorId('10.0.0.5:26379'), cause }],
    });
    const muted = { kind: 'disk-failed', reason: 'the disk is full' };
    expect(servers[0]?.status).to.deep.equal({
      kind: 'writes-refused',
      text: 'refuses writes (1 of 2 replicas)',
      stop,
    });
    expect(rest.monitors[0]?.muted).to.deep.equal({ ...muted, text: 'the disk is full' });
    expect(notes).to.deep.equal([
      {
        kind: 'monitor-muted',
        text: 'Monitor 10.0.0.5:26379 cannot vote: the disk is full.',
        monitor: '10.0.0.5:26379',
        cause: muted,
      },
    ]);
  });

  it('shows an age of 0 s for a change in the future', () => {
    expect(sampleGroup({ sinceUnixMs: NOW_UNIX_MS + 700 }).last_changed_seconds).to.equal(0);
  });

  for (const unixMs of [8.64e15 + 1, -8.64e15 - 1, Number.MAX_VALUE]) {
    it(`shows a time of ${unixMs} ms, which is out of range, as the maximum date`, () => {
      const former = [{ monitor: monitorId('10.0.0.8:26379'), server: null, atUnixMs: unixMs }];
      const document = sampleGroup({ sinceUnixMs: unixMs, former });
      expect(document.last_changed_at).to.equal('+275760-09-13T00:00:00.000Z');
      expect(document.former[0]?.removed_at).to.equal('+275760-09-13T00:00:00.000Z');
    });
  }

  it('yields the same table on every monitor with the same information', () => {
    const here = sampleSnapshot();
    const self = monitorId('10.0.0.7:26379');
    const there: GroupSnapshot = {
      ...here,
      self,
      leadership: 'waiting',
      leader: null,
      servers: here.servers
        .toReversed()
        .map((server) => ({ ...server, isSdown: true, answeredAgoMs: 9, views: server.views.toReversed() })),
      monitors: here.monitors
        .toReversed()
        .map((monitor) => sampleMonitor({ monitor: monitor.monitor, isSelf: monitor.monitor === self })),
    };
    expect(renderServerTable(sampleGroup(there))).to.equal(renderServerTable(sampleGroup(here)));
    const agreed = (snapshot: GroupSnapshot) => ({
      ...sampleGroup(snapshot),
      servers: [],
      monitors: [],
      responder: null,
    });
    expect(agreed(there)).to.deep.equal(agreed(here));
  });

  it('has a summary for the list of groups', () => {
    const monitors = [sampleMonitor(), sampleMonitor({ monitor: monitorId('10.0.0.6:26379'), isLive: false })];
    expect(groupSummary(sampleGroup({ monitors }))).to.deep.equal({
      group: 'telemetry',
      engine: 'redis',
      state: 'degraded',
      master: '10.0.0.5',
      epoch: 7,
      last_changed_seconds: 50,
      servers_ok: 3,
      servers: 3,
      monitors_live: 1,
      monitors: 2,
    });
  });
});
