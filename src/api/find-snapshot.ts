import type { GroupSnapshot } from '../../sentinel/index.js';
import { AppError } from '../platform/errors.js';
import type { Supervisor } from './supervisor.js';

/** The snapshot of a group that a client names. Throws AppError E_UNKNOWN_GROUP, or E_NO_MASTER while the monitor starts. */
export function findSnapshot(supervisor: Supervisor, name: string): GroupSnapshot {
  if (supervisor.groupNames().includes(name)) return snapshotOf(supervisor, name);
  throw new AppError('E_UNKNOWN_GROUP', `there is no group "${name.slice(0, 256)}"`, {
    hint: `The groups are ${supervisor.groupNames().join(', ')}.`,
  });
}

/** A configured group has no snapshot only while the monitor starts. */
export function snapshotOf(supervisor: Supervisor, group: string): GroupSnapshot {
  const snapshot = supervisor.snapshot(group);
  if (snapshot !== undefined) return snapshot;
  throw new AppError('E_NO_MASTER', 'this monitor is starting and knows nothing of its servers yet', {
    hint: 'Ask again in a moment, or ask another monitor.',
  });
}
