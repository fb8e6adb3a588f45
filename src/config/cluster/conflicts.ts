// Repeats a change of the cluster configuration that another change has overtaken, so that neither is lost.

import { AppError } from '../../platform/errors.js';

/** Bounds the attempts while other changes keep arriving. */
const MAX_ATTEMPTS = 20;

/** Each call of `change` must start from the revision in force. */
export async function retryOnConflict<T>(change: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await change();
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'E_CONFLICT' || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}
