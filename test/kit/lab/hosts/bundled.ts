// Bundles the lab's scripts. Tests start hundreds of them, and tsx would take most of that time.

import { randomUUID } from 'node:crypto';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { ROOT } from '../../../../tools/root.js';

const made = new Set<string>();

/** `script` is relative to test/kit/lab. Returns the path of the bundle. */
export function bundled(script: string): string {
  const file = join(ROOT, 'dist/test/scripts', script.replace(/\.ts$/, '.js'));
  if (made.has(file)) return file;
  // Isolated test files all have the same PID.
  const outfile = `${file}.${randomUUID()}`;
  const entryPoints = [join(ROOT, 'test/kit/lab', script)];
  buildSync({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', packages: 'external' });
  renameSync(outfile, file);
  made.add(file);
  return file;
}
