import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { ROOT } from '../../source/source-tree.js';

const made = new Set<string>();

/** A script below test/kit/lab as one file of JavaScript. Tests start hundreds of them, and tsx would take most of that time. */
export function bundled(script: string): string {
  const file = join(ROOT, 'dist/test/scripts', script.replace(/\.ts$/, '.js'));
  if (made.has(file)) return file;
  const outfile = `${file}.${process.pid}`;
  const entryPoints = [join(ROOT, 'test/kit/lab', script)];
  buildSync({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', packages: 'external' });
  renameSync(outfile, file);
  made.add(file);
  return file;
}
