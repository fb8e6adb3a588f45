import { expect } from 'chai';
import * as fc from 'fast-check';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { TRANSITIONS, fire, type LeadershipEvent } from '../../../../sentinel/leader/transitions.js';
import { failoverPage } from './failover-page.js';
import { failed, inActivating, inSwitchover, inRollback } from '../../../kit/worlds/leadership-lab.js';
import { E, Lab, S, at, groupStateOf, reportOf } from '../../../kit/worlds/lab.js';
import { play, readScenarios } from '../../../kit/worlds/scenario.js';
import { plans, runPlan } from '../../../kit/worlds/random-faults.js';
import { nameOf, watchTransitions } from './transition-watch.js';
import { DRIVERS } from './transition-drivers.js';

const SCENARIOS = fileURLToPath(new URL('../scenarios', import.meta.url));
const PAGE = new URL('../../../../docs/internals/failover.md', import.meta.url);

describe('the transition table', () => {
  it('has one row for each state and event', () => {
    const names = TRANSITIONS.map(nameOf);
    expect(new Set(names).size).to.equal(names.length);
  });

  for (const row of TRANSITIONS) {
    it(`${nameOf(row)}: can be taken, and leads to a state that the row lists`, () => {
      const watch = watchTransitions();
      DRIVERS[nameOf(row)]?.();
      watch.close();
      const led = watch.taken.get(nameOf(row));
      expect(led, 'states it led to').not.to.equal(undefined);
      expect(row.to).to.include.members([...(led ?? [])]);
    });
  }

  it('leads only to the states that it lists, in all scenarios and under random faults @long', () => {
    const watch = watchTransitions();
    for (const scenario of readScenarios(SCENARIOS)) play(scenario);
    for (const leadership of fc.sample(plans(3, 16), { seed: 1, numRuns: 40 })) runPlan(leadership, {});
    watch.close();
    for (const row of TRANSITIONS) {
      const led = watch.taken.get(nameOf(row)) ?? new Set();
      expect(row.to, nameOf(row)).to.include.members([...led]);
    }
    expect(watch.taken.size).to.be.greaterThan(20);
  });

  it('gives every state an exit, and every state but idle an entry', () => {
    const states = new Set(TRANSITIONS.map(({ from }) => from));
    const reached = new Set(TRANSITIONS.flatMap(({ to }) => to));
    for (const state of states) if (state !== 'idle') expect(reached).to.include(state);
    for (const state of reached) expect(states).to.include(state);
  });

  it('matches docs/internals/failover.md', () => {
    if (process.env['UPDATE_DOCS'] === '1') writeFileSync(PAGE, failoverPage());
    expect(readFileSync(PAGE, 'utf8')).to.equal(failoverPage());
  });
});

describe('an event without a row', () => {
  const events: readonly LeadershipEvent[] = [
    { kind: 'cancelled' },
    { kind: 'campaignDue' },
    { kind: 'elected' },
    { kind: 'notElected' },
    { kind: 'recorded' },
    { kind: 'resendDue' },
    { kind: 'done', position: null },
    { kind: 'failed', abortCause: { kind: 'leaderLost' } },
    { kind: 'streaming' },
    { kind: 'caughtUp' },
    { kind: 'writable' },
    { kind: 'amendmentDue' },
    { kind: 'timeout' },
    { kind: 'deposed' },
  ];
  for (const event of events) {
    it(`changes nothing: ${event.kind} of an idle monitor`, () => {
      const lab = Lab.healthy();
      const before = structuredClone({ ...lab.state, config: null });
      expect(fire(lab.state, event)).to.equal(null);
      expect(structuredClone({ ...lab.state, config: null })).to.deep.equal(before);
    });
  }
});

describe('the result of an action', () => {
  const done = { isDone: true, position: at(1000) } as const;

  it('is ignored when the leader waits for another server or another action', () => {
    const lab = inSwitchover('demoting');
    lab.performed('follow', 7, done);
    lab.performed('promote', 5, done);
    lab.performed('follow', 7, { isDone: false, reason: 'x' });
    expect(lab.leadership).to.equal('demoting');
    lab.performed('follow', 5, done);
    expect(lab.leadership).to.equal('promoting');
    lab.performed('promote', 7, done);
    expect(lab.leadership).to.equal('promoting');
  });

  it('ends the leadership and answers the operator when a rollback fails and no server can be promoted', () => {
    const lab = inRollback().see(5, { kind: 'refused' });
    for (const n of [6, 7]) lab.see(n, reportOf('replica', { priority: 0 }));
    failed(lab, 'promote', 5);
    expect(lab.leadership).to.equal('idle');
    expect(lab.answer()).to.include({ isDone: false, code: 'E_NO_REPLICA' });
  });

  it('is ignored by an idle monitor', () => {
    const lab = Lab.healthy();
    for (const action of ['promote', 'follow', 'hold', 'resume'] as const) {
      lab.performed(action, 5, done);
    }
    expect(lab.leadership).to.equal('idle');
  });
});

describe('a leader that is deposed while it waits for the new master to accept writes', () => {
  it('reports the success of the change, which is committed', () => {
    const lab = inActivating();
    lab.learn(6, groupStateOf({ epoch: E(3), version: 4, master: S(6), order: [6, 5, 7].map(S) }));
    expect([lab.leadership, lab.answer()?.isDone]).to.deep.equal(['idle', true]);
  });
});
