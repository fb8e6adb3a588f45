import type { GroupSnapshot } from '../../../../sentinel/index.js';
import { createGroupViews } from '../../../../src/api/cluster-view.js';
import { createGroupDocuments } from '../../../../src/api/group.js';
import { statusDocument } from '../../../../src/api/status.js';
import { initialState, type Snapshot, type WatchState } from '../../../../src/cli/watch/watch-state.js';
import { createFakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';

/** What a monitor with these groups reports about the first one. */
export function seenGroups(...changes: readonly Partial<GroupSnapshot>[]): Snapshot {
  const supervisor = createFakeSupervisor(changes.map(sampleSnapshot));
  const options = { supervisor, nowUnixMs: () => NOW_UNIX_MS };
  const status = statusDocument(supervisor, supervisor.snapshots.map(createGroupViews(options)));
  const group = createGroupDocuments(options)(supervisor.snapshots[0]!);
  return { monitor: '10.0.0.5:8379', atMs: 0, status, group, history: [] };
}

/** The state of `ts watch` after its first response. */
export function watching(...changes: readonly Partial<GroupSnapshot>[]): WatchState {
  return initialState(seenGroups(...changes));
}

/** The same, on the list of all groups. */
export function watchingAll(...changes: readonly Partial<GroupSnapshot>[]): WatchState {
  return initialState({ ...seenGroups(...changes), group: null });
}
