import {
  afterFounding,
  heartbeatUnderPlan,
  depose,
  ended,
  failed,
  inConfirming,
  inFencing,
  inSwitchover,
  inActivating,
  inRollback,
  inBootstrap,
  reportMasterDown,
  stored,
  vote,
} from '../../../kit/worlds/leadership-lab.js';
import { Lab, S, at, recordOf, groupStateOf, viewOf } from '../../../kit/worlds/lab.js';

/**
 * For each row of the transition table, by name: drives a monitor through that transition and returns its lab.
 */
export const DRIVERS: Readonly<Record<string, () => Lab>> = {
  'idle on leaderNeeded': () => after(Lab.healthy(), (lab) => losing(lab)),
  'leading on leaderNeeded': () => after(inSwitchover('leading'), (lab) => losingSix(lab)),
  'leading on amendmentDue': () => afterFounding(false).grantLease().performed('unfence', 5),
  'looking on leaderNeeded': () => after(inBootstrap(), (lab) => learnAndLose(lab)),
  'looking on cancelled': () => after(inBootstrap(), (lab) => lab.learn(5, groupStateOf())),
  'looking on campaignDue': () => after(inBootstrap(), (lab) => waitForTurn(lab)),
  'looking on requested': () => after(despairing(), (lab) => lab.ask({ kind: 'failover', acceptLossBytes: 20_000 })),
  'idle on requested': () => inSwitchover('campaigning'),
  'leading on requested': () =>
    after(afterFounding(false).grantLease().performed('unfence', 5), (lab) => {
      stored(lab);
      lab.ask({ kind: 'order', order: [S(5), S(7), S(6)] }).answerProbes();
    }),
  'campaigning on elected': () => inSwitchover('recording'),
  'campaigning on resendDue': () => after(inSwitchover('campaigning'), (lab) => delayVotes(lab)),
  'campaigning on notElected': () => after(inSwitchover('campaigning'), (lab) => vote(lab, false)),
  'recording on resendDue': () => after(inSwitchover('recording'), (lab) => lab.pass(300)),
  'recording on recorded': () => inSwitchover('preparing'),
  'recording on timeout': () => after(inSwitchover('recording'), (lab) => lab.pass(900)),
  'confirming on fenced': () =>
    after(inConfirming(), (lab) => lab.hear(5, heartbeatUnderPlan(lab, { masterFence: 'own' }))),
  'confirming on timeout': () => inFencing(),
  'fencing on done': () => after(inFencing(), (lab) => ended(lab, 'powerOff', 5)),
  'fencing on failed': () => after(inFencing(), (lab) => failed(lab, 'powerOff', 5)),
  'fencing on requested': () => after(inFencing(), (lab) => lab.ask({ kind: 'force', server: S(6) })),
  'preparing on streaming': () => inSwitchover('holding'),
  'preparing on timeout': () => after(inSwitchover('preparing'), (lab) => lab.pass(500)),
  'preparing on failed': () => after(inSwitchover('preparing'), reportMasterDown),
  'holding on done': () => inSwitchover('synchronizing'),
  'holding on failed': () => inRollback(),
  'synchronizing on caughtUp': () => inSwitchover('demoting'),
  'synchronizing on timeout': () => after(inSwitchover('synchronizing'), (lab) => lab.pass(500)),
  'synchronizing on failed': () => after(inSwitchover('synchronizing'), reportMasterDown),
  'demoting on done': () => inSwitchover('promoting'),
  'demoting on failed': () => after(inSwitchover('demoting'), (lab) => failed(lab, 'follow', 5)),
  'promoting on done': () => inSwitchover('committing'),
  'promoting on failed': () => after(inSwitchover('promoting'), (lab) => failed(lab, 'promote', 6)),
  'promoting on timeout': () =>
    after(inSwitchover('promoting', { hasVirtualAddress: true }), (lab) => {
      ended(lab, 'promote', 6);
      lab.pass(500);
    }),
  'reverting on done': () => after(inRollback(), (lab) => ended(lab, 'promote', 5)),
  'reverting on failed': () => after(inRollback(), (lab) => failed(lab, 'promote', 5)),
  'committing on resendDue': () => after(inSwitchover('committing'), (lab) => lab.pass(300)),
  'committing on recorded': () => inActivating(),
  'activating on writable': () => inSwitchover('leading'),
  'activating on timeout': () => after(inActivating(), (lab) => lab.passHealthy(1050)),
  ...fromEveryState('deposed', depose),
  ...fromEveryState('suspended', (lab) => lab.feed({ kind: 'drained', isDrained: false }, 5000)),
};

function fromEveryState(event: string, act: (lab: Lab) => void): Record<string, () => Lab> {
  const early = ['campaigning', 'leading', 'recording', 'preparing', 'holding'] as const;
  const late = ['synchronizing', 'demoting', 'promoting', 'committing'] as const;
  const entries = Object.entries({
    ...Object.fromEntries([...early, ...late].map((state) => [state, () => inSwitchover(state)])),
    looking: () => after(Lab.healthy({ self: 7 }), losing),
    confirming: inConfirming,
    fencing: inFencing,
    reverting: inRollback,
    activating: inActivating,
  });
  return Object.fromEntries(entries.map(([state, enter]) => [`${state} on ${event}`, () => after(enter(), act)]));
}

function after(lab: Lab, act: (lab: Lab) => void): Lab {
  act(lab);
  return lab;
}

/** The voters have promised the epoch, but their votes are not on disk yet. */
function delayVotes(lab: Lab): void {
  const promised = lab.state.record.promised;
  for (let n = 0; n < 10; n++) lab.pass(50).meet({ promised }, { promised });
}

function losing(lab: Lab): void {
  reportMasterDown(lab);
  lab.pass(100);
  reportMasterDown(lab);
}

/** The new master, server 6, is lost while the monitor that promoted it still leads. */
function losingSix(lab: Lab): void {
  const views = [viewOf(S(6), { isDown: true, evidence: 'refused' })];
  lab.see(6, { kind: 'refused' }).pass(100).meet({ views }, { views }).see(6, { kind: 'refused' });
  for (let n = 0; n < 12; n++) lab.pass(50).meet({ views }, { views }).see(6, { kind: 'refused' });
}

/** Another monitor sends the first group state. Every monitor considers its master down. */
function learnAndLose(lab: Lab): void {
  const views = [viewOf(S(7), { isDown: true, evidence: 'refused' })];
  lab.pass(5).see(7, { kind: 'refused' }).meet({ version: null, views }, { version: null, views });
  lab.learn(5, groupStateOf({ master: S(7) }));
}

function waitForTurn(lab: Lab): void {
  for (let n = 0; n < 50 && lab.leadership === 'looking'; n++)
    lab.pass(10).meet({ version: null }, { version: null }).seeAll();
}

/** The master is lost, and the replicas lack too many writes. */
function despairing(): Lab {
  const lab = Lab.healthy({ self: 5, record: recordOf({ highWaterMark: at(9000) }) });
  reportMasterDown(lab);
  lab.pass(80);
  return lab.seeReplicas().pass(10);
}
