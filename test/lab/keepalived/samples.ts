// Reads the sample configurations from Debian's keepalived package. The repository has no copy of these files.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

const FOLDER = '/usr/share/doc/keepalived/samples';

export function readSamples(): readonly { readonly path: string; readonly text: string }[] {
  const names = readdirSync(FOLDER).filter((name) => name.startsWith('keepalived.conf.'));
  return names.map((name) => ({ path: join(FOLDER, name), text: readFileSync(join(FOLDER, name), 'utf8') }));
}
