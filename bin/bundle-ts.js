import { buildSync } from 'esbuild';

// Node needs about 1 ms to load each module, so the everyday commands of ts are put into one file. Large commands stay
// outside, because Node would have to parse them at every start.
const LARGE_COMMANDS = ['cluster', 'drain', 'host', 'run', 'simulate', 'watch'];

buildSync({
  entryPoints: ['dist/src/cli/main.js'],
  outdir: 'dist/ts',
  bundle: true,
  platform: 'node',
  format: 'esm',
  // The code inside and outside must use the same class for errors.
  external: ['./dist/src/platform/errors.js', ...LARGE_COMMANDS.map((name) => `./dist/src/cli/commands/${name}/*`)],
  alias: { yaml: './node_modules/yaml/browser/index.js' },
  // commander is a CommonJS module.
  banner: { js: "import { createRequire } from 'node:module';\nconst require = createRequire(import.meta.url);" },
  logLevel: 'warning',
});
