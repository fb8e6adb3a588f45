import { expect } from 'chai';
import { isPresent } from '../../../../sentinel/members/presence.js';
import {
  create,
  createLiveness,
  holdsLease,
  leave,
  livenessDeadline,
  renew,
  smallGroup,
  step,
  stepLiveness,
  takeEffects,
  tick,
  type Heartbeat,
  type LinkMessage,
  type Liveness,
  type Message,
  type State,
} from '../../../../sentinel/index.js';
import { E, M, S, groupStateOf, heartbeatOf, recordOf } from '../../../kit/worlds/lab.js';

const lease = { lengthMs: 1000, marginMs: 100 };
const LOAD = { lateMs: 0, backlogMs: 0, postponedMs: 0 };
const ASKS = { lease: { lengthMs: 1000 } };

/** A monitor with several groups whose master is on host 5, and one peer that the test plays. */
class Monitor {
  readonly liveness: Liveness = createLiveness({ now: 0, unixOffsetMs: 0 });
  readonly groups: readonly State[];
  /** What was sent to the peer. */
  readonly sent: Message[] = [];
  now = 0;
  readonly #peer;

  constructor(self: number, peer: number, groups = 2) {
    this.#peer = M(peer);
    const members = { self: M(self), servers: [5, 6, 7].map(S), voters: [5, 6, 7].map(M), lease };
    const start = { seed: 1, now: 0, record: recordOf({ longestLeaseMs: 2000 }), liveness: this.liveness };
    this.groups = Array.from({ length: groups }, (_, n) => create(smallGroup({ ...members, group: `g${n}` }), start));
    this.link();
  }

  group(n: number): State {
    const state = this.groups[n];
    if (state === undefined) throw new RangeError(`no group ${n}`);
    return state;
  }

