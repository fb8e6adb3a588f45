// Bundles the live page and the programs. Node takes about 1 ms to load a module and a monitor has a thousand, but a
// restarted monitor must be back before its lease expires. The result needs no node_modules, and is what the packages
// contain.

import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { build } from 'esbuild';

const COMMON = {
  bundle: true,
  platform: 'node',
  format: 'esm',
  alias: { yaml: './node_modules/yaml/browser/index.js' },
  // Several packages are CommonJS modules.
  define: { __dirname: 'import.meta.dirname' },
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module';\nconst require = requireFrom(import.meta.url);",
  },
  logLevel: 'warning',
};

/** Kept external, so that all bundles share one `AppError` class. */
const ERRORS = './dist/src/platform/errors.js';

// The everyday commands of ts form one file. Whatever they load with import() is left out, so that Node does not parse
// it on every start.
const largeCommands = new Set();
const leaveOutLargeCommands = (bundler) =>
  bundler.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
    const module = relative('dist/src', join(resolveDir, path));
    if (kind !== 'dynamic-import' || !/^(cli\/commands\/|cli\/watch\/|api\/signature)/.test(module)) return undefined;
    largeCommands.add(module);
    return { path: `../programs/${flat(module)}.js`, external: true };
  });

// Compiling the Unicode patterns of fast-string-width slows down startup, and ASCII text does not need them. esbuild
// initializes a module that is loaded with require() on first use.
const deferStringWidth = (bundler) => {
  bundler.onResolve({ filter: /^fast-string-width$/, namespace: 'file' }, ({ path }) => ({ path, namespace: 'lazy' }));
  bundler.onLoad({ filter: /./, namespace: 'lazy' }, ({ path }) => ({
    contents: `export default (text) => /^[ -~]*$/.test(text) ? text.length : require('${path}').default(text);`,
    resolveDir: '.',
  }));
};

// With `splitting`, import() of a CommonJS package yields only its default export. This adds the named ones.
const nameExports = (bundler) => {
  bundler.onResolve({ filter: /^(amqplib|mongodb|mysql2)$/, namespace: 'file' }, ({ path }) => ({
    path,
    namespace: 'named',
  }));
  bundler.onLoad({ filter: /./, namespace: 'named' }, ({ path }) => ({
    contents: `export const { ${Object.keys(createRequire(import.meta.url)(path)).join()} } = require('${path}');`,
    resolveDir: '.',
  }));
};

await bundle({
  entryPoints: ['src/ports/page/browser/main.tsx'],
  outdir: 'dist/page',
  bundle: true,
  minify: true,
  format: 'esm',
  logLevel: 'warning',
});

await bundle({
  ...COMMON,
  entryPoints: ['dist/src/cli/main.js'],
  outdir: 'dist/ts',
  // V8 parses a regular expression literal twice, which is slow with Unicode classes. This emits new RegExp() instead.
  supported: { 'regexp-unicode-property-escapes': false },
  // Less to parse at every start. Names are kept for stack traces.
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
  external: [ERRORS],
  plugins: [
    { name: 'large commands', setup: leaveOutLargeCommands },
    { name: 'lazy string width', setup: deferStringWidth },
  ],
});

const services = [
  'main/quorated.js',
  'main/quorate-postgres.js',
  'main/quorate-allow.js',
  'main/quorate-backup.js',
  'main/quorate-container.js',
  'main/quorate-fence.js',
];
// The order of the entry points decides the names of the shared files, which must be the same in every build.
const programs = [...services, ...[...largeCommands].toSorted((a, b) => a.localeCompare(b))];
const { metafile } = await bundle({
  ...COMMON,
  // The output is flat, because esbuild writes the paths of external files relative to the output directory.
  entryPoints: programs.map((module) => ({ in: `dist/src/${module}`, out: flat(module) })),
  outdir: 'dist/programs',
  splitting: true,
  metafile: true,
  external: [ERRORS],
  plugins: [{ name: 'named exports', setup: nameExports }],
});
for (const name of readdirSync('dist/programs')) {
  if (!(`dist/programs/${name}` in metafile.outputs)) rmSync(`dist/programs/${name}`);
}

/** Replaces only the files that have changed, and each in one step, because a monitor or a test may be loading them. */
async function bundle(options) {
  const result = await build({ ...options, write: false });
  for (const { path, contents } of result.outputFiles) {
    if (existsSync(path) && readFileSync(path).equals(contents)) continue;
    mkdirSync(dirname(path), { recursive: true });
    const unfinished = join('dist', randomUUID());
    writeFileSync(unfinished, contents);
    renameSync(unfinished, path);
  }
  return result;
}

function flat(module) {
  return module.replace(/^main\/|\.js$/g, '').replaceAll('/', '-');
}
