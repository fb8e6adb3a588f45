// The group document of a sample snapshot.

import type { GroupSnapshot } from '../../../sentinel/index.js';
import { groupDocument } from '../../../src/api/group.js';
import { NOW_UNIX_MS, sampleSnapshot } from './sample-snapshot.js';

export function sampleGroup(changes: Partial<GroupSnapshot> = {}) {
  return groupDocument({ snapshot: sampleSnapshot(changes), engine: 'redis', nowUnixMs: NOW_UNIX_MS });
}
