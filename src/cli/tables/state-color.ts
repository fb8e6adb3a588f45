// Maps group and server statuses to colours.

import type { ServerDocument } from '../../api/server.js';
import type { GroupStatus } from '../../api/group-status.js';
import type { Color } from '../terminal/style.js';

export function stateColor(state: GroupStatus): Color {
  return STATE_COLORS[state];
}

const STATE_COLORS: Readonly<Record<GroupStatus, Color>> = {
  ok: 'green',
  degraded: 'yellow',
  'no-writes': 'red',
  'no-quorum': 'red',
  'no-master': 'red',
};

export function statusColor({ is_ok, status }: ServerDocument): Color {
  if (status['label'] === 'inactive') return 'gray';
  if (is_ok) return 'green';
  return FAILURES.has(status.kind) ? 'red' : 'yellow';
}

const FAILURES: ReadonlySet<string> = new Set([
  'down',
  'faulty',
  'writes-refused',
  'no-quorum',
  'diverged-writes-not-saved',
  'failed',
  'takeover',
]);
