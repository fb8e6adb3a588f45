// Two releases work side by side only if they agree on the messages and files of the level in force. This test keeps a
// digest of every schema that describes one, so that none changes by accident.

import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { HOST_FINDING_KINDS } from '../../../src/api/config.js';
import { LEVELS } from '../../../src/platform/version.js';
import { ROOT } from '../../../tools/root.js';
import { importsOf } from '../../kit/source/source-imports.js';
import { readSources, readText, type SourceFile } from '../../kit/source/source-tree.js';

const RECORD = 'test/unit/platform/formats.json';

/** Where the schemas of messages between monitors, of files in `data_dir`, and of the agent's socket are. */
const FOLDERS = [
  'src/config/cluster',
  'src/engines/member',
  'src/engines/postgres/agent-link',
  'src/engines/redis/limits',
  'src/events',
  'src/host/lost-and-found',
  'src/monitor',
  'src/net/peers',
  'src/platform',
  'src/store',
];

describe('the feature levels', () => {
  it('are in a module without imports', () => {
    const [file] = readSources('src/platform').filter(({ path }) => path === 'src/platform/version.ts');
    expect(file && importsOf(file)).to.deep.equal([]);
  });

  it('have been considered for each change of a message or a file format', () => {
    const schemas = FOLDERS.flatMap(readSources).map((file) => [file.path, schemasIn(file)] as const);
    const digests = [...schemas, ['HOST_FINDING_KINDS', HOST_FINDING_KINDS.join()] as const]
      .filter(([, text]) => text !== '')
      .map(([name, text]) => [name, createHash('sha256').update(text).digest('hex').slice(0, 12)]);
    const formats = { levels: LEVELS, schemas: Object.fromEntries(digests) };
    if (process.env['UPDATE_FORMATS'] === '1')
      writeFileSync(join(ROOT, RECORD), `${JSON.stringify(formats, null, 2)}\n`);
    const advice = 'read "Feature levels" in CONTRIBUTING.md, then run this test with UPDATE_FORMATS=1';
    expect(formats, advice).to.deep.equal(JSON.parse(readText(RECORD)));
  });
});

/** The top-level constants that build a schema, without comments and layout. */
function schemasIn({ text, comments }: SourceFile): string {
  const bare = text.replaceAll(/./g, (character, index: number) => (comments[index] === character ? ' ' : character));
  return bare
    .split(/^(?=[a-z])/m)
    .filter((statement) => /^(?:export )?const /.test(statement) && /\bz\s*\.[a-z]/.test(statement))
    .join('')
    .replaceAll(/[\s,]/g, '');
}
