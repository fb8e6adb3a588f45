// Checks `announced-master`: a monitor whose table is `ok` sends clients to the master in that table.

import { clientMasterOf, inspect, serversOf, statusOf } from '../../../sentinel/index.js';
import { groupStatus } from '../../../src/api/group-status.js';
import type { Observer } from '../model/cluster.js';
import type { Host } from '../model/host.js';
import { Violation } from '../model/violation.js';

/** A table is costly to build, and changes only with a step of its monitor. */
export function watchAnnouncements(): Observer {
  const stepped = new Set<Host>();
  return {
    onStep: (host) => {
      if (isBehind(host)) stepped.add(host);
    },
    afterEvent: () => {
      if (stepped.size === 0) return;
      for (const host of stepped) check(host);
      stepped.clear();
    },
  };
}

/** Whether clients are sent to another server than the master of a stable group. No other group is `ok`. */
function isBehind({ state }: Host): boolean {
  const groupState = state?.record.groupState;
  return state !== null && groupState?.phase === 'stable' && clientMasterOf(state) !== groupState.master;
}

function check(host: Host): void {
  const { monitor, state } = host;
  if (state === null || !isBehind(host)) return;
  // A group is `ok` only if all of its rows are, and one row costs less than the table.
  if (serversOf(state).some((server) => statusOf(state, server).kind !== 'ok')) return;
  const table = inspect(state);
  if (groupStatus(table) !== 'ok') return;
  const text = `${monitor} shows ${table.master} as the master and is ok, but sends clients to ${table.clientMaster}`;
  throw new Violation('announced-master', text);
}
