// The dependencies shared by the agent's commands and maintenance tasks.

import type { GroupNote } from '../../../contract/engine.js';
import type { Site } from '../../host/site.js';
import type { Log } from '../../../../platform/log.js';
import type { Rejoin } from '../rejoin/rejoin.js';
import type { HbaFence } from '../server/hba-fence.js';
import type { Postmaster } from '../server/postmaster.js';
import type { Sessions } from '../server/sessions.js';
import type { Writes } from '../server/writes.js';

export interface AgentContext {
  readonly site: Site;
  readonly log: Log;
  readonly postmaster: Postmaster;
  readonly sessions: Sessions;
  readonly hbaFence: HbaFence;
  readonly writes: Writes;
  readonly rejoin: Rejoin;
  /** The trusted subset of the monitor's latest report; initially, the configured members. */
  readonly group: () => GroupNote;
}

export function countHosts({ servers, voters }: GroupNote): number {
  return Math.max(servers.length, voters.length);
}
