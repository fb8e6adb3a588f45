import { expect } from 'chai';
import { Pool } from '../../../../tools/test/side-by-side.js';

describe('jobs that run side by side', () => {
  for (const [what, hasRoom, perProcessor, peak] of [
    ['grow in number up to the limit while the machine has room', true, 3, 6],
    ['go on at the least number on a busy machine', false, 3, 2],
  ] as const) {
    it(what, async () => {
      // Each job lasts for ten observations of the machine.
      const ends: { at: number; end: () => void }[] = [];
      let [now, running, most] = [0, 0, 0];
      const observe = async () => {
        now++;
        for (const { at, end } of ends) if (at <= now) end();
        return hasRoom;
      };
      const job = async () => {
        most = Math.max(most, ++running);
        await new Promise<void>((end) => ends.push({ at: now + 10, end }));
        running--;
      };
      const pool = new Pool({ least: 2, processors: 2, hasRoom: observe });
      for (let n = 0; n < 9; n++) await pool.start(job, perProcessor);
      expect(most).to.equal(peak);
    });
  }
});
