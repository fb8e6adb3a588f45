import { expect } from 'chai';
import type { Position } from '../../../../sentinel/model/position.js';
import type { Input } from '../../../../sentinel/model/input.js';
import type { ServerReport } from '../../../../sentinel/model/report.js';
import { Lab, M, S, at, reportOf, viewOf } from '../../../kit/worlds/lab.js';

/** Server 5 is the master in the group state. It replaced server 6 at offset 1000. */
const MASTER = reportOf('master', { position: at(2000, 'h1', { lineage: 'h0', forkOffset: 1000 }) });
const returned = (position: Position | null, change: Partial<ServerReport> = {}): ServerReport =>
  reportOf('master', { position, isFenced: true, ...change });

/** It has 17 bytes that the master lacks. */
const DIVERGED = returned(at(1017));

/** Monitor `self` sees server 6 come back. If it is the local monitor of that server, it has fenced it. */
function afterReturn(report: ServerReport, self = 6): Lab {
  const lab = Lab.healthy({ self });
  lab.see(5, MASTER).passHealthy(600);
  if (self === 6) lab.performed('fence', 6);
  lab.take();
  lab.passHealthy(10).see(6, report);
  return lab.passHealthy(1200);
}

const DONE = { isDone: true, position: null, text: '17 bytes' } as const;
const FULL = { isDone: false, reason: 'the disk is full' } as const;
const DISCARDED: Input = { kind: 'divergedWritesDiscarded', server: S(6) };

