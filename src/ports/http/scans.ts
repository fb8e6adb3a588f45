// The documents that cover all groups.

import type { GroupSnapshot } from '../../../sentinel/index.js';
import { createGroupViews } from '../../api/cluster-view.js';
import { createGroupDocuments, groupSummary } from '../../api/group.js';
import { healthDocument } from '../../api/probe.js';
import { statusDocument } from '../../api/status.js';
import { snapshotOf, type Supervisor } from '../../api/supervisor.js';
import { createGroupScan } from '../../net/client-limits/group-scan.js';
import type { Timers } from '../../platform/timers.js';

export function createScans(options: { supervisor: Supervisor; timers: Timers; nowUnixMs: () => number }) {
  const { supervisor, timers, nowUnixMs } = options;
  const common = { groupNames: () => supervisor.groupNames(), timers };
  const [documentOf, viewOf] = [createGroupDocuments(options), createGroupViews(options)];
  /** Empty if the group has been removed. Throws if it has not started yet. */
  const snapshots = (group: string): readonly GroupSnapshot[] => {
    const snapshot = supervisor.snapshot(group);
    if (snapshot !== undefined) return [snapshot];
    return supervisor.groupNames().includes(group) ? [snapshotOf(supervisor, group)] : [];
  };
  return {
    status: createGroupScan({
      ...common,
      each: (group) => snapshots(group).map(viewOf),
      finish: (views) => statusDocument(supervisor, views, nowUnixMs() - supervisor.startedUnixMs),
    }),
    groups: createGroupScan({
      ...common,
      each: (group) => snapshots(group).map((snapshot) => groupSummary(documentOf(snapshot))),
      finish: (groups) => ({ groups }),
    }),
    health: createGroupScan({
      ...common,
      each: (group) => [supervisor.snapshot(group) ?? []].flat(),
      finish: healthDocument,
    }),
  };
}
