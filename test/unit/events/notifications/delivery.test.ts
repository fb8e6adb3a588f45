import { expect } from 'chai';
import { M } from '../../../kit/worlds/lab.js';
import { createSenderBed } from './bed.js';

describe('notifications', () => {
  const begin = async (changes?: Parameters<typeof createSenderBed>[0]) => {
    const bed = createSenderBed(changes);
    for (const n of [5, 6, 7]) bed.start(n);
    await bed.pass(5000);
    return bed;
  };
  const idsOf = (arrived: readonly { id: string }[]) => arrived.map(({ id }) => id);

  it('arrive once and in order, whichever monitor reports them, and one monitor sends them all', async () => {
    const { arrived, happen, pass, stateOn } = await begin();
    const ids: string[] = [];
    for (let round = 0; round < 10; round += 1) {
      for (const n of [7, 5, 6]) {
        ids.push(happen(n));
        await pass(20);
      }
    }
    await pass(5000);
    expect(idsOf(arrived)).to.deep.equal(ids);
    expect(new Set(arrived.map(({ by }) => by))).to.deep.equal(new Set([5]));
    expect(stateOn(7)).to.deep.include({ pending: 0, sender: M(5), problem: null });
  });

  it('leave a note on every monitor while the receiver cannot be reached', async () => {
    const { happen, notesOn, pass, cutOff } = await begin();
    for (const n of [5, 6, 7]) cutOff.add(n);
    happen(6);
    await pass(60_000);
    expect(notesOn(7)).to.deep.equal([{ kind: 'channelFailing', channel: 'test', monitor: M(5), reason: 'no route' }]);
    cutOff.clear();
    await pass(70_000);
    expect(notesOn(7)).to.deep.equal([]);
  });

  it('arrive after the sender has died', async () => {
    const { arrived, happen, kill, pass } = await begin();
    const ids = [happen(5), happen(6)];
    await pass(5000);
    ids.push(happen(6));
    kill(5);
    ids.push(happen(7));
    await pass(10_000);
    expect(idsOf(arrived)).to.deep.equal(ids);
    expect(arrived.map(({ by }) => by)).to.deep.equal([5, 5, 6, 6]);
  });

  it('are redelivered with the same ID if the sender dies before it gets the response', async () => {
    const { arrived, happen, kill, pass, unanswered } = await begin();
    unanswered.add(5);
    const id = happen(6);
    await pass(5000);
    kill(5);
    await pass(10_000);
    expect(arrived).to.deep.equal([5, 6].map((by) => ({ by, id })));
  });

  it('come from another monitor if the sender cannot reach the receiver', async () => {
    const { arrived, happen, logged, pass, stateOn, cutOff } = await begin();
    cutOff.add(5);
    const ids = [happen(5)];
    await pass(10);
    ids.push(happen(6));
    await pass(1500);
    for (const n of [5, 6, 7]) {
      expect(stateOn(n)).to.deep.include({ pending: 2, sender: M(5), problem: `${M(5)}: no route` });
    }
    await pass(15_000);
    expect(arrived).to.deep.equal(ids.map((id) => ({ by: 6, id })));
    expect(logged).to.deep.equal([
      { group: 'g', channel: 'test', reason: 'no route', text: 'cannot send notifications' },
    ]);
    // The first monitor is retried, so the others need not know when it has recovered.
    cutOff.clear();
    await pass(300_000);
    expect(stateOn(6)).to.deep.include({ pending: 0, sender: M(5), problem: null });
    happen(6);
    await pass(2000);
    expect(arrived.at(-1)?.by).to.equal(5);
  });

  it('are queued while no monitor can reach the receiver', async () => {
    const { arrived, happen, pass, cutOff } = await begin();
    for (const n of [5, 6, 7]) cutOff.add(n);
    const ids: string[] = [];
    for (let place = 0; place < 20; place += 1) {
      ids.push(happen(5 + (place % 3)));
      await pass(100);
    }
    await pass(3_600_000);
    expect(arrived).to.deep.equal([]);
    cutOff.clear();
    await pass(120_000);
    expect(idsOf(arrived)).to.deep.equal(ids);
  });

  it('are neither resent nor lost after a restart', async () => {
    const { arrived, happen, pass, start, stop } = await begin();
    const ids = [happen(5)];
    await pass(5000);
    for (const n of [5, 6, 7]) {
      ids.push(happen(n));
      await pass(10);
    }
    for (const n of [5, 6, 7]) stop(n);
    for (const n of [5, 6, 7]) start(n);
    await pass(10_000);
    expect(idsOf(arrived)).to.deep.equal(ids);
  });

  it('skip earlier events on a new host', async () => {
    const { arrived, happen, pass, start } = createSenderBed({ isLocal: true });
    start(5);
    await pass(5000);
    for (let count = 0; count < 5; count += 1) happen(5);
    await pass(5000);
    start(6);
    await pass(20_000);
    const id = happen(5);
    await pass(5000);
    expect(arrived.filter(({ by }) => by === 6)).to.deep.equal([{ by: 6, id }]);
  });

  it('come from every monitor on a local channel', async () => {
    const { arrived, happen, pass, stateOn, cutOff } = await begin({ isLocal: true });
    cutOff.add(7);
    const id = happen(5);
    await pass(5000);
    expect(arrived).to.have.deep.members([5, 6].map((by) => ({ by, id })));
    expect(stateOn(5)).to.deep.include({ pending: 0, sender: null, problem: `${M(7)}: no route` });
  });

  it('come from monitors that have the channel', async () => {
    const { arrived, happen, pass, start } = createSenderBed();
    start(5, { hasChannel: false });
    for (const n of [6, 7]) start(n);
    await pass(5000);
    happen(5);
    await pass(5000);
    expect(arrived.map(({ by }) => by)).to.deep.equal([6]);
  });

  it('are batched at growing intervals in a flood', async () => {
    const batches: number[] = [];
    const { happen, pass } = await begin({
      collectMs: 10_000,
      maxBatchSize: Number.POSITIVE_INFINITY,
      send: async ({ length }) => void batches.push(length),
    });
    for (let second = 0; second < 300; second += 1) {
      happen(5);
      await pass(1000);
    }
    await pass(600_000);
    expect(batches).to.deep.equal([10, 21, 41, 81, 147]);
    happen(5);
    await pass(12_000);
    expect(batches.at(-1)).to.equal(1);
  });
});
