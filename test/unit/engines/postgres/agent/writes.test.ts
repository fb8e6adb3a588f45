import { expect } from 'chai';
import { Writes, type WritesOptions } from '../../../../../src/engines/postgres/agent/server/writes.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

describe('the fence in pg_hba.conf', () => {
  const at = useTempDirectory();

  it('is left to the request that is verifying it, and needs the watchdog when that has failed', async () => {
    const writes = new Writes({
      site: { dataDir: at('data') },
      log: { warn: () => undefined },
      postmaster: { running: () => ({ status: 'ready' }) },
      hbaFence: { isEnabled: true, find: () => Promise.reject(new Error('no session')) },
    } as unknown as WritesOptions);
    const fence = writes.fence().catch(String);
    expect(writes.hasUnverifiedFence()).to.equal(false);
    expect([await fence, writes.hasUnverifiedFence()]).to.deep.equal(['Error: no session', true]);
  });
});
