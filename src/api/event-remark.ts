import type { GroupEvent, Forecast, GroupSnapshot } from '../../sentinel/index.js';
import type { EventRemark } from './event.js';
import { replicasText } from '../texts/exclusion-text.js';
import { sizeText } from '../platform/values/measure-text.js';

/** A group at the moment of an event. */
export interface GroupAtEvent {
  snapshot(): GroupSnapshot;
  forecast(): Forecast | null;
}

/** What this monitor knows about an event besides its own fields: why nobody can be promoted, and what a promotion costs. */
export function remarkOn(event: GroupEvent, group: GroupAtEvent | undefined): EventRemark | null {
  if (event.kind === 'noSuccessor') {
    const prospects = group?.forecast()?.servers ?? [];
    const replicas = prospects.flatMap((each) => (each.kind === 'excluded' ? each : []));
    return replicas.length === 0 ? null : { text: `: ${replicasText(replicas, prospects)}`, data: {} };
  }
  if (event.kind !== 'promotionStarted' || group === undefined) return null;
  const { servers, master } = group.snapshot();
  const lagBytes = servers.find(({ server }) => server === event.server)?.lagBytes ?? 0;
  // The same number as in the preview of the failover, if an operator had to accept the loss.
  const prospect = group.forecast()?.servers.find(({ server }) => server === event.server);
  const missingBytes = prospect !== undefined && 'missingBytes' in prospect ? prospect.missingBytes : lagBytes;
  // In a switchover the server catches up before it is promoted.
  const isLost = servers.some(({ server, isOdown }) => server === master && isOdown);
  if (!isLost || missingBytes <= 0) return null;
  return { text: `; it lacks ${sizeText(missingBytes)} of the writes`, data: { missing_bytes: missingBytes } };
}
