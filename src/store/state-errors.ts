import { AppError } from '../platform/errors.js';

/** The state exists but cannot be trusted. Going on without it could break promises, so the operator decides. */
export function unreadableError(file: string, reason: string, cause?: unknown): AppError {
  return new AppError('E_STATE_UNREADABLE', `cannot use the state file ${file}: ${reason}`, { cause, hint: MOVE_AWAY });
}

/** The file was not written by this program. */
export function foreignError(file: string, reason: string): AppError {
  return new AppError('E_STATE_FOREIGN', `${file} is not a state file of this Quorate: ${reason}`, { hint: MOVE_AWAY });
}

export function versionError(file: string, version: number, knownVersion: number): AppError {
  const text = `${file} has format version ${version}, and this program knows only version ${knownVersion}`;
  const hint = `Nothing was changed. Start a Quorate that knows format version ${version} of state files, or move the file away to start this monitor without its state.`;
  return new AppError('E_STATE_FOREIGN', text, { hint });
}

/** Another process uses the state. */
export function lockedError(lockFile: string, holder: string): AppError {
  const hint = 'Stop that process first, or give each monitor a data_dir of its own.';
  return new AppError('E_STATE_LOCKED', `the state is in use by ${holder} (lock file ${lockFile})`, { hint });
}

const MOVE_AWAY =
  'Nothing was changed. Move it away while the other monitors run: then this monitor takes part again as a new one and ' +
  'first learns from its peers. Never put an old copy in its place.';
