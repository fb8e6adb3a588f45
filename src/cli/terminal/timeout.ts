// Parses `--timeout`.

import { AppError } from '../../platform/errors.js';

export function readTimeoutMs(text = '600'): number {
  const seconds = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(seconds * 1000)) return seconds * 1000;
  throw new AppError('E_USAGE', `--timeout must be a whole number of seconds, not "${text}"`, {
    hint: 'The default is 600.',
  });
}
