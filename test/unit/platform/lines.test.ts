import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { expect } from 'chai';
import { errorMessage } from '../../../src/platform/errors.js';
import { linesOf, onEachLine } from '../../../src/platform/lines.js';

const READERS = {
  linesOf: (stream: Readable) => Readable.from(linesOf(stream)).toArray(),
  onEachLine: async (stream: Readable) => {
    const lines: string[] = [];
    onEachLine(stream, (line) => lines.push(line));
    await finished(stream);
    return lines;
  },
};

for (const [name, read] of Object.entries(READERS)) {
  describe(name, () => {
    it('yields complete lines only, wherever the input is split', async () => {
      const lines = ['größe', '', ...Array.from({ length: 40 }, (_, index) => String(index))];
      const bytes = Buffer.from(`${lines.join('\n')}\ntruncated`);
      for (let at = 1; at < bytes.length; at += 1) {
        expect(await read(Readable.from([bytes.subarray(0, at), bytes.subarray(at)]))).to.deep.equal(lines);
      }
    });

    it('fails on an overlong line', async () => {
      const stream = new Readable({ read: () => undefined });
      stream.push(Buffer.alloc(5_000_000, 'x'));
      expect(await read(stream).catch(errorMessage)).to.equal('a line is too long');
    });
  });
}
