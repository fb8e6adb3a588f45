// What a monitor knows of one server.

import type { ServerId } from '../model/ids.js';
import type { Evidence, View } from '../model/message.js';
import type { Position } from '../model/position.js';
import type { Recent } from '../model/recent.js';
import type { Fault, ProcessReport, ServerReport } from '../model/report.js';
import type { Streak } from './master.js';
import { NEVER } from './timers.js';

/** What one monitor knows of one server from its own probes. Times are monotonic ms. */
export class ServerHealth {
  readonly server: ServerId;
  /** When this monitor began to probe the server. */
  readonly watchedSinceMs: number;
  /** The last report; kept when the server stops responding. */
  report: ServerReport | null = null;
  /** Its position in the report before that one; null if unknown. */
  earlierPosition: Position | null = null;
  /** The last lineage in which it was seen with a position that shows its data; null if there was none. */
  provenLineage: string | null = null;
  /** Its offsets as an unfenced master, oldest first, for `maxLagMs`. All are of one lineage. */
  progress: readonly Progress[] = [];
  /** Whether it kept up with the writes of the master when it last reported. */
  isKeepingUp = false;
  /** When the server was last seen to have connected to its master. */
  linkedAtMs = NEVER;
  /** Whether its master has closed its link, although the server still reports the link. */
  isDropped = false;
  /** In how many consecutive reports its master has listed no replica, while the server reported a link. */
  unlistedReports = 0;
  /** When the server was last seen at any stage of a resynchronization. */
  resyncingAtMs = NEVER;
  fault: { readonly kind: Fault; readonly detail: string } | null = null;
  /** When the last response of any kind came; null if none ever did. */
  answeredAtMs: number | null = null;
  /** Whether the server has confirmed that it was made a replica, and no report has come since. */
  isMadeReplica = false;
  /** Whether it was restarted as the master, and its data is not authoritative yet. */
  isRestarted = false;
  /** The offset up to which this process may have accepted writes as a master; 0 if it was never seen unfenced. */
  servedOffset = 0;
  /** While it is a master that has lost data: when another server was last seen on its way to replace it. */
  expectedAtMs = NEVER;
  /** Its latest restarts, each within `STABLE_MS` of the one before; null if none was seen. */
  restarts: Streak | null = null;
  /** How long its latest responses took. */
  took: Recent = [];
  /** When the server, as an unfenced master, began to refuse writes; null if it does not. */
  refusingSinceMs: number | null = null;
  /** When the last report came. */
  reportedAtMs: number | null = null;
  /** When the probe in progress was sent; null if there is none. At most one is in progress. */
  askedAtMs: number | null = null;
  nextProbeAtMs = NEVER;
  /** Whether a full report is needed: then a ping is not enough. */
  isReportWanted = true;
  /** When the oldest unanswered probe was sent; null after a response. */
  unansweredSinceMs: number | null = null;
  /** The start and count of the current run of refused connections. */
  refusedSinceMs: number | null = null;
  refusals = 0;
  loadingSinceMs: number | null = null;
  /** When the recorded master was first seen fenced; null if it is not. */
  fencedSinceMs: number | null = null;
  /** When the recorded master first reported the replica role; null if it does not. */
  mismatchSinceMs: number | null = null;
  /** For the local server: what the host showed of its process while it did not respond; otherwise null. */
  process: ProcessReport | null = null;
  /** When the host was last asked for that. */
  inspectedAtMs = NEVER;
  /** Whether the host has yet to answer. */
  isInspecting = false;
  /** When it was last known to be saving, loading or, as a replica, running a slow command. */
  atWorkAtMs = NEVER;
  evidence: Evidence | null = null;
  isDown = false;
  downSinceMs: number | null = null;
  /** Whether there has been no response since this monitor was suspended. If so, a false `isDown` is meaningless. */
  isForgotten = false;
  /** When it was reported as down; null if it has been up since. A pause of this monitor does not change that. */
  downReportedAtMs: number | null = null;

  constructor(server: ServerId, now: number) {
    this.server = server;
    this.watchedSinceMs = now;
  }
}

/** How far a master had written at some time. */
export interface Progress {
  readonly atMs: number;
  readonly lineage: string;
  readonly offset: number;
}

/** Whether the server is down for a reason other than a fence. A fenced master is healthy: it only needs a lease. */
export function isUnusable({ isDown, evidence }: Pick<View, 'isDown' | 'evidence'>): boolean {
  return isDown && evidence !== 'fenced';
}

/** Whether the server is expected to report: it is not down, faulty or loading. */
export function canReport({ isDown, fault, loadingSinceMs }: ServerHealth): boolean {
  return !isDown && fault === null && loadingSinceMs === null;
}
