// Checks `announced-master`: a monitor whose table is `ok` sends clients to the master in that table.

import { clientMasterOf, inspect } from '../../../sentinel/index.js';
import { groupStatus } from '../../../src/api/group-status.js';
import type { Cluster, Observer } from '../model/cluster.js';
import { Violation } from '../model/violation.js';

export function watchAnnouncements({ hosts }: Cluster): Observer {
  return {
    afterEvent: () => {
      for (const { monitor, state } of hosts.values()) {
        const master = state?.record.groupState?.master;
        if (state === null || master === undefined || clientMasterOf(state) === master) continue;
        if (groupStatus(inspect(state)) !== 'ok') continue;
        const text = `${monitor} shows ${master} as the master and is ok, but sends clients to ${clientMasterOf(state)}`;
        throw new Violation('announced-master', text);
      }
    },
  };
}
