import type { GroupSnapshot } from '../../../sentinel/index.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import type { ChannelDocument } from '../../api/notifications.js';
import type { GroupStatistics, Supervisor } from '../../api/supervisor.js';

/** The data of one scrape. */
export interface Scrape {
  readonly monitor: string;
  readonly version: string;
  readonly startedUnixMs: number;
  /** How often each limit for clients was reached. */
  readonly clientLimits: ReadonlyMap<string, number>;
  readonly groups: readonly GroupScrape[];
}

interface GroupScrape {
  readonly snapshot: GroupSnapshot;
  readonly statistics: GroupStatistics | undefined;
  /** Those on which the events of the group are sent. */
  readonly channels: readonly ChannelDocument[];
}

/** Reads everything once, so that all metrics of one scrape are of the same moment. */
export function takeScrape(supervisor: Supervisor, limits: Pick<ClientLimits, 'counts'>): Scrape {
  return {
    monitor: supervisor.monitor,
    version: supervisor.version,
    startedUnixMs: supervisor.startedUnixMs,
    clientLimits: limits.counts(),
    groups: supervisor.groupNames().flatMap((name) => {
      const snapshot = supervisor.snapshot(name);
      if (snapshot === undefined) return [];
      return [{ snapshot, statistics: supervisor.statistics(name), channels: supervisor.notifications(name) }];
    }),
  };
}