describe('saving the diverged writes of a returning server', () => {
  it('the local monitor saves the writes that only this server has, and then makes it follow the master', () => {
    const lab = afterReturn(DIVERGED);
    const [wanted] = lab.wanted('saveDivergedWrites');
    expect(wanted).to.deep.equal({
      kind: 'saveDivergedWrites',
      server: S(6),
      master: S(5),
      reference: MASTER.position,
    });
    expect(lab.wanted('saveDivergedWrites')).to.have.length(1);
    expect(lab.wanted('follow')).to.deep.equal([]);
    lab.performed('saveDivergedWrites', 6, DONE).passHealthy(60);
    expect(lab.emitted()).to.include('divergedWritesSaved');
    expect(lab.wanted('follow')).to.deep.equal([
      { kind: 'follow', server: S(6), master: S(5), keepsClients: false, mayDiscard: true },
    ]);
    expect(lab.wanted('saveDivergedWrites')).to.have.length(1);
  });

  const positions: readonly (readonly [string, ServerReport, boolean])[] = [
    ['that stopped at the fork', returned(at(1000)), false],
    ['that stopped before the fork', returned(at(900)), false],
    ['one byte after the fork', returned(at(1001)), true],
    ['with an unknown lineage', returned(at(0, 'fresh')), true],
    ['that reports no position', returned(null), true],
    ['that follows a non-member, and is not ahead', strayed(at(1000)), false],
    ['that follows a non-member, and is ahead', strayed(at(1001)), true],
    ['that follows a non-member and has its lineage', strayed(at(5000, 'other')), false],
  ];
  for (const [what, report, isSaved] of positions) {
    it(`a server ${what} ${isSaved ? 'follows only when its diverged writes are saved' : 'follows immediately'}`, () => {
      const lab = afterReturn(report);
      expect(lab.wanted('saveDivergedWrites')).to.have.length(isSaved ? 1 : 0);
      expect(lab.wanted('follow')).to.have.length(isSaved ? 0 : 1);
    });
  }

  for (const [what, offset, isSaved] of [
    ['has no more writes', 900, false],
    ['has more writes', 1001, true],
  ] as const) {
    it(`a server that missed two promotions and ${what} is compared at the first fork, which the peers know`, () => {
      const [latest, first] = [
        { lineage: 'h1', forkOffset: 2000 },
        { lineage: 'h0', forkOffset: 1000 },
      ];
      const views = [viewOf(S(5), { role: 'master', follows: null, position: at(3000, 'h2', latest, first) })];
      const lab = Lab.healthy({ self: 6 }).meet({ views });
      lab.see(5, reportOf('master', { position: at(3000, 'h2', latest) })).passHealthy(600);
      lab.performed('fence', 6);
      lab
        .passHealthy(10)
        .see(6, returned(at(offset)))
        .passHealthy(1200);
      expect(lab.wanted('saveDivergedWrites')).to.have.length(isSaved ? 1 : 0);
      expect(lab.wanted('follow')).to.have.length(isSaved ? 0 : 1);
    });
  }

  it('lineages are compared only when the server is fenced', () => {
    const lab = Lab.healthy({ self: 6 }).see(5, MASTER).passHealthy(100);
    lab.see(6, returned(at(900), { isFenced: false }));
    lab.passHealthy(1000);
    expect([...lab.wanted('saveDivergedWrites'), ...lab.wanted('follow')]).to.deep.equal([]);
    lab.performed('fence', 6);
    lab.passHealthy(200);
    expect(lab.wanted('follow')).to.have.length(1);
  });

  it('the other monitors leave a returned master to its local monitor while the local monitor is present', () => {
    const lab = afterReturn(returned(at(900)), 5);
    expect([...lab.wanted('saveDivergedWrites'), ...lab.wanted('follow')]).to.deep.equal([]);
  });

  for (const [what, report] of [
    ['a fenced server', DIVERGED],
    ['a replica', strayed(at(1017))],
  ] as const) {
    it(`the master’s local monitor saves the diverged writes of ${what} only when its local monitor stays absent`, () => {
      const lab = afterReturn(report, 5);
      lab.lose(6);
      const passWithoutLocalMonitor = (ms: number, seen: Parameters<Lab['see']>[1] = report): void => {
        for (let passedMs = 0; passedMs < ms; passedMs += 50) {
          peerOf(lab, 6).isLinked = false;
          lab.hear(7, heartbeatOf(lab)).see(5, MASTER).see(6, seen).pass(50);
        }
      };
      passWithoutLocalMonitor(200);
      passWithoutLocalMonitor(4000, { kind: 'silent' });
      passWithoutLocalMonitor(2500);
      expect([...lab.wanted('saveDivergedWrites'), ...lab.wanted('follow')]).to.deep.equal([]);
      passWithoutLocalMonitor(1000);
      expect(lab.wanted('saveDivergedWrites')).to.have.length(1);
    });
  }

  for (const isFenced of [true, false]) {
    it(`without its local monitor ${isFenced ? 'a fenced server follows' : 'an unfenced server has its diverged writes saved'}, if it seems to have no writes of its own`, () => {
      const lab = afterReturn(returned(at(900)), 5);
      lab.lose(6);
      const report = returned(at(900), { isFenced });
      for (let n = 0; n < 20; n++) lab.hear(7, heartbeatOf(lab)).see(5, MASTER).see(6, report).pass(50);
      expect(lab.wanted('follow')).to.have.length(isFenced ? 1 : 0);
      expect(lab.wanted('saveDivergedWrites')).to.have.length(isFenced ? 0 : 1);
    });
  }

  it('a failure is reported once and shown in the status, and the copy is repeated after ten seconds', () => {
    const lab = afterReturn(DIVERGED).performed('saveDivergedWrites', 6, FULL).passHealthy(9000);
    expect(lab.status(6)).to.equal('diverged writes not saved');
    expect(lab.notes().join()).to.contain('the disk is full').and.contain('ts lost discard');
    expect(lab.wanted('follow')).to.deep.equal([]);
    lab.passHealthy(1100);
    expect(lab.wanted('saveDivergedWrites')).to.have.length(2);
    lab.performed('saveDivergedWrites', 6, FULL);
    expect(lab.emitted().filter((name) => name === 'divergedWritesNotSaved')).to.have.length(1);
    lab.passHealthy(10_100).performed('saveDivergedWrites', 6, DONE).passHealthy(100);
    expect(lab.wanted('follow')).to.have.length(1);
  });

  it('the server follows when its diverged writes are discarded, which is possible only after a failure', () => {
    const lab = afterReturn(DIVERGED).feed(DISCARDED).passHealthy(500);
    expect(lab.wanted('follow')).to.deep.equal([]);
    lab.performed('saveDivergedWrites', 6, FULL).feed(DISCARDED).passHealthy(100);
    expect(lab.emitted()).to.include('divergedWritesDiscarded');
    expect(lab.wanted('follow')).to.have.length(1);
  });

  it('the diverged writes are saved again when the server has been restarted', () => {
    const lab = afterReturn(DIVERGED).performed('saveDivergedWrites', 6, FULL).feed(DISCARDED);
    lab.see(6, returned(at(1018), { instance: 'i2' })).passHealthy(100);
    lab.performed('fence', 6);
    lab.passHealthy(5300);
    expect(lab.wanted('saveDivergedWrites')).to.have.length(2);
  });

  it('the status shows the progress, and the peers learn of it', () => {
    const lab = afterReturn(DIVERGED);
    expect(lab.status(6)).to.equal('saving diverged writes');
    lab.take();
    lab.feed({ kind: 'saveProgress', server: S(6), percent: 43 });
    expect(lab.status(6)).to.equal('saving diverged writes 43 %');
    const [beat] = lab.sent('heartbeat');
    expect(beat?.views[1]?.divergence).to.deep.equal({ kind: 'underway', percent: 43 });
  });

  it('a failure is forgotten when the server follows the master', () => {
    const lab = afterReturn(DIVERGED).performed('saveDivergedWrites', 6, FULL);
    lab.see(6, reportOf('replica')).passHealthy(50);
    expect(lab.state.divergences.size).to.equal(0);
    expect(lab.status(6)).to.equal('ok');
  });

  it('a failure is forgotten when another monitor repointed the server while this one was suspended', () => {
    const lab = afterReturn(DIVERGED).performed('saveDivergedWrites', 6, FULL);
    lab.feed({ kind: 'probed', server: S(6), result: reportOf('replica') }, 5000);
    lab.meet().see(5, MASTER).see(6, reportOf('replica')).passHealthy(600);
    expect(lab.state.corrections.size).to.equal(0);
    expect(lab.state.divergences.size).to.equal(0);
    expect(lab.status(6)).to.equal('ok');
  });
});

function strayed(position: Position): ServerReport {
  const upstream = { master: S(9), isLinked: true, downMs: 0, isSyncing: false };
  return reportOf('replica', { position, upstream });
}

function heartbeatOf(lab: Lab) {
  const { heartbeat } = peerOf(lab, 7);
  if (heartbeat === null) throw new Error('nothing heard of 7');
  return { ...heartbeat, ...lab.echo(), views: [] };
}

function peerOf(lab: Lab, n: number) {
  const peer = lab.state.peers.get(M(n));
  if (peer === undefined) throw new Error(`no peer ${n}`);
  return peer;
}
