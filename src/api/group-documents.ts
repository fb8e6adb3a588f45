import type { GroupPicture } from '../../sentinel/index.js';
import { groupDocument, type GroupDocument } from './documents/group.js';
import type { Supervisor } from './supervisor.js';

/** Makes the documents of the groups that a monitor supervises. */
export function createGroupDocuments(options: {
  supervisor: Pick<Supervisor, 'settings' | 'forecast'>;
  nowUnixMs: () => number;
}): (picture: GroupPicture) => GroupDocument {
  const { supervisor, nowUnixMs } = options;
  return (picture) =>
    groupDocument({
      picture,
      prospects: picture.notes.some(({ kind }) => kind === 'noSuccessor')
        ? (supervisor.forecast(picture.group)?.servers ?? [])
        : [],
      engine: supervisor.settings(picture.group)?.engine ?? 'unknown',
      labels: supervisor.settings(picture.group)?.labels,
      countsMembers: supervisor.settings(picture.group)?.rejoin === 'manual',
      nowUnixMs: nowUnixMs(),
    });
}
