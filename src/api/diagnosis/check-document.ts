import type { MonitorId, ServerSnapshot } from '../../../sentinel/index.js';
import type { LinkState } from '../../net/peers/peer.js';
import { toSeconds } from '../../platform/values/times.js';
import type { FindingDocument } from './host-findings.js';
import type { Settings } from './settings.js';

/** The answer to GET /api/v1/groups/:name/check. */
export interface CheckDocument {
  readonly group: string;
  readonly monitor: string;
  readonly version: string;
  /** The monitor's clock when the request arrived, and when the answer left. */
  readonly asked_at: string;
  readonly answered_at: string;
  readonly has_secret: boolean;
  /** To each other monitor of the group. */
  readonly links: readonly LinkDocument[];
  readonly servers: readonly ReachDocument[];
  readonly settings: Settings;
  /** Null when the host did not answer in time. */
  readonly findings: readonly FindingDocument[] | null;
}

/** The link to one other monitor. */
export interface LinkDocument {
  readonly monitor: string;
  /** Of two monitors only one opens the connection. It knows best why that fails. */
  readonly is_caller: boolean;
  /** For how long they are linked; null when they are not. */
  readonly linked_seconds: number | null;
  /** Why they are not linked, and what to do; null while they are. */
  readonly problem: string | null;
  readonly hint: string | null;
}

/** Whether this monitor reaches one server. */
export interface ReachDocument {
  readonly server: string;
  /** Why it does not, and what to do; null when it does. */
  readonly problem: string | null;
  readonly hint: string | null;
}

/** Makes the public document of one link; pure. */
export function linkDocument(monitor: MonitorId, { isCaller, linkedForMs, failure }: LinkState): LinkDocument {
  return {
    monitor,
    is_caller: isCaller,
    linked_seconds: toSeconds(linkedForMs),
    problem: failure?.problem ?? null,
    hint: failure?.hint ?? null,
  };
}

/** Whether the monitor `self` reaches the server, by its own view; pure. */
export function reachDocument({ server, views }: ServerSnapshot, self: MonitorId): ReachDocument {
  const view = views.find(({ monitor }) => monitor === self)?.view;
  const fault = view?.faultDetail ?? view?.fault ?? null;
  if (fault !== null) return { server, problem: fault, hint: null };
  if (view?.evidence === 'refused') return { server, ...REFUSED };
  const isSilent = view === undefined || view.answeredAgoMs === null || view.evidence === 'silent';
  return { server, ...(isSilent ? SILENT : { problem: null, hint: null }) };
}

const SILENT = { problem: 'does not answer', hint: 'let its port through every firewall, and see whether it hangs' };
const REFUSED = { problem: 'nothing listens there', hint: 'start the server, and let it listen at this address' };
