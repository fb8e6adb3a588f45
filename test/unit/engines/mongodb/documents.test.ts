import { expect } from 'chai';
import { isStuck, type MemberView } from '../../../../src/engines/mongodb/documents.js';

/** The primary is at second 1000. */
function viewAt(second: number, stateStr = 'RECOVERING'): MemberView {
  const own = { name: 'b', stateStr, optimeDate: new Date(1000 * second) };
  const members = [{ name: 'a', stateStr: 'PRIMARY', optimeDate: new Date(1e6) }, own];
  return { own, status: { set: 'rs0', members }, config: { version: 1, members: [] } };
}

describe('a MongoDB member', () => {
  it('is stuck if it stays RECOVERING without progress, or with nothing to catch up on', () => {
    expect(isStuck(viewAt(1), viewAt(1), 30_000)).to.equal(true);
    expect(isStuck(viewAt(990), viewAt(1000), 30_000)).to.equal(true);
  });

  it('is not stuck while it catches up, copies the data or rolls back', () => {
    expect(isStuck(viewAt(1), viewAt(2), 30_000)).to.equal(false);
    for (const state of ['STARTUP2', 'ROLLBACK', 'SECONDARY'])
      expect(isStuck(viewAt(1, state), viewAt(1, state), 30_000)).to.equal(false);
  });
});
