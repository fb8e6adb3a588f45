// Errors about the state file, with recovery hints.

import { AppError } from '../platform/errors.js';
import { LEVELS } from '../platform/version.js';
import { levelsText } from '../texts/level-text.js';

/** The state exists but cannot be trusted. Continuing without it could break promises, so the operator decides. */
export function unreadableError(file: string, reason: string, cause?: unknown): AppError {
  return new AppError('E_STATE_UNREADABLE', `cannot use the state file ${file}: ${reason}`, { cause, hint: MOVE_AWAY });
}

/** The file was not written by this program. */
export function foreignError(file: string, reason: string): AppError {
  return new AppError('E_STATE_FOREIGN', `${file} is not a Quorate state file: ${reason}`, { hint: MOVE_AWAY });
}

export function levelError(file: string, level: number): AppError {
  const text = `${file} needs feature level ${level}, but this version of Quorate supports only ${levelsText(LEVELS)}`;
  const hint =
    level > LEVELS.newest
      ? 'Install the newer version again: there is no way back after ts upgrade finish.'
      : 'Install the previous version again, and run ts upgrade finish before you upgrade further.';
  return new AppError('E_STATE_LEVEL', text, { hint: `Nothing was changed. ${hint}` });
}

export function lockedError(lockFile: string, holder: string): AppError {
  const hint = 'Stop that process first, or give each monitor its own data_dir.';
  return new AppError('E_STATE_LOCKED', `the state is in use by ${holder} (lock file ${lockFile})`, { hint });
}

const MOVE_AWAY =
  'Nothing was changed. Move it away while the other monitors are running; this monitor then starts empty and ' +
  'recovers the state from its peers. Never restore an old copy.';
