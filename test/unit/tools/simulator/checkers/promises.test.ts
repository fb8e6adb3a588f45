import { expect } from 'chai';
import type { Message } from '../../../../../sentinel/index.js';
import { watchPromises, watchStaleEpochs } from '../../../../../tools/simulator/checkers/promises.js';
import type { Observer, Cluster } from '../../../../../tools/simulator/model/cluster.js';
import { World } from '../../../../../tools/simulator/world/world.js';
import { E, M, heartbeatOf, recordOf, groupStateOf, voteOf } from '../../../../kit/worlds/lab.js';

const ASK_LEASE = heartbeatOf({ lease: { lengthMs: 1000 } });
const LEASED = { kind: 'leased', seq: ASK_LEASE.seq } as const;
const WRITTEN = { kind: 'written', epoch: E(1), version: 1, isStored: true, promised: E(1) } as const;

describe('the stale epoch checker', () => {
  const exchanges: readonly (readonly [request: Message, answer: Message])[] = [
    [ASK_LEASE, LEASED],
    [{ kind: 'write', groupState: groupStateOf() }, WRITTEN],
    [{ kind: 'voteRequest', epoch: E(1), purpose: 'failover', groupState: null }, voteOf(E(1))],
  ];
  for (const [request, answer] of exchanges) {
    it(`accepts "${answer.kind}" in the promised epoch, and not below it`, () => {
      voter(watchStaleEpochs, 1).hears(request).says(answer);
      expect(() => voter(watchStaleEpochs, 2).hears(request).says(answer)).to.throw('for an earlier one');
    });
  }

  it('detects an acknowledgement that renews a grant below the promised epoch, unless it was withdrawn', () => {
    const granted = () =>
      voter(watchStaleEpochs, 1)
        .hears(ASK_LEASE)
        .says({ ...LEASED, withdrawals: 0 });
    const ack = { kind: 'linkAck', seq: 1, withdrawals: 0 } as const;
    granted().says(ack);
    expect(() => granted().promises(2).says(ack)).to.throw('"linkAck" for an earlier one');
    granted().promises(2).says({ kind: 'withdrawal', group: 'telemetry', withdrawals: 1 }).says(ack);
  });
});

describe('the lease promise checker', () => {
  const bound = () => voter(watchPromises, 1).hears(ASK_LEASE).says(LEASED);

  it('detects a promise that ends early, unless the local monitor has released it', () => {
    const early = heartbeatOf({ promise: { localMonitor: M(5), leftMs: 400 } });
    expect(() => bound().says(early)).to.throw('600 ms early');
    bound().hears({ kind: 'release', seq: 7 }).says(early);
  });

  it('accepts one change of voters during a lease, and detects a second one', () => {
    const change = (from: number[], to: number[]): Message => {
      const next = { voters: to.map(M), order: [], former: [] };
      return { kind: 'write', groupState: groupStateOf({ voters: from.map(M), next }) };
    };
    bound()
      .hears(change([5, 6, 7], [5, 6, 7, 8]))
      .says(WRITTEN);
    expect(() =>
      bound()
        .hears(change([5, 6, 7, 8], [6, 7, 8]))
        .says(WRITTEN),
    ).to.throw('a second membership change');
  });
});

/** Monitor 6 exchanges messages with monitor 5, under a checker. */
function voter(watch: (cluster: Cluster) => Observer, promised: number) {
  const world = new World();
  const checker = watch(world);
  const host = { ...world.host(6), disk: recordOf({ promised: E(promised) }) };
  const talk = {
    promises: (epoch: number) => {
      host.disk = recordOf({ promised: E(epoch) });
      return talk;
    },
    hears: (message: Message) => {
      checker.onDelivered?.(host, M(5), message);
      return talk;
    },
    says: (message: Message) => {
      checker.onEffect?.(host, { kind: 'send', to: M(5), message });
      return talk;
    },
  };
  return talk;
}
