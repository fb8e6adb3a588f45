import { expect } from 'chai';
import type { DurableRecord } from '../../../../sentinel/model/group-state.js';
import { transition } from '../../../../sentinel/kernel/invariants.js';
import type { Given, Kernel } from '../../../../sentinel/kernel/state.js';
import { InvariantError } from '../../../../sentinel/model/invariant.js';
import { E, Lab, M, S, groupStateOf, heartbeatOf } from '../../../kit/worlds/lab.js';

type Corruption = (kernel: Kernel) => unknown;

const record =
  (change: Partial<DurableRecord>): Corruption =>
  (kernel) =>
    (kernel.record = { ...kernel.record, ...change });

const given =
  (change: Partial<Given>): Corruption =>
  ({ promises }) =>
    (promises.given = promises.given && { ...promises.given, ...change });

const fence =
  (change: Partial<Kernel['fence']>): Corruption =>
  (kernel) =>
    Object.assign(kernel.fence, change);

const term = {
  electorates: [],
  votes: new Set<never>(),
  isElected: false,
  hasLeasedOut: false,
  hasStoppedMaster: false,
};

const OF_A_VOTER: Readonly<Record<string, Corruption>> = {
  'the clock never goes back': (kernel) => (kernel.now -= 1),
  'the promised epoch never regresses': record({ promised: E(0) }),
  'one vote for one candidate in an epoch': record({ votedFor: M(7) }),
  'a candidate has promised its own epoch': (kernel) => {
    kernel.term = { ...term, epoch: E(2) };
    record({})(kernel);
  },
  'the group state never regresses': record({ groupState: null }),
  'a version of the group state never changes': record({ groupState: groupStateOf({ master: S(7) }) }),
  'no group state of an epoch above the promised one': record({ groupState: groupStateOf({ epoch: E(2) }) }),
  'a voter is bound to one local monitor at a time': given({ localMonitor: M(7) }),
  'a promise is never shortened': given({ untilMs: 0 }),
  'the length of a promise is on disk before it is given': given({ lengthMs: 50_000 }),
  'a renewal ends with its group state': record({ groupState: groupStateOf({ version: 2 }) }),
  'a renewal ends with its epoch': record({ promised: E(2) }),
  'no campaign against the holder of a promise': (kernel) => {
    kernel.term = { ...term, epoch: E(2) };
    record({ promised: E(2) })(kernel);
    given({ isRenewed: false })(kernel);
  },
  'no unfence without a lease': fence({ state: 'unfencing' }),
  'a fenced server is closed': fence({ state: 'fenced', mayBeOpen: true }),
};

const OF_A_HOLDER: Readonly<Record<string, Corruption>> = {
  'a lease ends with its master': record({ groupState: groupStateOf({ version: 2, master: S(7) }) }),
  'a lease is given up only behind a fence': ({ lease }) => (lease.heldUntilMs = 0),
  'a server that is being unfenced may be open': fence({ state: 'unfencing', mayBeOpen: false }),
  'the watchdog of a fenced server is disarmed': fence({ state: 'fenced', mayBeOpen: false }),
  'the group state says so while a master has no watchdog': fence({ watchdog: 'disarmed' }),
};

function voter(): Lab {
  const request = heartbeatOf({ lease: { lengthMs: 1000 }, withdrawals: 1 });
  return Lab.healthy({ self: 6 }).hearLink(5).hear(5, request).hear(5, request);
}

describe('the invariants of the kernel', () => {
  for (const [corruptions, labOf] of [
    [OF_A_VOTER, voter],
    [OF_A_HOLDER, () => Lab.serving()],
  ] as const) {
    for (const [rule, corrupt] of Object.entries(corruptions)) {
      it(`${rule}: a transition that breaks this rule throws`, () => {
        const { state } = labOf();
        transition(() => undefined)(state);
        expect(() => transition(corrupt)(state)).to.throw(InvariantError, rule);
      });
    }
  }
});
