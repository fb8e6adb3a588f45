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

/** The details are made again and again, so they look only at the latest events. */
const MAX_EVENTS = 400;
const MAX_ENTRIES = 50;

type Past = Pick<GroupDetails, 'change' | 'history'>;

/** Makes the details of a group, besides its document. Slow parts are taken from the last call. */
export function createGroupDetails(
  options: GroupDetailsOptions,
): (snapshot: GroupSnapshot) => Omit<GroupDetails, 'group'> {
  const { supervisor, lag, timers } = options;
  const addresses = createLatestAddresses(supervisor, timers);
  /** The list of events is the same until there is a new one. */
  const known = new WeakMap<readonly EventDocument[], Past>();
  const pastOf = (events: readonly EventDocument[]): Past => {
    const past = known.get(events) ?? makePast(events.slice(-MAX_EVENTS));
    known.set(events, past);
    return past;
  };
  return (snapshot) => ({
    ...pastOf(supervisor.events(snapshot.group)),
    lag: lagDocument(snapshot, lag.lags(snapshot.group), SAMPLE_MS),
    addresses: virtualAddressesDocument(snapshot, addresses(snapshot.group)),
  });
}

function makePast(events: readonly EventDocument[]): Past {
  return { change: latestChange(events), history: timelineOf(events).slice(-MAX_ENTRIES) };
}

/** The virtual addresses as they were at the last call, because the kernel is asked for them. */
function createLatestAddresses(supervisor: GroupDetailsOptions['supervisor'], timers: Timers) {
  const latest = new Map<string, readonly VirtualAddressReport[]>();
  const answers = new SingleFlightCache({
    load: async (group) => void latest.set(group, (await supervisor.addresses(group)) ?? []),
    nowMs: () => timers.nowMs(),
  });
  return (group: string): readonly VirtualAddressReport[] => {
    // If the kernel does not answer, the notes of the group say so.
    answers.get(group).catch(() => latest.delete(group));
    return latest.get(group) ?? [];
  };
}
