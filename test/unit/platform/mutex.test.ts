import { expect } from 'chai';
import { createMutex, createSemaphore } from '../../../src/platform/mutex.js';

describe('a mutex', () => {
  it('runs tasks in order, each after the previous one has settled', async () => {
    const inOrder = createMutex();
    const begun: string[] = [];
    const ends: (() => void)[] = [];
    const work = (name: string, fails: boolean) => () => {
      begun.push(name);
      return new Promise<string>((resolve, reject) => {
        ends.push(() => (fails ? reject(new Error(name)) : resolve(name)));
      });
    };
    const outcomes = ['a', 'b', 'c'].map((name) => inOrder(work(name, name === 'b')).catch(String));
    expect(begun).to.deep.equal(['a']);
    ends[0]?.();
    expect(await outcomes[0]).to.equal('a');
    expect(begun).to.deep.equal(['a', 'b']);
    ends[1]?.();
    expect(await outcomes[1]).to.equal('Error: b');
    expect(begun).to.deep.equal(['a', 'b', 'c']);
    ends[2]?.();
    expect(await outcomes[2]).to.equal('c');
    void inOrder(work('d', false));
    expect(begun.at(-1)).to.equal('d');
  });
});

describe('a semaphore', () => {
  it('runs a limited number of tasks at a time, also after failures', async () => {
    const whenFree = createSemaphore(3);
    let [running, most] = [0, 0];
    const task = async (): Promise<void> => {
      most = Math.max(most, (running += 1));
      await Promise.resolve();
      running -= 1;
      throw new Error('failed');
    };
    await Promise.allSettled(Array.from({ length: 10 }, () => whenFree(task)));
    expect([most, running, await whenFree(async () => 'free')]).to.deep.equal([3, 0, 'free']);
  });
});
