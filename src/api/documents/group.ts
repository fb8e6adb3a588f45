import type { GroupSnapshot, ServerProspect } from '../../../sentinel/index.js';
import { compareAddresses } from '../../platform/endpoint/address-order.js';
import { factDocument, type FactDocument } from './fact.js';
import { formerDocuments, type FormerDocument } from './former.js';
import { groupStatus, isServing, type GroupStatus } from './group-status.js';
import { monitorDocument, type MonitorDocument } from './monitor.js';
import { leaseDocument, type LeaseDocument } from './lease.js';
import { isoTime } from '../../platform/values/times.js';
import { serverDocument, type ServerDocument } from './server.js';
import { shownAddresses } from '../../platform/endpoint/host-port.js';
import { noteText } from '../../texts/notes.js';
import type { Labels } from '../../texts/status-text.js';

/**
 * A group as the HTTP interface shows it (docs/reference/http.md). The fields that the table shows are the same on
 * every monitor with the same knowledge; `asked` is about the monitor that answers.
 */
export interface GroupDocument {
  readonly group: string;
  readonly engine: string;
  readonly state: GroupStatus;
  readonly phase: string;
  readonly epoch: number;
  readonly version: number;
  /** Short name for people: only the host, where that is unique. */
  readonly master: string | null;
  readonly target: string | null;
  readonly order: readonly string[];
  readonly last_changed_at: string | null;
  readonly last_changed_seconds: number | null;
  readonly quorum: number;
  readonly majority: number;
  readonly has_quorum: boolean;
  /** What the operator should know, and what to do; empty when all is well. */
  readonly notes: readonly FactDocument[];
  /** One sentence on how many members work; absent where the table says enough. */
  readonly summary?: string | undefined;
  /** By address. */
  readonly servers: readonly ServerDocument[];
  readonly monitors: readonly MonitorDocument[];
  /** The voters after the change of members that is under way; null when there is none. */
  readonly next_voters: readonly string[] | null;
  /** Hosts that were removed, the latest last. */
  readonly former: readonly FormerDocument[];
  readonly lease: LeaseDocument;
  readonly asked: AskedDocument;
}

/** The monitor that gave the answer, and what it is doing itself. */
export interface AskedDocument {
  readonly monitor: string;
  readonly leadership: string;
  readonly leader: string | null;
}

/** What the document of a group is made of. */
export interface GroupDocumentSource {
  readonly snapshot: GroupSnapshot;
  readonly engine: string;
  readonly labels?: Labels | undefined;
  /** Whether the summary counts the members that are ready. */
  readonly countsMembers?: boolean;
  /** Whether each server would be promoted. Only the note that none can be needs it. */
  readonly prospects?: readonly ServerProspect[];
  readonly nowUnixMs: number;
}

/** Makes the public document of one group; pure. */
export function groupDocument(source: GroupDocumentSource): GroupDocument {
  const { snapshot, engine, prospects, labels, nowUnixMs } = source;
  const summary = summaryOf(source);
  const shown = shownAddresses(snapshot.servers.map(({ server }) => server));
  const shownOrNull = (server: string | null) => (server === null ? null : shown(server));
  const lastChangedSeconds = secondsSince(snapshot.sinceUnixMs, nowUnixMs);
  return {
    group: snapshot.group,
    engine,
    state: groupStatus(snapshot),
    phase: snapshot.phase,
    epoch: snapshot.epoch,
    version: snapshot.version,
    master: shownOrNull(snapshot.master),
    target: shownOrNull(snapshot.target),
    order: snapshot.order.map(shown),
    last_changed_at: snapshot.sinceUnixMs === null ? null : isoTime(snapshot.sinceUnixMs),
    last_changed_seconds: lastChangedSeconds,
    quorum: snapshot.quorum,
    majority: snapshot.majority,
    has_quorum: snapshot.hasQuorum,
    notes: snapshot.notes.map((note) => factDocument(note, noteText(note, prospects))),
    ...(summary === null ? {} : { summary }),
    servers: snapshot.servers
      .toSorted((a, b) => compareAddresses(a.server, b.server))
      .map((server) => {
        const seconds = secondsSince(server.sinceUnixMs ?? snapshot.sinceUnixMs, nowUnixMs);
        return serverDocument({ server, snapshot, shown, labels, lastChangedSeconds: seconds });
      }),
    next_voters: snapshot.nextVoters,
    former: formerDocuments(snapshot),
    lease: leaseDocument(snapshot),
    monitors: snapshot.monitors.toSorted((a, b) => compareAddresses(a.monitor, b.monitor)).map(monitorDocument),
    asked: { monitor: snapshot.self, leadership: snapshot.leadership, leader: snapshot.leader },
  };
}

function summaryOf({ snapshot, countsMembers }: GroupDocumentSource): string | null {
  const { workers, servers, monitors } = snapshot;
  if (workers !== undefined) {
    const spare = workers.working - workers.needed;
    const margin = spare < 0 ? `${workers.needed} must work` : `${spare === 0 ? 'No' : spare} more may fail`;
    return `Members working: ${workers.working}/${servers.length}. ${margin}.`;
  }
  if (countsMembers !== true) return null;
  const isReady = (monitor: string): boolean =>
    servers.every((each) => each.localMonitor !== monitor || isServing(each));
  return `Members ready: ${monitors.filter(({ monitor, isLive }) => isLive && isReady(monitor)).length}/${monitors.length}.`;
}

/** Clocks of two hosts differ a little: a time in the future counts as now. */
function secondsSince(unixMs: number | null, nowUnixMs: number): number | null {
  return unixMs === null ? null : Math.max(0, Math.floor((nowUnixMs - unixMs) / 1000));
}
