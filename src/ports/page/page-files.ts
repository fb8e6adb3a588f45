import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { packageFile } from '../../platform/files/package-file.js';

/** A file that browsers load for the live page. */
export interface PageFile {
  readonly type: string;
  readonly content: Buffer;
  readonly gzipped: Buffer;
}

/** All files of the live page. */
export interface PageFiles {
  /** Differs between two installations if any file differs, so that browsers may keep the files for ever. */
  readonly version: string;
  readonly byName: ReadonlyMap<string, PageFile>;
}

/** `main.js` has all modules and libraries of the page: `npm run build` joins them. */
const FILES = [
  { name: 'main.js', path: 'dist/page/main.js', type: 'text/javascript; charset=utf-8' },
  { name: 'page.css', path: 'src/ports/page/browser/page.css', type: 'text/css; charset=utf-8' },
  { name: 'icon.svg', path: 'src/ports/page/browser/icon.svg', type: 'image/svg+xml' },
];

/** Reads and compresses all files. */
export async function readPageFiles(): Promise<PageFiles> {
  const hash = createHash('sha256');
  const byName = new Map<string, PageFile>();
  for (const { name, path, type } of FILES) {
    const content = await readFile(packageFile(path));
    hash.update(name).update(content);
    byName.set(name, { type, content, gzipped: await promisify(gzip)(content) });
  }
  return { version: hash.digest('hex').slice(0, 16), byName };
}
