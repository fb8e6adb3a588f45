import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { AppError, ERROR_CODES } from '../../../src/platform/errors.js';

describe('errors', () => {
  const page = readFileSync(new URL('../../../docs/reference/errors.md', import.meta.url), 'utf8');
  const rows = [...page.matchAll(/^\| `(E_[A-Z_]+)` \| ([^|]+) \| ([^|]+) \|$/gm)];

  it('are all listed in docs/reference/errors.md, in source order', () => {
    expect(rows.map((row) => row[1])).to.deep.equal([...ERROR_CODES]);
  });

  it('each have a documented cause and fix', () => {
    for (const [, code, when, advice] of rows) {
      expect(when?.trim().length, `${code}: when`).to.be.greaterThan(20);
      expect(advice?.trim().length, `${code}: what to do`).to.be.greaterThan(10);
    }
  });

  it('include a code, a hint and a cause in an AppError', () => {
    const cause = new Error('inner');
    const error = new AppError('E_BUSY', 'text', { hint: 'wait', cause });
    expect(error).to.include({ code: 'E_BUSY', message: 'text', hint: 'wait', cause, name: 'AppError' });
    expect(new AppError('E_BUSY', 'text').hint).to.equal('');
  });
});
