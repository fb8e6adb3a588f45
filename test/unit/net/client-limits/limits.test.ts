import { expect } from 'chai';
import { createClientLimits } from '../../../../src/net/client-limits/limits.js';

describe('the limits of clients', () => {
  it('are logged separately for each host, whatever its port, and for each IPv6 network', () => {
    const keys = new Set<string>();
    const limits = createClientLimits({ warnCounted: (key) => void keys.add(key) });
    for (const client of ['10.0.0.1:4000', '10.0.0.1:4001', '10.0.0.1', '10.0.0.2:4000'])
      limits.reach('memory', client);
    for (const client of ['[fd00::1]:4000', '[fd00::2]:4000']) limits.reach('memory', client);
    expect(keys.size).to.equal(3);
    expect(limits.counts().get('memory')).to.equal(6);
  });
});
