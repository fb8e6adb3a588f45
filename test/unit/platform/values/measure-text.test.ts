import { expect } from 'chai';
import { durationText, sizeText } from '../../../../src/platform/values/measure-text.js';

describe('human-readable sizes and durations', () => {
  const sizes: readonly (readonly [number, string])[] = [
    [0, '0 B'],
    [999, '999 B'],
    [2151, '2.2 KB'],
    [41_000, '41 KB'],
    [1_000_000, '1 MB'],
    [1_000_001, '1.1 MB'],
    [12_300_000_000, '13 GB'],
  ];
  for (const [bytes, text] of sizes) it(`show ${bytes} bytes as ${text}`, () => expect(sizeText(bytes)).to.equal(text));

  const durations: readonly (readonly [number, string])[] = [
    [0.2, '1 ms'],
    [250, '250 ms'],
    [6254, '6.3 s'],
    [70_000, '70 s'],
  ];
  for (const [ms, text] of durations) it(`show ${ms} ms as ${text}`, () => expect(durationText(ms)).to.equal(text));
});
