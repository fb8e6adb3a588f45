import { expect } from 'chai';
import { verdictOf } from '../../../src/api/host.js';

describe('the verdict on a host', () => {
  it('names the group that blocks the drain, however many others are active', () => {
    const groups = Array.from({ length: 50 }, (_, n) => ({
      group: `g${n}`,
      engine: 'redis',
      needs_drain: true,
      blocker: n === 49 ? 'it has no other server' : null,
    }));
    const lines = verdictOf('db5', { monitor: 'db5:26379', is_drained: false, drain: null, is_safe: false, groups });
    expect(lines[0]).to.equal('g49 depends on this host: it has no other server.');
    expect(lines.at(-2)).to.equal('... and 31 more groups.');
  });
});
