import { expect } from 'chai';
import type { DurableRecord } from '../../../../sentinel/model/group-state.js';
import { endWrite, isPromise, newPipeline, pushEffects } from '../../../../sentinel/kernel/index.js';
import type { Effect } from '../../../../sentinel/model/effect.js';
import type { Message } from '../../../../sentinel/model/message.js';
import { E, M, S, heartbeatOf, recordOf, groupStateOf, voteOf } from '../../../kit/worlds/lab.js';

const persist = (promised: number): Effect => ({ kind: 'persist', record: recordOf({ promised: E(promised) }) });
const send = (message: Message): Effect => ({ kind: 'send', to: M(7), message });
const vote = (epoch: number, isGranted = true): Effect => send(voteOf(E(epoch), { isGranted }));
const written = (isStored: boolean): Effect =>
  send({ kind: 'written', epoch: E(1), version: 2, isStored, promised: E(1) });

function start() {
  const done: string[] = [];
  const records: DurableRecord[] = [];
  const pipeline = newPipeline();
  const performer = {
    write: (record: DurableRecord) => void records.push(record),
    perform: (effect: Effect) => void done.push(nameOf(effect)),
  };
  return {
    done,
    records,
    push: (...effects: readonly Effect[]) => pushEffects(pipeline, effects, performer),
    end: (isStored = true) => endWrite(pipeline, isStored, performer),
  };
}

function nameOf(effect: Effect): string {
  if (effect.kind !== 'send') return effect.kind;
  return effect.message.kind === 'vote' ? `vote in ${effect.message.epoch}` : effect.message.kind;
}

describe('the effect pipeline', () => {
  it('delays a promise until its record is on disk, and delays no other effect', () => {
    const { done, push, end } = start();
    push(persist(2), vote(2), send(heartbeatOf()), { kind: 'unfence', server: S(5) });
    expect(done).to.deep.equal(['heartbeat', 'unfence']);
    end();
    expect(done.at(-1)).to.equal('vote in 2');
  });

  it('writes one record at a time, and only the latest of those queued', () => {
    const { records, push, end } = start();
    push(persist(2), persist(3), persist(4));
    end();
    end();
    expect(records.map(({ promised }) => promised)).to.deep.equal([2, 4]);
  });

  it('delays a promise only until its own record is on disk, not until later ones are', () => {
    const { done, push, end } = start();
    push(persist(2), vote(2), persist(3), vote(3));
    end();
    expect(done).to.deep.equal(['vote in 2']);
    end();
    expect(done).to.deep.equal(['vote in 2', 'vote in 3']);
  });

  it('drops a promise whose record could not be written, and sends the next one', () => {
    const { done, push, end } = start();
    push(persist(2), vote(2), persist(3), vote(3));
    end(false);
    end();
    expect(done).to.deep.equal(['vote in 3']);
  });

  it('sends a promise immediately when no record is being written', () => {
    const { done, push } = start();
    push(vote(2));
    expect(done).to.deep.equal(['vote in 2']);
  });

  for (const [what, effect, isOne] of [
    ['a vote', vote(2), true],
    ['a refused vote', vote(2, false), false],
    ['the confirmation that a group state is stored', written(true), true],
    ['the response that a group state is not stored', written(false), false],
    ['a request for votes', send({ kind: 'voteRequest', epoch: E(2), purpose: 'failover', groupState: null }), false],
    ['a leader’s group state', send({ kind: 'write', groupState: groupStateOf() }), false],
    ['a promotion', { kind: 'promote', server: S(6), isReturn: false }, false],
  ] as const) {
    it(`${isOne ? 'treats' : 'does not treat'} ${what} as a promise`, () => {
      expect(isPromise(effect)).to.equal(isOne);
    });
  }
});
