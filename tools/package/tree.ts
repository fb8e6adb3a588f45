// The files that all package formats share.

import { chmodSync, copyFileSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { renderCompletion } from '../../src/cli/completion.js';
import { COMMANDS } from '../../src/cli/sections.js';
import { LEVELS } from '../../src/platform/version.js';
import { ROOT } from '../root.js';
import { libraryLicenses, readSource } from './checkout.js';
import { commandManual, monitorManual } from './manual.js';
import type { NodeBinary } from './node-binary.js';
import type { PackageOptions } from './options.js';

/** One package to build. */
export interface Build extends Omit<PackageOptions, 'formats' | 'nodes'> {
  readonly node: NodeBinary;
  /** An empty directory that is removed afterwards. */
  readonly scratch: string;
}

export const HOME = 'usr/lib/quorate';
export const DOCS = 'usr/share/doc/quorate';

/** These keep their paths, so that `packageFile()` and the launchers find them as in a checkout. */
const RUNTIME = [
  'conf',
  'dist/page',
  'dist/programs',
  'dist/src/platform/errors.js',
  'dist/ts',
  'src/ports/page/browser/icon.svg',
  'src/ports/page/browser/page.css',
];
const CHECKOUT_ONLY = ['demo', 'setup'];

export function writeTree(tree: string, { node, version }: Build): void {
  const write = (path: string, content: string | Buffer, mode?: number) => writeFile(join(tree, path), content, mode);
  const link = (path: string, target: string) => symlinkSync(target, withParent(join(tree, path)));

  copy(node.file, join(tree, HOME, 'node'));
  for (const path of RUNTIME) copy(join(ROOT, path), join(tree, HOME, path));
  write(`${HOME}/package.json`, `${JSON.stringify({ name: 'quorate', version, type: 'module' })}\n`);
  for (const name of programNames()) {
    const text = readSource(`bin/${name}`).replace(/^#!\/usr\/bin\/env (?:-S )?node/, `#!/${HOME}/node`);
    write(`${HOME}/bin/${name}`, text, text.startsWith('#!') ? 0o755 : 0o644);
  }
  for (const name of ['quorate', 'quorated']) link(`usr/bin/${name}`, `../lib/quorate/bin/${name}`);

  copy(join(ROOT, 'conf/systemd'), join(tree, 'usr/lib/systemd/system'));
  link('usr/lib/systemd/system/multi-user.target.wants/quorate-close.service', '../quorate-close.service');
  write('usr/lib/sysusers.d/quorate.conf', 'u quorate - "Quorate monitor" /var/lib/quorate\n');

  write('usr/share/man/man1/quorate.1.gz', compress(commandManual(version)));
  write('usr/share/man/man8/quorated.8.gz', compress(monitorManual(version)));
  write('usr/share/bash-completion/completions/quorate', renderCompletion('bash', COMMANDS, 'quorate'));
  // Debian's zsh reads the first directory, and that of other distributions the second.
  for (const directory of ['vendor-completions', 'site-functions'])
    write(`usr/share/zsh/${directory}/_quorate`, renderCompletion('zsh', COMMANDS, 'quorate'));
  // The maintainer scripts link these where the name `ts` is free.
  for (const shell of ['bash', 'zsh']) write(`${HOME}/completions/ts.${shell}`, renderCompletion(shell, COMMANDS));

  for (const path of ['README.md', 'CHANGELOG.md', 'SECURITY.md', 'docs'])
    copy(join(ROOT, path), join(tree, DOCS, path));
  link(`${DOCS}/conf`, '../../../lib/quorate/conf');
  write(`${DOCS}/copyright`, `${readSource('LICENSE')}\n${OTHER_LICENSES}`);
  copy(node.licenseFile, join(tree, HOME, 'licenses/node.txt'));
  write(`${HOME}/licenses/libraries.txt`, libraryLicenses());
}

/** They are not below /usr/share/doc, which minimal systems and container images leave out. */
const OTHER_LICENSES = `This package includes Node.js and JavaScript libraries. Their copyright notices
and licenses are in /${HOME}/licenses.
`;

/** The files of `bin/` that are shipped. */
export function programNames(): readonly string[] {
  return readdirSync(join(ROOT, 'bin')).filter((name) => !CHECKOUT_ONLY.includes(name));
}

/** A script for the package manager: the shared functions, and `body`, which calls them. */
export function maintainerScript(body: string): string {
  const levels = `OLDEST_LEVEL=${LEVELS.oldest}\nNEWEST_LEVEL=${LEVELS.newest}\n`;
  return `${levels}\n${readSource('tools/package/maintainer.sh')}\n${body}\n`;
}

export function writeFile(path: string, content: string | Buffer, mode = 0o644): void {
  writeFileSync(withParent(path), content, { mode });
}

export function compress(text: string): Buffer {
  return gzipSync(text, { level: 9 });
}

/** Normalizes the modes, which in a checkout depend on the umask. */
function copy(from: string, to: string): void {
  const stats = statSync(from);
  if (stats.isDirectory()) {
    for (const name of readdirSync(from)) copy(join(from, name), join(to, name));
  } else {
    copyFileSync(from, withParent(to));
    chmodSync(to, (stats.mode & 0o100) === 0 ? 0o644 : 0o755);
  }
}

function withParent(path: string): string {
  mkdirSync(dirname(path), { recursive: true });
  return path;
}
