// Makes a release that does not exist yet from the built tree: a higher version with one more feature level. The present
// build understands none of what that level adds, so a test fails if any of it is used too early.

import { execFile } from 'node:child_process';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readVersion } from '../../src/platform/files/package-file.js';
import { LEVELS } from '../../src/platform/version.js';
import { ROOT } from '../../tools/root.js';

export const NEXT_LEVEL = LEVELS.newest + 1;

/** A compiled module in dist/src, a text that occurs once in it, and its replacement. */
const PATCHES: readonly (readonly [module: string, from: string, to: string])[] = [
  ['platform/version.js', `newest: ${LEVELS.newest}`, `newest: ${NEXT_LEVEL}`],
  // The new protocol has another key for a message. At the new level, heartbeats are of another kind.
  [
    'net/peers/links.js',
    'send(encodeMessage(group, message))',
    `send(JSON.stringify({
      g: group,
      [this.protocolOf(to) >= ${NEXT_LEVEL} ? 'message' : 'm']:
        this.#options.protocols().level >= ${NEXT_LEVEL} && message.kind === 'heartbeat' ? { ...message, kind: 'pulse' } : message,
    }))`,
  ],
  [
    'net/peers/message-codec.js',
    "const body = entry['m'];",
    "const sent = entry['message'] ?? entry['m'], body = sent?.kind === 'pulse' ? { ...sent, kind: 'heartbeat' } : sent;",
  ],
  // At the new level, the state file has another key for the groups.
  [
    'store/state-format.js',
    'sequence, groups };',
    `sequence, [levelOf(records) >= ${NEXT_LEVEL} ? 'records' : 'groups']: groups };`,
  ],
  [
    'store/state-format.js',
    'stateSchema.safeParse(content)',
    `stateSchema.safeParse(content.level < ${NEXT_LEVEL} ? content : (({ records, ...rest }) => ({ ...rest, groups: records }))(content))`,
  ],
];

/** Fills `directory` with a tree like that of a checkout after `npm run build`, and returns its version. */
export async function buildNextRelease(directory: string): Promise<string> {
  const isWanted = (path: string): boolean => !/\.(?:d\.ts|map|tsbuildinfo)$/.test(path);
  for (const part of ['bin', 'dist/src', 'dist/sentinel', 'src', 'sentinel', 'conf', 'docs'])
    cpSync(join(ROOT, part), join(directory, part), { recursive: true, filter: isWanted });
  for (const name of ['README.md', 'CHANGELOG.md', 'SECURITY.md', 'LICENSE', 'tsconfig.json'])
    cpSync(join(ROOT, name), join(directory, name));
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  const [major, minor] = (await readVersion()).split('.');
  const version = `${major}.${Number(minor) + 1}.0`;
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as object;
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ ...manifest, version }, null, 2));
  for (const [module, from, to] of PATCHES) {
    const file = join(directory, 'dist/src', module);
    const parts = readFileSync(file, 'utf8').split(from);
    if (parts.length !== 2) throw new Error(`dist/src/${module} must contain this exactly once: ${from}`);
    writeFileSync(file, parts.join(to));
  }
  await promisify(execFile)(process.execPath, [join(ROOT, 'tools/bundle.js')], { cwd: directory });
  return version;
}
