import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

/** A file of this package, by its path from the root. This file itself is at different depths, before and after builds. */
export function packageFile(path: string, start = import.meta.url): URL {
  const isRoot = existsSync(new URL('package.json', start));
  const parent = new URL('../', start).href;
  if (!isRoot && parent === new URL('./', start).href) throw new Error('this installation has no package.json');
  return isRoot ? new URL(path, start) : packageFile(path, parent);
}

/** The version of this package. */
export async function readVersion(): Promise<string> {
  const content: unknown = JSON.parse(await readFile(packageFile('package.json'), 'utf8'));
  if (typeof content === 'object' && content !== null && 'version' in content) return String(content.version);
  throw new Error('package.json has no version');
}
