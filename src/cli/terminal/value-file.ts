// Reads a password or secret from the file that an option names.

import { readFileSync } from 'node:fs';
import { AppError, errorMessage } from '../../platform/errors.js';

/** The file may be a pipe, so read it only once. Throws AppError E_CONFIG_FILE. */
export function readValueFile(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch (cause) {
    const hint = 'Check the file path and permissions.';
    throw new AppError('E_CONFIG_FILE', `cannot read ${file}: ${errorMessage(cause)}`, { cause, hint });
  }
}
