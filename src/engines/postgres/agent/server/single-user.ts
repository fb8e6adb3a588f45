// Does what only a start as a primary can, although every start is that of a standby. It records lower limits for the
// standbys, and aborts the transactions that a crash left open. A standby considers those still running: it holds their
// locks, and rejects all connections if one had more than 64 subtransactions.

import { rmSync } from 'node:fs';
import { standbySignal } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { startsAsStandby } from './files.js';
import type { HbaFence } from './hba-fence.js';
import { forgetOwnTimeline } from './local-wal.js';
import type { Postmaster } from './postmaster.js';
import { pathOptions, runProgram } from './run-program.js';

/**
 * Runs crash recovery in single-user mode. That writes a checkpoint and forces a rewind, so use it only when necessary.
 * Resolves when the server is down.
 */
export function restartThroughSingleUser(context: {
  site: Site;
  postmaster: Postmaster;
  hbaFence: HbaFence;
}): Promise<void> {
  const { site, postmaster, hbaFence } = context;
  const whileDown = async (): Promise<void> => {
    // Without `standby.signal`, an external start would bring up a primary.
    await hbaFence.findWhileDown();
    await hbaFence.enableOnDisk();
    try {
      rmSync(standbySignal(site), { force: true });
      await runProgram(site, ['postgres', '--single', ...pathOptions(site), 'postgres']);
      await forgetOwnTimeline(site);
    } finally {
      await startsAsStandby(site);
    }
  };
  return postmaster.restart({ whileDown });
}
