import { expect } from 'chai';
import { readFileSync } from 'node:fs';
import { inspect } from '../../../../sentinel/index.js';
import type { Evidence, Heartbeat, View } from '../../../../sentinel/model/message.js';
import type { Fault, ProbeResult } from '../../../../sentinel/model/report.js';
import { World } from '../../../../tools/simulator/world/world.js';
import { statusText } from '../../../../src/texts/status-text.js';
import { EVERY_STATUS } from '../../../kit/monitor/every-status.js';
import { Lab, M, S, at, groupStateOf, recordOf, reportOf, viewOf, viewsWith } from '../../../kit/worlds/lab.js';

const REFUSED: ProbeResult = { kind: 'refused' };
const elsewhere = { upstream: { master: S(9), isLinked: true, downMs: 0, isSyncing: false } };
const linkDown = { upstream: { master: S(5), isLinked: false, downMs: 100, isSyncing: false } };
const restarted = { position: null, upstream: { master: S(5), isLinked: false, downMs: null, isSyncing: false } };
const gone = { views: [viewOf(S(5), { evidence: 'refused', isDown: true })] };
const withoutMaster = () => Lab.healthy().pass(10).see(5, { kind: 'refused' }).meet(gone, gone);
const restartedEmpty = () =>
  Lab.healthy({ record: recordOf({ highWaterMark: at(1e9) }) })
    .pass(10)
    .see(5, reportOf('master', { instance: 'i2', position: at(0, 'new'), hasData: false }));
const syncing = { upstream: { master: S(5), isLinked: false, downMs: 100, isSyncing: true } };
const noGroupState = recordOf({ groupState: null, votedFor: null });
const promoting = recordOf({ groupState: groupStateOf({ phase: 'promoting', target: S(6) }) });

/** Both peers report this view of server 5. */
function peersReport(change: Partial<View>): Lab {
  const views = viewsWith(change);
  return Lab.healthy().meet({ views }, { views });
}

const unanswered = (): Lab => new Lab().meet({ views: [] }, { views: [] });

/** The last change was long ago, although its leader's clock was an hour ahead. */
const settled = (): Lab => Lab.healthy({ record: recordOf({ groupState: groupStateOf({ sinceUnixMs: 3_600_000 }) }) });

/** The master requires two replicas, and one has lost its link. */
function fewReplicas(): Lab {
  const views = viewsWith({ role: 'master', refusal: 'few-replicas' });
  const lab = Lab.healthy({ settings: { minHealthyReplicas: 2 } }).see(7, reportOf('replica', linkDown));
  return lab.meet({ views }, { views });
}

/** Server 6 has replaced server 5, which still reports that it is a master. */
function replaced(): Lab {
  const failed = { server: S(5), by: M(6), atUnixMs: 0 };
  const lab = new Lab({
    self: 7,
    record: recordOf({ groupState: groupStateOf({ master: S(6), failed }) }),
    settings: { rejoin: 'manual' },
  });
  return lab
    .meet({ views: [], master: S(6) }, { views: [], master: S(6) })
    .see(5, reportOf('master'))
    .see(6, reportOf('master'));
}

/** The time that `ts` needs to start. */
const TS_STARTS_MS = 150;

/** The master's local monitor has not unfenced it. */
const fenced = (beat: Partial<Heartbeat> = {}): Lab => Lab.healthy().meet({ heldMs: null, ...beat });

