// Awaits an operation that must fail with an AppError.

import { expect } from 'chai';
import { AppError } from '../../src/platform/errors.js';

export async function refusal(attempt: Promise<unknown>): Promise<AppError> {
  const outcome = await attempt.catch((error: unknown) => error);
  return outcome instanceof AppError ? outcome : expect.fail(`expected a refusal, but got ${String(outcome)}`);
}
