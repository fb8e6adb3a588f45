// `npm run package`: builds the Debian package, the RPM and the container image from one file tree.

import { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '../../src/platform/errors.js';
import { buildDeb } from './deb.js';
import { buildImage } from './image.js';
import { HELP, readOptions, type Format, type PackageOptions } from './options.js';
import { buildRpm } from './rpm.js';
import { writeTree, type Build } from './tree.js';

/** Each returns the path of its result. */
const BUILDERS: Readonly<Record<Format, (build: Build) => string>> = {
  deb: buildDeb,
  rpm: buildRpm,
  image: buildImage,
  tree: (build) => {
    const tree = join(build.output, `quorate_${build.version}_${build.node.arch}`);
    rmSync(tree, { recursive: true, force: true });
    writeTree(tree, build);
    return tree;
  },
};

try {
  // npm runs scripts in the root of the checkout, but paths are relative to where it was called.
  const options = readOptions(process.argv.slice(2), process.env['INIT_CWD'] ?? '.');
  if (options === null) process.stdout.write(HELP);
  else buildAll(options);
} catch (error) {
  process.stderr.write(`package: ${errorMessage(error)}\n`);
  process.exitCode = 1;
}

function buildAll({ formats, nodes, ...settings }: PackageOptions): void {
  process.umask(0o022);
  mkdirSync(settings.output, { recursive: true });
  for (const format of formats) {
    for (const node of nodes) {
      const scratch = mkdtempSync(join(tmpdir(), 'quorate-package-'));
      try {
        const path = BUILDERS[format]({ ...settings, node, scratch });
        const size = format === 'tree' ? '' : `${(statSync(path).size / 1e6).toFixed(1)} MB, `;
        process.stdout.write(`${path} (${size}Node ${node.version})\n`);
      } finally {
        rmSync(scratch, { recursive: true, force: true });
      }
    }
  }
}
