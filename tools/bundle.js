// Node needs about 1 ms to load each module, and a monitor has a thousand. It must be back within its lease after a restart,
// so the programs are bundled into a few files.
import { readdirSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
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

/** All bundles must use the same class for errors. */
const ERRORS = './dist/src/platform/errors.js';

// The everyday commands of ts are one file. What they load with import() stays outside, or Node would parse it at every
// start. The simulator is not bundled at all: its threads load it by the name of a file.
const largeCommands = new Set();
const leaveOutLargeCommands = (bundler) =>
  bundler.onResolve({ filter: /^\.\// }, ({ kind, path, resolveDir }) => {
    const module = relative('dist/src', join(resolveDir, path));
    if (kind !== 'dynamic-import' || !/^cli\/(commands|watch)\/(?!simulate)/.test(module)) return undefined;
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

await build({
  ...COMMON,
  entryPoints: ['dist/src/cli/main.js'],
  outdir: 'dist/ts',
  // V8 parses a regular expression literal twice, which is slow with Unicode classes. This emits new RegExp() instead.
  supported: { 'regexp-unicode-property-escapes': false },
  // Less to parse at every start. Names are kept for stack traces.
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
  external: [ERRORS, './dist/src/api/signature.js', './dist/src/cli/commands/simulate/*'],
  plugins: [
    { name: 'large commands', setup: leaveOutLargeCommands },
    { name: 'lazy string width', setup: deferStringWidth },
  ],
});

const programs = ['main/quorated.js', 'main/quorate-postgres.js', 'main/quorate-allow.js', ...largeCommands];
const { metafile } = await build({
  ...COMMON,
  // One flat directory: esbuild writes the path of an external file as seen from there.
  entryPoints: programs.map((module) => ({ in: `dist/src/${module}`, out: flat(module) })),
  outdir: 'dist/programs',
  splitting: true,
  metafile: true,
  // These drivers load optional modules by themselves, and only some groups need them.
  external: [ERRORS, 'amqplib', 'mongodb', 'nodemailer', 'pg'],
});
for (const name of readdirSync('dist/programs')) {
  if (!(`dist/programs/${name}` in metafile.outputs)) rmSync(`dist/programs/${name}`);
}

function flat(module) {
  return module.replace(/^main\/|\.js$/g, '').replaceAll('/', '-');
}
