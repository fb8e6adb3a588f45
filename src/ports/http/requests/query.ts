import type { Request, RequestHandler } from 'express';
import { AppError } from '../../../platform/errors.js';

/** What follows the question mark of a request. */
export function queryOf({ originalUrl }: Pick<Request, 'originalUrl'>): URLSearchParams {
  return new URLSearchParams(originalUrl.split('?', 2)[1]);
}

/** Refuses a key that the path does not have, and one that comes twice: a mistake must not look like an answer. */
export function refuseOtherKeys(known: readonly string[]): RequestHandler {
  return (request, _response, next) => {
    const keys = [...queryOf(request).keys()];
    const wrong = keys.find((key, place) => !known.includes(key) || keys.indexOf(key) !== place);
    if (wrong === undefined) return next();
    const problem = known.includes(wrong) ? 'is there twice' : 'is not known here';
    throw new AppError('E_USAGE', `"${wrong.slice(0, 64)}" after the question mark ${problem}`, {
      hint: known.length === 0 ? 'Leave it out.' : `Possible: ${known.join(', ')}.`,
    });
  };
}
