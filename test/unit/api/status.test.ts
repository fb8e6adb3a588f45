import { expect } from 'chai';
import type { Note } from '../../../sentinel/index.js';
import { createGroupViews } from '../../../src/api/cluster-view.js';
import { statusDocument, statusDocumentSchema, type StatusDocument } from '../../../src/api/status.js';
import type { Supervisor } from '../../../src/api/supervisor.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { EVERY_NOTE } from '../../kit/monitor/every-note.js';
import { createFakeSupervisor } from '../../kit/monitor/fake-supervisor.js';
import { NOW_UNIX_MS, sampleServer, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { play, stage, type Script } from '../../kit/monitor/scenes.js';

const NAMES = ['telemetry', 'billing', 'sessions', 'search'];

function statusOf(supervisor: Supervisor): StatusDocument {
  const viewOf = createGroupViews({ supervisor, nowUnixMs: () => NOW_UNIX_MS });
  const views = supervisor.groupNames().map((group) => viewOf(supervisor.snapshot(group)!));
  return statusDocumentSchema.parse(statusDocument(supervisor, views));
}

const after = (...scripts: readonly Script[]) => statusOf(stage(scripts.map((each, n) => play(NAMES[n]!, each))));
const withNotes = (...all: readonly (readonly Note[])[]) =>
  statusOf(createFakeSupervisor(all.map((notes, n) => sampleSnapshot({ group: NAMES[n]!, notes }))));
const noteOf = (kind: Note['kind']): Note => EVERY_NOTE.find((note) => note.kind === kind)!;

/** Faults happen at 07:59:45, and are noticed within seconds. */
const sentences = ({ findings }: StatusDocument) =>
  findings.map(({ severity, text }) => `${severity}: ${text.replace(/2027-01-15T07:59:[45]\d\.\d+Z/, 'THEN')}`);

describe('the status', () => {
  const cut6 = (world: World) => world.network.cut(6);

  it('of a healthy cluster names its hosts, and has no findings', () => {
    const status = after({}, { servers: 2 });
    expect(status).to.deep.include({ severity: 'ok', summary: 'All 2 groups are healthy.', findings: [] });
    expect(status.hosts).to.deep.equal(
      [5, 6, 7].map((n) => ({ host: `10.0.0.${n}`, name: `db${n}`, state: 'ok', version: null })),
    );
  });

  it('explains a lost host in one sentence', () => {
    const lost = { master: 6, fault: cut6 };
    const status = after(lost, lost, lost, { fault: cut6 });
    expect(sentences(status)).to.deep.equal([
      'warning: db6 is unreachable since THEN; 3 groups have failed over and accept writes.',
    ]);
    expect(status.findings[0]).to.deep.include({ text: status.summary, groups: NAMES });
    expect(status.hosts.map(({ state }) => state)).to.deep.equal(['ok', 'unreachable', 'ok']);
  });

  it('does not take an earlier switchover for a failover', () => {
    const fault = (world: World) => {
      world.request(5, 'back', { kind: 'order', order: [5, 6, 7].map((n) => world.server(n).id) });
      world.run(2000);
      cut6(world);
    };
    expect(sentences(after({ master: 6, fault }))).to.deep.equal([
      'warning: db6 is unreachable since THEN; telemetry accepts writes.',
    ]);
  });

  it('tells a lost monitor from a lost host', () => {
    const fault = (world: World) => {
      // Between two heartbeats: the simulated network would deliver one after the link has closed.
      world.run(37);
      world.kill(7);
    };
    expect(sentences(after({ fault }, { fault }))).to.deep.equal([
      'warning: The monitor on db7 is unreachable since THEN; telemetry and billing accept writes.',
    ]);
  });

  it('explains the loss of the majority in one sentence, and says how to recover', () => {
    const fault = (world: World) => world.network.cut(5);
    const status = after({ fault }, { fault });
    expect(sentences(status)).to.deep.equal([
      'critical: db6 and db7 are unreachable since THEN; telemetry and billing have no quorum and refuse writes.',
    ]);
    expect(status.findings[0]?.advice).to.include('ts reset-cluster');
  });

  it('merges groups whose servers have failed on the same host', () => {
    const lost = { master: 6, fault: (world: World) => world.killServer(6) };
    expect(sentences(after(lost, {}, lost))).to.deep.equal([
      'warning: telemetry and sessions have failed over and accept writes; their servers on db6 are down.',
    ]);
  });

  it('puts a group that refuses writes first, with its own advice', () => {
    const fault = (world: World) => [5, 6, 7].forEach((n) => (world.server(n).refusal = 'cannot-save'));
    const status = after({ fault: (world) => world.killServer(7) }, { fault });
    expect(sentences(status)).to.deep.equal([
      'critical: billing refuses writes.',
      'warning: telemetry accepts writes; its server on db7 is down.',
    ]);
    expect(status.findings[0]?.advice).to.include('Free disk space');
  });

  it('does not advise starting a server that is busy', () => {
    const servers = [sampleServer({ status: { kind: 'down', evidence: 'silent', activity: 'saving' } })];
    const [finding] = statusOf(createFakeSupervisor([sampleSnapshot({ servers })])).findings;
    expect(finding?.text).to.include('shows "busy (saving)"');
    expect(finding?.advice).not.to.include('start');
  });

  it('does not promise writes while the master is suspect', () => {
    const servers = [sampleServer({ status: { kind: 'suspect', evidence: 'silent' } })];
    expect(statusOf(createFakeSupervisor([sampleSnapshot({ servers })])).summary).to.equal(
      'telemetry may not accept writes; its server on 10.0.0.5 shows "suspect (silent)".',
    );
  });

  it('places a virtual address with the lease, and nowhere without one', () => {
    const settings = { virtualAddresses: [{ address: '10.0.0.100' }] };
    const { groups } = after({ master: 6, settings }, { settings, fault: (world) => world.network.cut(5) });
    expect(groups.map((each) => each.virtual_address_host)).to.deep.equal(['10.0.0.6', null]);
  });

  it('stays healthy with a dead webhook, and mentions it once', () => {
    const status = withNotes([noteOf('channelFailing')], [noteOf('channelFailing')]);
    expect(status).to.include({ severity: 'ok', summary: 'All 2 groups are healthy.' });
    expect(sentences(status)).to.deep.equal(['notice: Notifications to webhook 10.0.0.9 are failing: no answer.']);
  });

  for (const kind of ['paused', 'hostDrained', 'monitorLate', 'monitorMuted'] as const) {
    it(`has one finding for a ${kind} note in all groups`, () => {
      expect(withNotes([noteOf(kind)], [noteOf(kind)], [noteOf(kind)]).findings).to.have.length(1);
    });
  }

  it('names the only paused group in the command that resumes it', () => {
    expect(withNotes([], [noteOf('paused')]).findings[0]?.advice).to.equal('To resume them: ts resume --group billing');
  });

  it('has a finding for every note, and is as severe as its worst group', () => {
    for (const note of EVERY_NOTE) {
      for (const changes of [{}, { hasQuorum: false }, { master: null }]) {
        const status = statusOf(createFakeSupervisor([sampleSnapshot({ ...changes, notes: [note] })]));
        expect(status.findings, note.kind).not.to.be.empty;
        expect(status.severity, note.kind).to.equal(status.groups[0]?.severity);
      }
    }
  });

  it('shows addresses instead of names that several hosts share', () => {
    const nameOf = (monitor: string) => (monitor.startsWith('10.0.0.5') ? 'db5' : 'localhost');
    const { hosts } = statusOf(createFakeSupervisor(undefined, { nameOf }));
    expect(hosts.map(({ name }) => name)).to.deep.equal(['db5', '10.0.0.6', '10.0.0.7']);
  });

  it('exists without groups', () => {
    expect(withNotes()).to.deep.include({ severity: 'ok', summary: 'There are no groups.', groups: [] });
  });
});