describe('the status of a server', () => {
  it("is the engine's own status instead of ok, on every monitor that hears from its local monitor", () => {
    const concerns = [{ word: 'replay paused', text: 'Resume it.' }];
    const views = [viewOf(S(5), { role: 'master', follows: null }), viewOf(S(6)), viewOf(S(7), { concerns })];
    expect(Lab.healthy().meet({}, { views }).status(7)).to.equal('replay paused');
  });

  const rows: readonly [string, number, () => Lab][] = [
    ['ok', 5, () => Lab.healthy()],
    ['ok', 6, () => Lab.healthy()],
    ['down (refused)', 5, () => peersReport({ isDown: true, evidence: 'refused' })],
    ['down (stale-data)', 5, () => restartedEmpty().meet(gone, gone)],
    ['suspect (stale-data)', 5, () => restartedEmpty()],
    ['down (silent)', 5, () => peersReport({ isDown: true, evidence: 'silent' })],
    ['down (silent)', 5, () => peersReport({ isDown: true, evidence: 'silent', activity: 'unknown' })],
    ['busy (saving)', 5, () => peersReport({ isDown: true, evidence: 'silent', activity: 'saving' })],
    ['busy (loading)', 5, () => peersReport({ isDown: true, evidence: 'silent', activity: 'loading' })],
    ['busy (shutting down)', 5, () => peersReport({ evidence: 'loading', activity: 'shutting-down' })],
    ['busy (slow command)', 5, () => peersReport({ evidence: 'silent', activity: 'slow-command' })],
    ['down (suspended)', 5, () => peersReport({ isDown: true, evidence: 'silent', activity: 'suspended' })],
    ['down (killed)', 5, () => peersReport({ isDown: true, evidence: 'refused', activity: 'killed' })],
    ['down (loading)', 5, () => peersReport({ isDown: true, evidence: 'loading' })],
    ['down (role-mismatch)', 5, () => peersReport({ isDown: true, evidence: 'role-mismatch' })],
    ['down (restore)', 5, () => peersReport({ isDown: true, evidence: 'restore' })],
    ['suspect (restore)', 5, () => peersReport({ evidence: 'restore' })],
    [
      'restored by hand',
      7,
      () => Lab.healthy().see(7, reportOf('master', { isRestored: true, position: at(5, 'other') })),
    ],
    ['claims master', 7, () => Lab.healthy({ self: 7 }).see(7, reportOf('master', { isRestored: true }))],
    ['down (crash-loop)', 5, () => peersReport({ isDown: true, evidence: 'crash-loop' })],
    ['suspect (crash-loop)', 5, () => Lab.healthy().meet({ abandonment: 'crash-loop' })],
    ['refuses writes (unfence failed)', 5, () => fenced({ unfenceFailure: 'ENOSPC' })],
    ['refuses writes (unfencing)', 5, () => fenced({ isUnfencing: true })],
    ['refuses writes (no lease)', 5, fenced],
    ['refuses writes (loading)', 5, () => fenced({ views: [viewOf(S(5), { role: 'master', evidence: 'loading' })] })],
    ['refuses writes (no permission)', 5, () => fenced({ obstacle: 'NOPERM' })],
    ['refuses writes (cannot save)', 5, () => peersReport({ role: 'master', refusal: 'cannot-save' })],
    ['refuses writes (locked)', 5, () => peersReport({ role: 'master', refusal: 'locked' })],
    ['refuses writes (stalled)', 5, () => peersReport({ role: 'master', refusal: 'stalled' })],
    ['refuses writes (no connections)', 5, () => peersReport({ role: 'master', refusal: 'no-connections' })],
    ['refuses writes (misconfigured)', 5, () => peersReport({ role: 'master', refusal: 'misconfigured' })],
    ['refuses writes (memory full)', 5, () => peersReport({ role: 'master', refusal: 'memory-full' })],
    ['refuses writes (1 of 2 replicas)', 5, fewReplicas],
    ['unfenceable', 5, () => Lab.healthy().lose(5)],
    ['unfenceable', 5, () => Lab.healthy({ record: recordOf({ groupState: groupStateOf({ isDisarmed: true }) }) })],
    ['degraded, no further failure allowed', 5, () => settled().see(6, reportOf('replica', linkDown))],
    [
      'sync lost',
      5,
      () => Lab.healthy().see(5, reportOf('master', { shortage: { linked: 0, needed: 1, isSync: true } })),
    ],
    ['failed', 5, replaced],
    ['takeover', 6, replaced],
    ['unhealthy', 7, () => faulty('unhealthy')],
    ['paused', 7, () => faulty('paused')],
    ['maintenance', 7, () => faulty('maintenance')],
    ['bad script', 7, () => faulty('bad-script')],
    ['no route', 7, () => faulty('no-route')],
    ['no agent', 7, () => faulty('no-agent')],
    ['not ready', 7, () => faulty('not-ready')],
    ['other cluster', 7, () => faulty('other-cluster')],
    ['cloning 40 %', 7, () => copying('cloning')],
    ['rewinding 40 %', 7, () => copying('rewinding')],
    ['suspect (refused)', 6, () => Lab.healthy().see(6, REFUSED)],
    ['suspect (silent)', 5, () => peersReport({ evidence: 'silent' })],
    ['suspect (loading)', 7, () => Lab.healthy().see(7, { kind: 'loading' })],
    ['suspect (role-mismatch)', 5, () => Lab.healthy().see(5, reportOf('replica'))],
    ['wrong password', 7, () => faulty('wrong-password')],
    ['no permission', 7, () => faulty('no-permission')],
    ['other engine', 7, () => faulty('other-engine')],
    ['tls error', 7, () => faulty('tls-error')],
    ['too old', 7, () => faulty('too-old')],
    ['unknown', 7, unanswered],
    ['no quorum', 6, () => new Lab().seeAll()],
    ['waiting', 6, () => new Lab({ record: noGroupState }).meet().see(6, reportOf('replica'))],
    ['claims master', 6, () => new Lab({ record: noGroupState }).meet().see(6, reportOf('master'))],
    ['claims master', 6, () => Lab.healthy().see(6, reportOf('master'))],
    ['saving diverged writes', 5, () => peersReport({ divergence: { kind: 'underway', percent: null } })],
    ['saving diverged writes 43 %', 5, () => peersReport({ divergence: { kind: 'underway', percent: 43 } })],
    ['diverged writes not saved', 5, () => peersReport({ divergence: { kind: 'failed', reason: 'the disk is full' } })],
    ['being promoted', 6, () => new Lab({ record: promoting }).meet().see(6, reportOf('replica'))],
    ['waiting', 7, () => new Lab({ record: promoting }).meet().see(7, reportOf('replica'))],
    ['not master', 5, () => peersReport({ role: 'replica' })],
    ['wrong master', 6, () => Lab.healthy().see(6, reportOf('replica', elsewhere))],
    ['link down', 6, () => Lab.healthy().see(6, reportOf('replica', linkDown))],
    ['data of unknown age', 6, () => withoutMaster().see(6, reportOf('replica', restarted))],
    ['syncing', 6, () => Lab.healthy().see(6, reportOf('replica', syncing))],
  ];
  for (const [word, n, build] of rows) {
    it(`${word}: server ${n}`, () => {
      expect(build().status(n)).to.equal(word);
    });
  }

  it('is what most monitors see', () => {
    const views = (evidence: Evidence) => [viewOf(S(5), { evidence, isDown: true })];
    const lab = Lab.healthy()
      .meet({ views: views('silent') }, { views: views('silent') })
      .see(5, REFUSED);
    expect(lab.status(5)).to.equal('down (silent)');
  });

  it('is ok on every monitor by the time ts can query it after a switchover', () => {
    const world = new World({ settings: { downAfterMs: 5000 } });
    world.run(10_000);
    world.request(5, 'r', { kind: 'order', order: [6, 5, 7].map((n) => world.server(n).id) });
    world.runUntil('the answer', () => world.answers.has('r'));
    world.run(TS_STARTS_MS);
    const kinds = [5, 6, 7].flatMap((n) => inspect(world.state(n)).servers.map(({ status }) => status.kind));
    expect(new Set(kinds)).to.deep.equal(new Set(['ok']));
  });

  it('has a row in the reference, and in the table above, for every possible text', () => {
    const page = readFileSync(new URL('../../../../docs/reference/status.md', import.meta.url), 'utf8');
    const documented = [...page.matchAll(/^\| `([^`]+)` \|/gm)].map(([, word]) => word);
    const words = EVERY_STATUS.map(statusText);
    expect(documented).to.have.members(words);
    expect(rows.map(([word]) => word)).to.include.members(words);
  });
});

function faulty(fault: Fault): Lab {
  return Lab.healthy({ self: 7 }).see(7, { kind: 'faulty', fault, detail: 'because' });
}

function copying(method: 'cloning' | 'rewinding'): Lab {
  const upstream = { ...syncing.upstream, copy: { method, percent: 40 } };
  return Lab.healthy({ self: 7 }).see(7, reportOf('replica', { upstream }));
}
