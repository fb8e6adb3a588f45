import { expect } from 'chai';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inTimeZone } from '../../kit/time-zone.js';
import { play, readScenarios, rewrite } from '../../kit/worlds/scenario.js';

const FOLDER = fileURLToPath(new URL('scenarios', import.meta.url));

describe('scenarios', () => {
  for (const scenario of readScenarios(FOLDER)) {
    it(basename(scenario.path, '.txt').replaceAll('-', ' '), () => {
      if (process.env['UPDATE_SCENARIOS'] === '1') return inTimeZone('UTC', () => rewrite(scenario));
      for (const { lines, actual, expected } of inTimeZone('UTC', () => play(scenario)))
        expect(actual, lines.join('; ')).to.equal(expected);
    });
  }
});
