import { expect } from 'chai';
import { createKernel, createLinks, kernel, localMaster, whyNoVote } from '../../../../sentinel/kernel/index.js';
import type { KernelView } from '../../../../sentinel/kernel/index.js';
import { smallGroup } from '../../../../sentinel/model/config.js';
import type { GroupState } from '../../../../sentinel/model/group-state.js';
import { E, M, S, groupStateOf, recordOf, voteOf } from '../../../kit/worlds/lab.js';

type Change = Partial<GroupState>;

const LEASE = { lengthMs: 1000, marginMs: 100 };

/** The kernel of one monitor without a policy. It starts in epoch 1 with server 5 as the master, and owes no promise. */
class Bare {
  readonly view: KernelView;
  readonly #peer: number;

  constructor(self: number, found: Change = {}) {
    const { order: servers, voters } = groupStateOf();
    const config = smallGroup({ self: M(self), servers, voters, lease: LEASE });
    const record = recordOf({ groupState: groupStateOf(found), longestLeaseMs: LEASE.lengthMs });
    const liveness = { ...createLinks(0), links: new Map() };
    this.view = { ...createKernel(config, { now: 0, record }), config, liveness };
    this.#peer = self === 7 ? 6 : 7;
    kernel.passTime(this.view, LEASE.lengthMs);
  }

  /** Calls a transition, and completes its disk write. */
  call<Args extends unknown[]>(transition: (view: KernelView, ...args: Args) => unknown, ...args: Args): this {
    transition(this.view, ...args);
    return this.#persist();
  }

  campaign(): this {
    return this.call(kernel.campaign, E(2));
  }

