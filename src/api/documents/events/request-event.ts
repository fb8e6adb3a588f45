import type { GroupSnapshot } from '../../../../sentinel/index.js';
import type { AuditEntry } from '../../../net/client-limits/audit.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { isoTime } from '../../../platform/values/times.js';
import { requestText } from '../../../texts/request-text.js';
import type { EventDocument } from './event.js';
import { printable } from '../../../platform/values/printable.js';

/** The event that an operator asked for something; `snapshot` is the group when the request had ended. Pure. */
export function requestEvent(entry: AuditEntry, snapshot: GroupSnapshot, atUnixMs: number): EventDocument {
  const { from, user, request, given, outcome, text = outcome, durationMs } = entry;
  const { group, epoch, version, self, master } = snapshot;
  const { host } = splitAddress(from);
  const operator = user === undefined ? `somebody on ${host}` : `${user} on ${host}`;
  const result = outcome === 'done' ? outcome : `${outcome === 'failed' ? outcome : 'refused'}, ${text}`;
  return {
    id: [group, epoch, version, 'request', self, atUnixMs, from].join('/'),
    group,
    event: 'request',
    at: isoTime(atUnixMs),
    text: printable(`${operator} asked for ${requestText(request, given, splitAddress(self).host)}: ${result}`),
    reported_by: self,
    epoch,
    version,
    master,
    data: { from, user: user ?? null, request, given, outcome, duration_ms: durationMs },
  };
}
