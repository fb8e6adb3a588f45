import { expect } from 'chai';
import { previewText } from '../../../src/texts/preview-text.js';
import { S } from '../../kit/worlds/lab.js';

const ROWS: readonly (readonly [string, Parameters<typeof previewText>[0]])[] = [
  [
    '10.0.0.6:6379 would become the master in the place of 10.0.0.5:6379. No write would be taken until it has caught up, and none would be lost. After 2 s the move would be undone.',
    { kind: 'move', former: S(5), master: S(6), timeoutMs: 2000 },
  ],
  [
    '10.0.0.6:6379 would be promoted in the place of 10.0.0.5:6379, which is down. It lacks 3.2 MB of the writes: they would be lost.',
    { kind: 'promotion', former: S(5), master: S(6), missingBytes: 3_200_000 },
  ],
  [
    '10.0.0.6:6379 would be promoted. It has all writes that the monitors know of.',
    { kind: 'promotion', former: null, master: S(6), missingBytes: 0 },
  ],
  [
    'The order would be 10.0.0.5:6379, 10.0.0.6:6379; 10.0.0.5:6379 would stay the master.',
    { kind: 'newOrder', master: S(5), order: [S(5), S(6)] },
  ],
];

describe('the preview of a request in words', () => {
  for (const [text, preview] of ROWS) it(text, () => expect(previewText(preview)).to.equal(text));
});
