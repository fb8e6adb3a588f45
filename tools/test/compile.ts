// Compiles test files for one run. Under tsx, every process takes seconds to load its modules, and the simulator runs at
// little more than half its speed.

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { ROOT } from '../root.js';

export interface Compiled {
  /** The module that was made of one of the given files. */
  readonly moduleOf: (file: string) => string;
  /** The given file of which a module was made. */
  readonly sourceOf: (module: string) => string;
  readonly remove: () => void;
}

/** With its defaults, V8 spends more time on optimizing the simulator than a test spends in it. */
export const V8_FLAGS = [
  '--min-semi-space-size=16',
  '--max-inlined-bytecode-size-cumulative=200',
  ...(process.version.startsWith('v20.') ? ['--interrupt-budget=500000'] : []),
];

/** `files` are absolute, or relative to the root of the checkout. Rejects after it has printed a syntax error. */
export async function compile(files: readonly string[]): Promise<Compiled> {
  // The modules stay in the checkout, where Node finds the npm packages.
  mkdirSync(join(ROOT, 'dist'), { recursive: true });
  const outdir = mkdtempSync(join(ROOT, 'dist/compiled-tests-'));
  const remove = (): void => rmSync(outdir, { recursive: true, force: true });
  const moduleOf = (file: string): string => join(outdir, `${file.replace(/\.\w+$/, '')}.js`);
  const sources = new Map(files.map((file) => [moduleOf(file), file]));
  try {
    await build({
      entryPoints: files.map((file) => ({
        in: resolve(ROOT, file),
        out: relative(outdir, moduleOf(file)).slice(0, -3),
      })),
      outdir,
      bundle: true,
      splitting: true,
      // Otherwise `sideEffects` in package.json would drop a module that is imported only for its tests.
      ignoreAnnotations: true,
      packages: 'external',
      platform: 'node',
      format: 'esm',
      sourcemap: true,
      sourcesContent: false,
      logLevel: 'error',
      plugins: [KEEP_LOCATIONS],
    });
  } catch (error) {
    remove();
    throw error;
  }
  return { moduleOf, sourceOf: (module) => sources.get(module) ?? module, remove };
}

/** Lets `import.meta` describe the source file, so that a test finds the same files as under tsx. */
const KEEP_LOCATIONS: Plugin = {
  name: 'keep locations',
  setup: (bundler) =>
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8')
        .replaceAll(/import\.meta\.url/g, JSON.stringify(pathToFileURL(path).href))
        .replaceAll(/import\.meta\.dirname/g, JSON.stringify(dirname(path))),
    })),
};