  elect(): this {
    return this.campaign()
      .call(kernel.onVote, M(this.#peer), voteOf(E(2)))
      .call(kernel.takeOffice);
  }

  /** Proposes the next version in epoch 2, and returns the rule that forbids it. */
  propose(change: Change): string | null {
    const before = this.view.record.groupState ?? groupStateOf();
    return kernel.write(this.view, { ...before, epoch: E(2), version: before.version + 1, ...change }, {});
  }

  /** The write reaches only this monitor's disk. */
  write(change: Change): this {
    expect(this.propose(change)).to.equal(null);
    return this.#persist();
  }

  commit(change: Change = {}): this {
    const { epoch, version } = this.write(change).view.record.groupState ?? groupStateOf();
    return this.call(kernel.onWritten, M(this.#peer), {
      kind: 'written',
      epoch,
      version,
      isStored: true,
      promised: epoch,
    });
  }

  lease(): this {
    const seq = this.view.lease.seq + 1;
    return this.call(kernel.requestLease, seq, LEASE).call(kernel.onLeased, M(this.#peer), { kind: 'leased', seq });
  }

  /** Grants the request in heartbeat `seq` of monitor 5. */
  grant(seq: number): this {
    const beat = { seq, version: groupStateOf(), lease: LEASE };
    return this.call(kernel.grantLease, M(5), beat, { isRenewed: false, recordedMs: 0 });
  }

  beginFence(): this {
    return this.call(kernel.fence, { askMs: 10, timeoutMs: 20, keepsClients: false, lastResort: 'none' });
  }

  fence(): this {
    return this.beginFence().call(kernel.onFenceResult, true);
  }

  /** Monitor 5 reports that it has fenced its server under a plan of this epoch. */
  hearFence(epoch: number): this {
    return this.call(kernel.onHeartbeat, M(5), { version: { epoch: E(epoch), version: 2 }, masterFence: 'own' });
  }

  #persist(): this {
    if (this.view.writing !== null) kernel.onPersisted(this.view, this.view.writing);
    return this;
  }
}

const FAILOVER: Change = { phase: 'promoting', target: S(6) };
const SWITCHOVER: Change = { phase: 'switchover', target: S(6) };
const REPLACED: Change = { phase: 'stable', master: S(6), target: null };
const DISARMED: Change = { isDisarmed: true };
const TWO_HOSTS = { order: [S(5), S(7)], voters: [M(5), M(7)] };
const REMOVAL: Change = { next: { ...TWO_HOSTS, former: [] } };
const REMOVED: Change = { ...TWO_HOSTS, next: null };
const FIRST = { revision: 1, level: 0, text: 'first' };
const IN_FORCE: Change = { value: FIRST, proposal: undefined };

const leader = (self: number, found: Change = {}): Bare => new Bare(self, found).elect();

/** By the rule that forbids the write: the situation, and the write. */
const WRITES: Readonly<Record<string, readonly (readonly [string, () => Bare, Change])[]>> = {
  'only the leader of an epoch writes in it': [
    ['by a candidate', () => new Bare(6).campaign(), {}],
    ['by a deposed leader', () => leader(6).call(kernel.noteLeader, E(3)), {}],
    ['in another epoch', () => leader(6), { epoch: E(3) }],
  ],
  'a write replaces the latest version': [
    ['of the same version', () => leader(6), { version: 1 }],
    ['that skips a version', () => leader(6), { version: 3 }],
  ],
  'a group state is well-formed': [['of a plan without a target', () => leader(6), { phase: 'promoting' }]],
  'the value changes only to a proposal that a majority has stored': [
    ['of a value without a proposal', () => leader(6).commit(), { value: FIRST }],
    ['of a value whose proposal is on one disk', () => leader(6).write({ proposal: FIRST }), IN_FORCE],
    ['of a value that an earlier leader has proposed', () => leader(6, { proposal: FIRST }), IN_FORCE],
  ],
  'a proposal follows the value in force, and is never withdrawn': [
    ['of a proposal that skips a revision', () => leader(6), { proposal: { ...FIRST, revision: 2 } }],
    ['of a second proposal', () => leader(6, { proposal: FIRST }), { proposal: { ...FIRST, text: 'other' } }],
    ['that drops a proposal', () => leader(6, { proposal: FIRST }), { proposal: undefined }],
  ],
  'the voters change only when a majority of the old and one of the new voters have stored the plan': [
    ['of new voters without a plan', () => leader(5).commit(), REMOVED],
    ['of new voters whose plan is on one disk', () => leader(5).write(REMOVAL), REMOVED],
  ],
  'only the local monitor of the master decides alone': [
    ['of another sole voter', () => leader(5, TWO_HOSTS).commit(), { soleVoter: M(7) }],
  ],
  'the master changes only by a plan that a majority has stored': [
    ['of a new master without a plan', () => leader(6).commit(), REPLACED],
    ['of a new master whose plan is on one disk', () => leader(6).write(FAILOVER), REPLACED],
    ['of another master than the planned one', () => leader(6).commit(FAILOVER), { ...REPLACED, master: S(7) }],
  ],
  'a master is replaced only when it has no lease': [
    ['of a failover from an open local master', () => leader(5), FAILOVER],
    ['of a failover after a stable group state in the same epoch', () => leader(6).commit(), FAILOVER],
    ['that ends a switchover from an open local master', () => leader(5).commit(SWITCHOVER), REPLACED],
  ],
  'a master without a watchdog is known to have stopped': [
    ['over a silent master', () => leader(6, DISARMED).commit(FAILOVER), REPLACED],
    ['over a master that was fenced an epoch ago', () => leader(6, DISARMED).commit(FAILOVER).hearFence(1), REPLACED],
    [
      'over a local master that was found open again',
      () => leader(5, DISARMED).fence().commit(FAILOVER).call(kernel.distrustFence, 'unfenced', 0),
      REPLACED,
    ],
  ],
  'only its own monitor knows that the watchdog of a master is armed': [
    ['that calls a remote master armed', () => leader(6, DISARMED), { isDisarmed: undefined }],
  ],
};

const ALLOWED_WRITES: readonly (readonly [string, () => Bare, Change])[] = [
  ['of new voters whose plan both majorities have', () => leader(5).commit(REMOVAL), REMOVED],
  ["of the master's monitor as the sole voter", () => leader(5, TWO_HOSTS).commit(), { soleVoter: M(5) }],
  ['of a failover right after the election', () => leader(6), FAILOVER],
  ['of a failover from a fenced local master', () => leader(5).commit().fence(), FAILOVER],
  ['of the planned master', () => leader(6).commit(FAILOVER), REPLACED],
  [
    'over a disarmed master that its monitor has fenced',
    () => leader(6, DISARMED).commit(FAILOVER).hearFence(2),
    REPLACED,
  ],
  ['over a disarmed local master that is fenced', () => leader(5, DISARMED).fence().commit(FAILOVER), REPLACED],
  [
    'over a disarmed master that is off',
    () => leader(6, DISARMED).commit(FAILOVER).call(kernel.onStopped, S(5)),
    REPLACED,
  ],
  ['over a disarmed master by force', () => leader(6, DISARMED).commit({ ...FAILOVER, forced: S(6) }), REPLACED],
];

describe('the kernel, whatever the policy proposes,', () => {
  for (const [rule, cases] of Object.entries(WRITES)) {
    for (const [what, prepare, change] of cases) {
      it(`refuses a write ${what}`, () => {
        const bare = prepare();
        const { record } = bare.view;
        expect(bare.propose(change)).to.equal(rule);
        expect(bare.view.record).to.equal(record);
      });
    }
  }

  for (const [what, prepare, change] of ALLOWED_WRITES)
    it(`accepts a write ${what}`, () => expect(prepare().propose(change)).to.equal(null));

  for (const [when, prepare, isAllowed] of [
    ['under a lease', () => new Bare(5).lease(), true],
    ['without a lease', () => new Bare(5), false],
    ['after the lease', () => new Bare(5).lease().call(kernel.passTime, 2 * LEASE.lengthMs), false],
    ['under the lease of a switchover', () => leader(5).commit(SWITCHOVER).lease(), false],
    ['while a fence is pending', () => new Bare(5).lease().beginFence(), false],
  ] as const) {
    it(`${isAllowed ? 'unfences' : 'does not unfence'} the master ${when}`, () => {
      const { view } = prepare();
      expect(kernel.unfence(view, {})).to.equal(isAllowed);
      expect(view.effects.some(({ kind }) => kind === 'unfence')).to.equal(isAllowed);
    });
  }

  it('allows a lease under a switchover only to the run that has planned it', () => {
    expect(localMaster(leader(5).commit(SWITCHOVER).view)).to.equal(S(5));
    expect(localMaster(new Bare(5, SWITCHOVER).view)).to.equal(null);
  });

  it('disarms the watchdog only when a majority has stored that', () => {
    const watchdogOf = (bare: Bare): string => bare.call(kernel.wantDisarmed, true).view.fence.watchdog;
    expect(watchdogOf(leader(5).write(DISARMED))).to.equal('unknown');
    expect(watchdogOf(leader(5).commit(DISARMED))).to.equal('disarmed');
  });

  it('votes only when the local master is fenced', () => {
    expect(whyNoVote(new Bare(5).view, M(6), E(2))).to.include({ kind: 'masterUnfenced' });
    expect(whyNoVote(new Bare(5).fence().view, M(6), E(2))).to.equal(null);
  });

  it('releases a lease only behind a fence', () => {
    expect(kernel.releaseLease(new Bare(5).lease().view, [M(7)])).to.equal(false);
    expect(kernel.releaseLease(new Bare(5).lease().fence().view, [M(7)])).to.equal(true);
  });

  it('ends a promise at a release, unless a later request has overtaken that', () => {
    const voter = new Bare(6).grant(8);
    expect(whyNoVote(voter.call(kernel.onRelease, M(5), 7).view, M(7), E(2))).to.include({ kind: 'leasePromised' });
    expect(whyNoVote(voter.call(kernel.onRelease, M(5), 8).view, M(7), E(2))).to.equal(null);
  });

  it('takes an exit for a fence, unless a pending unfence may reach the next process', () => {
    const holder = new Bare(5).lease().call(kernel.unfence, {});
    expect(holder.call(kernel.onExited).view.fence).to.include({ state: 'unfencing', mayBeOpen: true });
    holder.call(kernel.onUnfenceResult, false);
    expect(holder.call(kernel.onExited).view.fence).to.include({ state: 'fenced', mayBeOpen: false });
  });
});
