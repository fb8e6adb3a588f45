// Drives a `Lab` into each state of leadership.

import type { LeadershipState } from '../../../sentinel/state/leadership.js';
import {
  E,
  Lab,
  S,
  at,
  heartbeatOf,
  recordOf,
  reportOf,
  groupStateOf,
  voteOf,
  MASTER_DOWN,
  type LabOptions,
} from './lab.js';
import type { Action } from '../../../sentinel/model/action.js';
import type { Heartbeat } from '../../../sentinel/model/message.js';

const FOLLOWS_6 = reportOf('replica', { upstream: { master: S(6), isLinked: true, downMs: 0, isSyncing: false } });

/** The steps of a switchover from server 5 to 6, each with a function that completes it. */
const SWITCHOVER: readonly (readonly [LeadershipState, (lab: Lab) => void])[] = [
  ['idle', (lab) => lab.askOrder(6, 5, 7)],
  ['campaigning', (lab) => vote(lab, true)],
  ['recording', (lab) => stored(lab.pass(5))],
  ['preparing', (lab) => lab.see(5, reportOf('master')).see(6, reportOf('replica'))],
  ['holding', (lab) => ended(lab.pass(5), 'hold', 5)],
  ['synchronizing', (lab) => lab.see(6, reportOf('replica'))],
  ['demoting', (lab) => ended(lab, 'follow', 5)],
  ['promoting', (lab) => ended(lab, 'promote', 6)],
  ['committing', (lab) => stored(lab)],
  ['activating', (lab) => lab.see(6, reportOf('master')).see(5, FOLLOWS_6).see(7, FOLLOWS_6).hearServing(6)],
  ['leading', () => undefined],
];

/** The master's local monitor, leading a switchover that has reached `state`. */
export function inSwitchover(state: LeadershipState, settings: LabOptions['settings'] = {}): Lab {
  return advance(Lab.healthy({ self: 5, settings }), state);
}

function advance(lab: Lab, state: LeadershipState): Lab {
  for (const [step, act] of SWITCHOVER) {
    if (lab.leadership !== step) throw new Error(`${lab.leadership} instead of ${step}`);
    if (step === state) return lab;
    act(lab);
  }
  throw new Error(`a switchover is never ${state}`);
}

/** The group state names the new master, but its local monitor has not yet reported it writable. */
export function inActivating(): Lab {
  return inSwitchover('activating');
}

/** The switchover is being rolled back. */
export function inRollback(): Lab {
  const lab = inSwitchover('holding');
  failed(lab, 'hold', 5);
  return lab;
}

/** Waits for its turn to write the first group state. Only server 5 claims to be a master. */
export function inBootstrap(): Lab {
  const lab = new Lab({ self: 6, record: recordOf({ groupState: null, promised: E(0), votedFor: null }) });
  lab.meet({ version: null }, { version: null }).seeAll();
  for (let n = 0; n < 3; n++) lab.pass(10).seeAll();
  return lab;
}

/** The local monitor of server 5, which has founded the group and leads it. It has no lease yet. */
export function afterFounding(isFenced: boolean, settings: LabOptions['settings'] = {}): Lab {
  const lab = new Lab({ self: 5, record: recordOf({ groupState: null, promised: E(0), votedFor: null }), settings });
  const unformed = { promised: E(0), durableEpoch: E(0), version: null, master: null };
  lab.meet(unformed, unformed).seeAll({ isFenced }).pass(50).answerProbes();
  vote(lab, true);
  stored(lab);
  return lab;
}

/** A monitor that was elected because the master is down. */
export function inFailover(settings: LabOptions['settings'] = {}, record = recordOf()): Lab {
  const lab = Lab.healthy({ self: 6, settings, record });
  for (let n = 0; n < 20 && lab.leadership !== 'campaigning'; n++) {
    lab.see(5, { kind: 'refused' });
    reportMasterDown(lab);
    lab.seeReplicas().pass(50);
  }
  vote(lab, true);
  return lab;
}

/** With power fencing: the failover plan is stored, and the lost master's local monitor has not confirmed a fence. */
export function inConfirming(): Lab {
  const lab = inFailover({ hasPowerFence: true });
  stored(lab);
  return lab;
}

/** That local monitor has died, so its host is being powered off. */
export function inFencing(): Lab {
  const lab = inConfirming().lose(5);
  for (let n = 0; n < 20 && lab.leadership === 'confirming'; n++) lab.pass(50).hear(7, heartbeatUnderPlan(lab));
  return lab;
}

/** The heartbeat of a peer that has this monitor's group state and considers server 5 down. */
export function heartbeatUnderPlan(lab: Lab, more: Partial<Heartbeat> = {}): Heartbeat {
  return heartbeatOf({ views: MASTER_DOWN, ...lab.epochs(), ...more });
}

export function vote(lab: Lab, isGranted: boolean): void {
  const message = voteOf(lab.state.record.promised, { isGranted, refusal: isGranted ? null : { kind: 'busy' } });
  for (const n of [6, 7]) lab.hear(n, message);
}

/** Monitor 7 confirms that it has stored the group state. */
export function stored(lab: Lab): void {
  const { epoch, version } = lab.state.record.groupState ?? groupStateOf();
  lab.hear(7, { kind: 'written', epoch, version, isStored: true, promised: epoch });
}

export function ended(lab: Lab, action: Action, n: number): void {
  lab.completed(action, n, { isDone: true, position: at(1000) });
}

export function failed(lab: Lab, action: Action, n: number): void {
  lab.completed(action, n, { isDone: false, reason: 'no answer' });
}

/** Another monitor leads a later epoch. */
export function depose(lab: Lab): void {
  lab.hearWrite(7, groupStateOf({ epoch: E(9), version: 9 }));
}

/** All monitors, including this one, consider server 5 down. */
export function reportMasterDown(lab: Lab): void {
  for (const n of [5, 6, 7])
    if (lab.state.config.self !== `10.0.0.${n}:26379`) lab.hear(n, heartbeatOf({ views: MASTER_DOWN }));
  lab.see(5, { kind: 'refused' });
}
