import type { GroupSnapshot } from '../../../../sentinel/index.js';
import { groupDocument, groupSummary } from '../../../../src/api/group.js';
import { initialState, type Snapshot, type WatchState } from '../../../../src/cli/watch/watch-state.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';

/** What a monitor with these groups reports about the first one. */
export function seenGroups(...changes: readonly Partial<GroupSnapshot>[]): Snapshot {
  const documents = changes.map((each) =>
    groupDocument({ snapshot: sampleSnapshot(each), engine: 'redis', nowUnixMs: NOW_UNIX_MS }),
  );
  return { monitor: '10.0.0.5:8379', atMs: 0, groups: documents.map(groupSummary), group: documents[0]!, history: [] };
}

/** The state of `ts watch` after its first response. */
export function watching(...changes: readonly Partial<GroupSnapshot>[]): WatchState {
  return initialState(seenGroups(...changes));
}
