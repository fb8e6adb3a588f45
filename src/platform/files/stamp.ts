// Tells the versions of a file apart without reading it.

import { stat } from 'node:fs/promises';

/** Changes whenever the file does; null if it is missing, or this user cannot tell. */
export function stampOf(file: string): Promise<string | null> {
  return stat(file).then(
    ({ ino, ctimeMs, size }) => `${ino} ${ctimeMs} ${size}`,
    () => null,
  );
}
