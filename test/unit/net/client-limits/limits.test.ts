import { expect } from 'chai';
import { createClientLimits } from '../../../../src/net/client-limits/limits.js';

describe('client limits', () => {
  it('are logged per host or IPv6 /64, regardless of the port', () => {
    const keys = new Set<string>();
    const limits = createClientLimits({ warnCounted: (key) => void keys.add(key) });
    for (const client of ['10.0.0.1:4000', '10.0.0.1:4001', '10.0.0.1', '10.0.0.2:4000'])
      limits.reach('memory', client);
    for (const client of ['[fd00::1]:4000', '[fd00::2]:4000']) limits.reach('memory', client);
    expect(keys.size).to.equal(3);
    expect(limits.counts().get('memory')).to.equal(6);
  });
});
