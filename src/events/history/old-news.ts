import type { EventDocument } from '../../api/event.js';

/**
 * Finds the events that tell people nothing new. Every monitor looks for a successor again and again, and reports each
 * time that there is none: only the first report of each loss of the master is news. That a monitor is heard is news if
 * it was lost before. The events are given oldest first. Pure.
 */
export function oldNews(events: readonly EventDocument[]): ReadonlySet<EventDocument> {
  const old = new Set<EventDocument>();
  const lost = new Set<string>();
  let isLackKnown = false;
  for (const each of events) {
    const pair = `${each.reported_by} ${String(each.data['monitor'])}`;
    switch (each.event) {
      case 'master-up':
      case 'master-changed':
        isLackKnown = false;
        break;
      case 'no-successor':
        if (isLackKnown) old.add(each);
        isLackKnown = true;
        break;
      case 'monitor-disconnected':
        lost.add(pair);
        break;
      case 'monitor-connected':
        if (!lost.delete(pair)) old.add(each);
    }
  }
  return old;
}
