import { AppError, errorCode, errorMessage } from '../errors.js';

/** The state cannot be put on disk; the hint fits the system's reason. */
export function writeError(file: string, cause: unknown, addition = ''): AppError {
  const reason = errorMessage(cause);
  const hint = WRITE_HINTS.get(errorCode(cause)) ?? 'Until it can be written this monitor does not vote.';
  return new AppError('E_STATE_WRITE', `cannot write ${file}: ${reason}${addition}`, { cause, hint });
}

const WRITE_HINTS: ReadonlyMap<string, string> = new Map([
  ['ENOSPC', 'The disk is full: free some space. Until then this monitor does not vote.'],
  ['EDQUOT', 'The quota is used up: free some space. Until then this monitor does not vote.'],
  ['EROFS', 'The file system is read-only: mount it writable. Until then this monitor does not vote.'],
  ['EACCES', 'Give the user of this process the right to write the directory. Until then this monitor does not vote.'],
  ['EPERM', 'Give the user of this process the right to write the directory. Until then this monitor does not vote.'],
]);
