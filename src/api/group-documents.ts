import type { GroupSnapshot } from '../../sentinel/index.js';
import { groupDocument, type GroupDocument } from './documents/group.js';
import type { Supervisor } from './supervisor.js';

/** Makes the documents of the groups that a monitor supervises. */
export function createGroupDocuments(options: {
  supervisor: Pick<Supervisor, 'settings' | 'forecast'>;
  nowUnixMs: () => number;
}): (snapshot: GroupSnapshot) => GroupDocument {
  const { supervisor, nowUnixMs } = options;
  return (snapshot) =>
    groupDocument({
      snapshot,
      prospects: snapshot.notes.some(({ kind }) => kind === 'noSuccessor')
        ? (supervisor.forecast(snapshot.group)?.servers ?? [])
        : [],
      engine: supervisor.settings(snapshot.group)?.engine ?? 'unknown',
      labels: supervisor.settings(snapshot.group)?.labels,
      countsMembers: supervisor.settings(snapshot.group)?.rejoin === 'manual',
      nowUnixMs: nowUnixMs(),
    });
}
