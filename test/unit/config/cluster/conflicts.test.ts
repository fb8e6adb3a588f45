import { expect } from 'chai';
import { retryOnConflict } from '../../../../src/config/cluster/conflicts.js';
import { AppError } from '../../../../src/platform/errors.js';

describe('a change of the cluster configuration', () => {
  for (const [code, failures, result, attempts] of [
    ['E_CONFLICT', 2, 'stored', 3],
    ['E_CONFLICT', 100, 'E_CONFLICT', 20],
    ['E_TIMEOUT', 1, 'E_TIMEOUT', 1],
  ] as const) {
    it(`that fails ${failures} times with ${code} ends as ${result} after ${attempts} attempts`, async () => {
      let count = 0;
      const change = () => (++count > failures ? Promise.resolve('stored') : Promise.reject(new AppError(code, '')));
      const ended = await retryOnConflict(change).catch((error: AppError) => error.code);
      expect([ended, count]).to.deep.equal([result, attempts]);
    });
  }
});