  link(): this {
    const input = { kind: 'linked', peer: this.#peer } as const;
    this.#stepLinks(input);
    for (const state of this.groups) step(state, input, this.now);
    return this.beat(0);
  }

  /** Lets time pass without a step of any group. */
  pass(ms: number): this {
    for (const untilMs = this.now + ms; this.now < untilMs; this.#stepLinks(null))
      this.now = Math.min(untilMs, livenessDeadline(this.liveness));
    return this;
  }

  beat(withdrawals: number): this {
    return this.hearLink({ kind: 'linkHeartbeat', seq: 1, withdrawals, load: LOAD });
  }

  ack(withdrawals: number): this {
    return this.hearLink({ kind: 'linkAck', seq: this.liveness.seq, withdrawals });
  }

  withdrawal(group: string, withdrawals: number): this {
    return this.hearLink({ kind: 'withdrawal', group, withdrawals });
  }

  hearLink(message: LinkMessage): this {
    this.#stepLinks({ kind: 'received', from: this.#peer, message });
    return this;
  }

  hear(n: number, message: Message): this {
    step(this.group(n), { kind: 'received', from: this.#peer, message }, this.now);
    return this.#collect();
  }

  tick(n: number): this {
    tick(this.group(n), this.now);
    return this.#collect();
  }

  /** The peer grants the latest request of the group. */
  grant(n: number, withdrawals = 0): this {
    return this.hear(n, { kind: 'leased', seq: this.group(n).pace.seq, withdrawals });
  }

  kinds(): readonly string[] {
    return this.#collect().sent.map(({ kind }) => kind);
  }

  #stepLinks(input: Parameters<typeof stepLiveness>[1]): void {
    for (const effect of stepLiveness(this.liveness, input, this.now)) {
      if (effect.kind === 'send') this.sent.push(effect.message);
      if (effect.kind === 'renewed') this.groups.forEach(renew);
    }
  }

  #collect(): this {
    for (const effect of this.groups.flatMap(takeEffects))
      if (effect.kind === 'send' && effect.to === this.#peer) this.sent.push(effect.message);
    return this;
  }
}

describe('the local monitor of several masters', () => {
  const holder = (groups = 2): Monitor => {
    const monitor = new Monitor(5, 6, groups);
    for (let n = 0; n < groups; n++) monitor.grant(n);
    monitor.sent.length = 0;
    return monitor;
  };
  const ends = ({ groups }: Monitor): readonly number[] => groups.map((state) => state.lease.heldUntilMs);

  it('renews a thousand leases with one heartbeat and one acknowledgement', () => {
    const monitor = holder(1000).pass(250).ack(0);
    expect(monitor.kinds()).to.deep.equal(['linkHeartbeat']);
    expect([...new Set(ends(monitor))]).to.deep.equal([250 + 900]);
  });

  it('counts a renewal from when it sent the heartbeat', () => {
    expect(ends(holder().pass(400).ack(0).pass(100))).to.deep.equal([250 + 900, 250 + 900]);
  });

  it('does not count itself for a group in which it has promised a later epoch since', () => {
    const monitor = holder();
    const [heard, action] = [
      { seq: monitor.liveness.seq, agoMs: 0 },
      { kind: 'hold', server: S(5), timeoutMs: 100 },
    ] as const;
    monitor.hear(0, { kind: 'actionRequest', epoch: E(2), seq: 1, heard, withinMs: 1000, action });
    expect(monitor.group(0).record.promised).to.equal(2);
    expect(ends(monitor.pass(250).ack(0))).to.deep.equal([900, 250 + 900]);
  });

  it('counts no acknowledgement of a heartbeat that it did not send', () => {
    const monitor = holder().pass(250).hearLink({ kind: 'linkAck', seq: 4711, withdrawals: 0 });
    expect(ends(monitor)).to.deep.equal([900, 900]);
  });

  it('lets only that lease run out whose grant was withdrawn', () => {
    const monitor = holder().pass(250).ack(0).withdrawal('g0', 1).pass(250).ack(1);
    expect(ends(monitor)).to.deep.equal([250 + 900, 500 + 900]);
    expect(holdsLease(monitor.tick(0).group(0))).to.equal(true);
  });

  it('is not confused by a withdrawal that arrives twice', () => {
    const monitor = holder().withdrawal('g0', 1).withdrawal('g0', 1).pass(250).ack(1);
    expect(ends(monitor)).to.deep.equal([900, 250 + 900]);
  });

  for (const [what, lose] of [
    ['an acknowledgement shows that a withdrawal was lost', (monitor: Monitor) => monitor.pass(250).ack(1)],
    ['a later withdrawal shows it', (monitor: Monitor) => monitor.withdrawal('other', 2).pass(250).ack(2)],
    ['the connection was replaced', (monitor: Monitor) => monitor.link().pass(250).ack(0)],
  ] as const) {
    it(`renews no lease if ${what}`, () => {
      expect(ends(lose(holder()))).to.deep.equal([900, 900]);
    });
  }

  it('does not renew a grant that waited for its turn while its withdrawal arrived', () => {
    const monitor = new Monitor(5, 6).withdrawal('g0', 1).grant(0, 0).grant(1, 0);
    expect(ends(monitor.pass(250).ack(1))).to.deep.equal([900, 250 + 900]);
  });

  it('does not renew a grant whose count it has never seen on the link', () => {
    expect(ends(new Monitor(5, 6, 1).grant(0, 3).pass(250).ack(0))).to.deep.equal([900]);
    expect(ends(new Monitor(5, 6, 1).beat(5).grant(0, 3).pass(250).ack(5))).to.deep.equal([900]);
  });

  it('does not count an acknowledgement that has overtaken a grant and its withdrawal', () => {
    const monitor = new Monitor(5, 6, 1).pass(250).ack(1).beat(0);
    const grant = { kind: 'leased', seq: monitor.group(0).pace.seq, withdrawals: 0 } as const;
    // The duplicate makes the group count its promises again.
    expect(ends(monitor.hear(0, grant).pass(250).hear(0, grant))).to.deep.equal([900]);
  });

  it('asks again at once for a grant that was withdrawn', () => {
    const monitor = holder().pass(10).withdrawal('g0', 1).tick(0).tick(1);
    expect(monitor.sent.map((message) => message.kind === 'heartbeat' && message.lease)).to.deep.equal([ASKS.lease]);
  });

  for (const [when, resume] of [
    ['', (monitor: Monitor) => monitor],
    [' when it has reconnected', (monitor: Monitor) => monitor.link()],
    [' when it stays silent after a reconnection', (monitor: Monitor) => monitor.link().pass(3000)],
  ] as const) {
    it(`does not mistake a suspended peer for a slow network${when}`, () => {
      const monitor = resume(holder().pass(15_000));
      for (const seq of [...monitor.liveness.sent.keys()].slice(0, 6))
        monitor.hearLink({ kind: 'linkAck', seq, withdrawals: 0 });
      expect(monitor.liveness.links.get(M(6))?.trips).to.deep.equal([]);
      expect(monitor.pass(260).ack(0).liveness.links.get(M(6))?.trips).to.deep.equal([10]);
    });
  }
});

describe('a voter of several groups', () => {
  const voter = (): Monitor => {
    const monitor = new Monitor(6, 5).hear(0, heartbeatOf(ASKS)).hear(1, heartbeatOf(ASKS));
    monitor.sent.length = 0;
    return monitor;
  };
  const ends = (monitor: Monitor): readonly unknown[] =>
    [0, 1].map((n) => monitor.tick(n).group(n).promises.given?.untilMs);
  const withdrawn = ({ sent }: Monitor): readonly string[] =>
    sent.flatMap((message) => (message.kind === 'withdrawal' ? message.group : []));

  it('extends every promise from when it acknowledged the heartbeat', () => {
    const monitor = voter().pass(400).beat(0);
    expect(monitor.sent).to.deep.include({ kind: 'linkAck', seq: 1, withdrawals: 0 });
    expect(ends(monitor.pass(50))).to.deep.equal([1400, 1400]);
  });

  it('does not answer a request that its grant covers already', () => {
    const asks = heartbeatOf({ lease: { lengthMs: 1000, grantedBy: [M(6)] } });
    expect(voter().hear(0, asks).kinds()).not.to.include('leased');
    expect(voter().hear(0, heartbeatOf(ASKS)).kinds()).to.include('leased');
  });

  const beat = (change: Partial<Heartbeat>): Message => heartbeatOf({ ...ASKS, ...change });
  for (const [what, message] of [
    ['the local monitor stops asking', beat({ lease: null })],
    ['the local monitor has another group state', beat({ version: { epoch: E(1), version: 2 } })],
    ['it gets another group state', { kind: 'groupState', groupState: groupStateOf({ version: 2 }) }],
    ['it votes', { kind: 'voteRequest', epoch: E(2), purpose: 'change', groupState: null }],
  ] as const satisfies readonly (readonly [string, Message])[]) {
    it(`withdraws one grant, and keeps the promise to its end, when ${what}`, () => {
      const monitor = voter();
      Object.assign(monitor.group(0).promises, { owedUntilMs: 0 });
      monitor.pass(100).beat(0).hear(0, message).pass(300).beat(0);
      expect(withdrawn(monitor)).to.deep.equal(['g0']);
      expect(monitor.sent.at(-1)).to.deep.equal({ kind: 'linkAck', seq: 1, withdrawals: 1 });
      expect(ends(monitor)).to.deep.equal([1100, 1400]);
    });
  }

  it('withdraws a grant before it replaces it with a shorter one, because the reply may be lost', () => {
    const monitor = voter().hear(0, beat({ lease: { lengthMs: 500 } }));
    expect(monitor.kinds().filter((kind) => kind !== 'heartbeat')).to.deep.equal(['withdrawal', 'leased']);
  });

  it('keeps renewing a grant that it replaces with a longer one, because the reply may wait for its turn', () => {
    const monitor = voter().hear(0, beat({ lease: { lengthMs: 2000 } }));
    expect(monitor.kinds().filter((kind) => kind !== 'heartbeat')).to.deep.equal(['leased']);
    expect(ends(monitor.pass(400).beat(0))).to.deep.equal([2400, 1400]);
  });

  it('withdraws a grant that was released', () => {
    expect(withdrawn(voter().hear(0, { kind: 'release', seq: 7 }))).to.deep.equal(['g0']);
  });

  it('does not revive a promise that it has seen expire', () => {
    const monitor = voter();
    for (let n = 0; n < 11; n++) monitor.pass(100).tick(0);
    expect(monitor.beat(0).tick(0).group(0).promises.given?.untilMs).to.equal(1000);
    expect(withdrawn(monitor)).to.deep.equal(['g0']);
  });

  it('withdraws an expired grant, even from a peer that is present', () => {
    const [monitor, asks] = [voter(), beat({ lease: { lengthMs: 1000, grantedBy: [M(6)] } })];
    for (let n = 0; n < 9; n++) monitor.pass(100).hear(0, asks);
    expect(withdrawn(monitor.pass(100).tick(0))).to.deep.equal(['g0']);
  });

  it('sees a group end on a peer that keeps running', () => {
    const monitor = voter().withdrawal('g0', 1);
    for (let n = 0; n < 4; n++) monitor.pass(250).beat(1).tick(0).tick(1);
    expect(monitor.groups.map((state) => isPresent(state, M(5)))).to.deep.equal([false, true]);
    expect(ends(monitor)).to.deep.equal([1250, 2000]);
  });

  it('withdraws when one of its own groups ends', () => {
    const monitor = voter();
    leave(monitor.group(1));
    expect(monitor.kinds()).to.deep.equal(['withdrawal']);
    expect(withdrawn(monitor)).to.deep.equal(['g1']);
  });
});
