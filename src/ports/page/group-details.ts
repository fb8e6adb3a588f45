// Builds the parts of the live page's group view that are not in the group document: history, lag and virtual
// addresses.

import type { GroupSnapshot } from '../../../sentinel/index.js';
import type { EventDocument } from '../../api/event.js';
import { lagDocument, type GroupDetails } from '../../api/live.js';
import { virtualAddressesDocument } from '../../api/virtual-addresses.js';
import type { Supervisor } from '../../api/supervisor.js';
import { SingleFlightCache } from '../../net/client-limits/single-flight-cache.js';
import { latestChange } from '../../events/history/latest-change.js';
import { timelineOf } from '../../events/history/timeline.js';
import { SAMPLE_MS, type LagHistory } from './lag-history.js';
import type { Timers } from '../../platform/timers.js';
import type { VirtualAddressReport } from '../../host/virtual-address/mover.js';

export interface GroupDetailsOptions {
  readonly supervisor: Pick<Supervisor, 'events' | 'addresses'>;
  readonly lag: Pick<LagHistory, 'lags'>;
  readonly timers: Timers;
}

/** The details are rebuilt often, so only the most recent events are considered. */
const MAX_EVENTS = 400;
const MAX_ENTRIES = 50;

type Timeline = Pick<GroupDetails, 'change' | 'history'>;

/** Never waits: slow parts come from the previous call. */
export function createGroupDetails(
  options: GroupDetailsOptions,
): (snapshot: GroupSnapshot) => Omit<GroupDetails, 'group'> {
  const { supervisor, lag, timers } = options;
  const addresses = createLatestAddresses(supervisor, timers);
  /** The supervisor returns the same array until there is a new event. */
  const cache = new WeakMap<readonly EventDocument[], Timeline>();
  const cachedTimeline = (events: readonly EventDocument[]): Timeline => {
    const timeline = cache.get(events) ?? buildTimeline(events.slice(-MAX_EVENTS));
    cache.set(events, timeline);
    return timeline;
  };
  return (snapshot) => ({
    ...cachedTimeline(supervisor.events(snapshot.group)),
    lag: lagDocument(snapshot, lag.lags(snapshot.group), SAMPLE_MS),
    addresses: virtualAddressesDocument(snapshot, addresses(snapshot.group)),
  });
}

function buildTimeline(events: readonly EventDocument[]): Timeline {
  return { change: latestChange(events), history: timelineOf(events).slice(-MAX_ENTRIES) };
}

/** Querying the kernel is asynchronous, so each call returns the result of the previous one. */
function createLatestAddresses(supervisor: GroupDetailsOptions['supervisor'], timers: Timers) {
  const latest = new Map<string, readonly VirtualAddressReport[]>();
  const queries = new SingleFlightCache({
    load: async (group) => void latest.set(group, (await supervisor.addresses(group)) ?? []),
    nowMs: () => timers.nowMs(),
  });
  return (group: string): readonly VirtualAddressReport[] => {
    // A failed query is already reported in the group's notes.
    queries.get(group).catch(() => latest.delete(group));
    return latest.get(group) ?? [];
  };
}
