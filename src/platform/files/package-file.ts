// Locates the files that ship with this package.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

/** Searches upwards for the package root, because this module's depth differs between source, build and bundle. */
export function packageFile(path: string, start = import.meta.url): URL {
  const isRoot = existsSync(new URL('package.json', start));
  const parent = new URL('../', start).href;
  if (!isRoot && parent === new URL('./', start).href) throw new Error('this installation has no package.json');
  return isRoot ? new URL(path, start) : packageFile(path, parent);
}

export async function readVersion(): Promise<string> {
  const content: unknown = JSON.parse(await readFile(packageFile('package.json'), 'utf8'));
  if (typeof content === 'object' && content !== null && 'version' in content) return String(content.version);
  throw new Error('package.json has no version');
}
