import { setImmediate as settle } from 'node:timers/promises';
import { expect } from 'chai';
import { CoalescingWriter } from '../../../../src/platform/files/coalescing-writer.js';

/** A fake disk whose writes the test completes manually. */
function slowDisk() {
  const written: number[] = [];
  const endings: { resolve: () => void; reject: (error: Error) => void }[] = [];
  const writer = new CoalescingWriter((value: number) => {
    written.push(value);
    return new Promise<void>((resolve, reject) => endings.push({ resolve, reject }));
  });
  const end = async (error?: Error) => {
    const ending = endings.shift();
    if (error === undefined) ending?.resolve();
    else ending?.reject(error);
    await settle();
  };
  return { writer, written, end };
}

describe('CoalescingWriter', () => {
  it('writes only the latest pending value and resolves every caller', async () => {
    const { writer, written, end } = slowDisk();
    const ended: number[] = [];
    const all = [1, 2, 3, 4].map((value) => writer.write(value).then(() => ended.push(value)));
    expect(written, 'at once, while idle').to.deep.equal([1]);
    await end();
    expect(ended).to.deep.equal([1]);
    expect(written).to.deep.equal([1, 4]);
    await end();
    await Promise.all(all);
    expect(ended).to.deep.equal([1, 2, 3, 4]);
    expect(written).to.deep.equal([1, 4]);
  });

  it('rejects only the callers of a failed write, then continues', async () => {
    const { writer, written, end } = slowDisk();
    const outcomes = [1, 2, 3].map((value) =>
      writer.write(value).then(
        () => 'written',
        (error: Error) => error.message,
      ),
    );
    await end(new Error('full'));
    await end();
    expect(await Promise.all(outcomes)).to.deep.equal(['full', 'written', 'written']);
    expect(written).to.deep.equal([1, 3]);
    const again = writer.write(4);
    await end();
    await again;
    expect(written).to.deep.equal([1, 3, 4]);
  });

  it('never overlaps writes', async () => {
    let running = 0;
    let peak = 0;
    const writer = new CoalescingWriter(async () => {
      running += 1;
      peak = Math.max(peak, running);
      await settle();
      running -= 1;
    });
    const all: Promise<void>[] = [];
    for (let round = 0; round < 50; round += 1) {
      all.push(writer.write(round), writer.write(round));
      if (round % 3 === 0) await all.at(-2);
      if (round % 7 === 0) await settle();
    }
    await Promise.all(all);
    expect(peak).to.equal(1);
  });

  it('drains accepted writes on close and rejects new ones', async () => {
    const { writer, written, end } = slowDisk();
    const accepted = Promise.all([writer.write(1), writer.write(2)]);
    const closed = writer.close();
    expect(await writer.write(3).catch((error: Error) => error.message)).to.equal('the store is closed');
    await end();
    await end();
    await Promise.all([accepted, closed]);
    expect(written).to.deep.equal([1, 2]);
  });
});
