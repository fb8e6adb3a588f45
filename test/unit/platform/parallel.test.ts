import { expect } from 'chai';
import { mapInParallel } from '../../../src/platform/parallel.js';
import { waitFor } from '../../kit/wait-for.js';

describe('parallel changes', () => {
  it('start nothing after a failure, and report it only when those in progress have finished', async () => {
    const started: { resolve: (value: null) => void; reject: (error: Error) => void }[] = [];
    const events: string[] = [];
    const work = () => new Promise<null>((resolve, reject) => void started.push({ resolve, reject }));
    const all = mapInParallel([1, 2, 3, 4, 5], 2, work).catch((error: Error) => events.push(error.message));
    started[0]?.resolve(null);
    await waitFor('the third', () => started.length === 3);
    started[1]?.reject(new Error('refused'));
    await new Promise((resolve) => setImmediate(resolve));
    events.push('third finished');
    started[2]?.resolve(null);
    await all;
    expect([events, started.length]).to.deep.equal([['third finished', 'refused'], 3]);
  });
});
