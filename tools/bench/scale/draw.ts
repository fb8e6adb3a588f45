// `npm run bench:scale:chart`: draws the results of one or more runs of the scale benchmark.

import { readFileSync, writeFileSync } from 'node:fs';
import { chartOf } from './chart.js';
import type { Outcome } from './results.js';

const [picture, ...files] = process.argv.slice(2);
if (picture?.endsWith('.svg') !== true || files.length === 0) {
  process.stderr.write('usage: npm run bench:scale:chart -- PICTURE.svg RESULTS.json...\n');
  process.exit(64);
}
writeFileSync(picture, chartOf(files.flatMap((file) => (JSON.parse(readFileSync(file, 'utf8')) as Outcome).results)));
