// What the packages take from the checkout besides files: the manifest, the license texts and the build tools.

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { ROOT } from '../root.js';

export const SUMMARY = 'high-availability supervisor for Redis, PostgreSQL and more';
export const DESCRIPTION = [
  'One monitor runs on each host. The monitors vote on the health of the master,',
  'promote the best replica when it fails, move a virtual IP address, and stop',
  'writes wherever the majority is lost. No separate consensus store is needed.',
];

const MANIFEST = z.object({ version: z.string(), license: z.string(), engines: z.object({ node: z.string() }) });
const LIBRARY = z.object({ name: z.string(), version: z.string(), license: z.string().catch('see below') });
const LOCK = z.object({
  packages: z.record(z.string(), z.object({ dev: z.boolean().optional(), link: z.boolean().optional() })),
});

export function readManifest(): z.infer<typeof MANIFEST> {
  return MANIFEST.parse(JSON.parse(readSource('package.json')));
}

export function readSource(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

/** The name, version and license text of every runtime dependency. The programs are bundled from these. */
export function libraryLicenses(): string {
  const { packages } = LOCK.parse(JSON.parse(readSource('package-lock.json')));
  return Object.entries(packages)
    .filter(([path, { dev, link }]) => path.startsWith('node_modules/') && !dev && !link)
    .filter(([path]) => existsSync(join(ROOT, path, 'package.json')))
    .map(([path]) => {
      const { name, version, license } = LIBRARY.parse(JSON.parse(readSource(`${path}/package.json`)));
      return `${name} ${version} (${license})\n\n${licenseTextOf(path).trim()}\n`;
    })
    .join(`\n${'-'.repeat(72)}\n\n`);
}

/** Some libraries have their license only as the last section of the README. */
function licenseTextOf(path: string): string {
  const names = readdirSync(join(ROOT, path));
  const textsOf = (pattern: RegExp) =>
    names.filter((name) => pattern.test(name)).map((name) => readSource(`${path}/${name}`));
  const own = textsOf(/^(?:licen[cs]e|copying|notice)/i);
  return own.length > 0 ? own.join('\n') : (/^#+ *licen[cs]e[^]*/im.exec(textsOf(/^readme/i).join('\n'))?.[0] ?? '');
}

/** Runs a build tool, and has `bin/setup` install it first if it is missing. Throws with its output if it fails. */
export function runTool(program: string, args: readonly string[]): void {
  const run = () => spawnSync(program, args, { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  let result = run();
  if (result.error !== undefined) {
    spawnSync(process.execPath, [join(ROOT, 'bin/setup'), 'package'], { stdio: 'inherit' });
    result = run();
  }
  if (result.error !== undefined) throw new Error(`cannot run ${program}: install it, or choose another --format`);
  if (result.status !== 0) throw new Error(`${program} ${args.join(' ')} failed:\n${result.stdout}${result.stderr}`);
}
