import { expect } from 'chai';
import type { MuteCause } from '../../../../sentinel/index.js';
import type { Change } from '../../../../sentinel/model/request.js';
import { Lab, M, S, heartbeatOf, reportOf } from '../../../kit/worlds/lab.js';

const add = (n: number): Change => ({ kind: 'add', monitor: M(n), server: S(n), before: null });
const remove = (n: number): Change => ({ kind: 'remove', monitor: M(n), server: S(n) });
/** The master's local monitor, which executes requests. */
const localMonitor = (settings = {}): Lab => Lab.healthy({ self: 5, settings: { quorum: null, ...settings } });

/** Monitor 8 has linked, knows the group state, and could vote; its server responds. */
function newcomer(lab: Lab, { muted = null as MuteCause | null, version = 1, replicas = [S(9)].slice(1) } = {}): Lab {
  lab.link(8);
  lab.hear(8, heartbeatOf({ views: [], muted, version: { epoch: heartbeatOf().promised, version } }));
  lab.see(8, reportOf('master', { replicas }));
  return lab.answerProbes();
}

describe('a request to change members', () => {
  const early: readonly [string, Change, string][] = [
    ['a host that is already a member', add(6), 'done'],
    ['the removal of a non-member', remove(9), 'E_UNKNOWN_SERVER'],
    ['the removal of the master', remove(5), 'E_IS_MASTER'],
    ['a second monitor on a host', { kind: 'add', monitor: M(6), server: null, before: null }, 'done'],
    ['neither a monitor nor a server', { kind: 'add', monitor: null, server: null, before: null }, 'E_MISSING_SERVER'],
  ];
  for (const [what, change, code] of early) {
    it(`for ${what} ends with ${code}`, () => {
      const answer = localMonitor().ask(change).passHealthy(100);
      const outcome = answer.answer();
      expect(outcome?.isDone === true ? 'done' : outcome?.code).to.equal(code);
      expect(answer.sent('write')).to.deep.equal([]);
    });
  }

  it('suggests the command that switches the master over first', () => {
    expect(localMonitor().ask(remove(5)).passHealthy(100).answer()?.text).to.include(
      'switch over first: ts switchover.',
    );
  });

  it('asks all monitors to link with the new member, and probes its server', () => {
    const lab = localMonitor().ask(add(8));
    expect(lab.sent('invite')).to.deep.equal([
      { kind: 'invite', monitor: M(8) },
      { kind: 'invite', monitor: M(8) },
    ]);
    expect(lab.wanted('probe').map(({ server }) => server)).to.include(S(8));
    expect(lab.wanted('link').map(({ peer }) => peer)).to.include(M(8));
  });

  it('starts once the new member can vote and its server responds', () => {
    const lab = newcomer(localMonitor().ask(add(8)).passHealthy(100)).passHealthy(100);
    expect(lab.sent('voteRequest')).not.to.deep.equal([]);
  });

  const unready: readonly [string, Parameters<typeof newcomer>[1], string][] = [
    ['has no persistent state yet', { muted: { kind: 'noState' } }, 'cannot vote'],
    ['has the group state of another group', { version: 9 }, 'group state of another group'],
    ['has replicas of its own', { replicas: [S(9)] }, 'replicas of its own'],
  ];
  for (const [what, how, text] of unready) {
    it(`is refused after five seconds when the new member ${what}`, () => {
      const lab = localMonitor().ask(add(8)).passHealthy(100);
      for (let passedMs = 0; passedMs < 6000 && lab.answer() === undefined; passedMs += 50)
        newcomer(lab.passHealthy(50), how);
      expect(lab.answer()).to.include({ code: 'E_NOT_READY', hint: 'Nothing was changed.' });
      expect(lab.answer()?.text)
        .to.include(text)
        .and.not.to.match(/nothing was changed/i);
      expect(lab.now).to.be.within(5000, 5500);
    });
  }

  it('is refused when the new member never links', () => {
    const lab = localMonitor().ask(add(8)).passHealthy(5300);
    expect(lab.answer()?.text).to.include('is not connected to').and.to.include('start quorated there');
  });

  it('is refused when fewer voters would be left than the quorum', () => {
    expect(localMonitor({ quorum: 3 }).ask(remove(7)).passHealthy(100).answer()?.text).to.include('the quorum is 3');
  });

  it('is refused when fewer replicas would remain than the master requires', () => {
    const lab = localMonitor({ minHealthyReplicas: 2 }).ask(remove(7)).passHealthy(100);
    expect(lab.answer()?.text).to.include('min_healthy_replicas is 2, and 1 would be left');
  });

  it('is refused when too few of the remaining monitors are present', () => {
    const lab = localMonitor();
    lab.lose(7);
    lab.ask(remove(6)).answerProbes();
    expect(lab.answer()).to.include({ code: 'E_NO_QUORUM' });
    expect(lab.answer()?.text).to.include('start first: 10.0.0.7:26379');
  });
});
