import { expect } from 'chai';
import { runSideBySide } from '../../../../tools/test/side-by-side.js';

describe('jobs that run side by side', () => {
  /** Each job lasts for ten observations of the machine. @returns the results, and the most jobs that ran at once */
  async function run(count: number, hasRoom: boolean) {
    const ends: { at: number; end: () => void }[] = [];
    let [now, running, peak] = [0, 0, 0];
    const job = (result: number) => async () => {
      peak = Math.max(peak, ++running);
      if (result < count - 1) await new Promise<void>((end) => ends.push({ at: now + 10, end }));
      else for (const { end } of ends) end();
      running--;
      return result;
    };
    const observe = async () => {
      now++;
      for (const { at, end } of ends) if (at <= now) end();
      return hasRoom;
    };
    const jobs = Array.from({ length: count }, (_, place) => job(place));
    return { results: await runSideBySide(jobs, { least: 2, most: 4, hasRoom: observe }), peak };
  }

  it('grow in number up to the limit while the machine has room', async () => {
    expect(await run(7, true)).to.deep.equal({ results: [0, 1, 2, 3, 4, 5, 6], peak: 4 });
  });

  it('go on at the least number on a busy machine', async () => {
    expect(await run(5, false)).to.deep.equal({ results: [0, 1, 2, 3, 4], peak: 2 });
  });
});
