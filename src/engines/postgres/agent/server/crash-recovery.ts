import { rmSync } from 'node:fs';
import { standbySignal } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { startsAsStandby } from './files.js';
import type { HbaFence } from './hba-fence.js';
import { forgetOwnTimeline } from './own-wal.js';
import type { Postmaster } from './postmaster.js';
import { placeOptions, runProgram } from './run-program.js';

/**
 * A primary that has crashed comes back as a standby, for which its open transactions are still running. It holds their
 * locks, and admits no session at all if one of them had more than 64 subtransactions. This ends them, by a recovery
 * without clients. That writes a checkpoint, after which the server needs a rewind: so it is done only where needed.
 * Resolves when the server is down.
 */
export function endCrashedTransactions(context: {
  site: Site;
  postmaster: Postmaster;
  hbaFence: HbaFence;
}): Promise<void> {
  const { site, postmaster, hbaFence } = context;
  const whileDown = async (): Promise<void> => {
    // Without `standby.signal` a start by somebody else would make a primary.
    await hbaFence.findWhileDown();
    await hbaFence.closeOnDisk();
    try {
      rmSync(standbySignal(site), { force: true });
      await runProgram(site, ['postgres', '--single', ...placeOptions(site), 'postgres']);
      await forgetOwnTimeline(site);
    } finally {
      await startsAsStandby(site);
    }
  };
  return postmaster.restart({ whileDown });
}
