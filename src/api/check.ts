// One monitor's part of `ts check cluster`: peer links, server reachability and host findings.

import * as z from 'zod/mini';
import type { MonitorId, ServerSnapshot } from '../../sentinel/index.js';
import { certificateWarnings, hasExpired } from '../config/checks/certificate-checks.js';
import type { MonitorConfig } from '../config/config.js';
import { driftIssues, type Records } from '../config/drift.js';
import { pathText } from '../config/file/path.js';
import { warningsAbout } from '../config/warnings.js';
import type { HostView } from '../host/preflight/host-view.js';
import { findingsOf } from '../host/preflight/preflight.js';
import type { LinkState } from '../net/peers/peer.js';
import { toSeconds } from '../platform/values/times.js';
import { boolean, documentSchema, numberOrNull, orNull, string, stringOrNull, type Infer } from './schema.js';

/** The response to GET /api/v1/groups/:name/check. */
export const checkDocumentSchema = documentSchema(() => ({
  group: string,
  monitor: string,
  version: string,
  /** The monitor's clock when the request arrived, and when the answer left. */
  asked_at: string,
  answered_at: string,
  has_secret: boolean,
  /** To each other monitor of the group. */
  links: z.array(linkDocumentSchema),
  servers: z.array(reachDocumentSchema),
  settings: z.record(string, z.unknown()),
  /** Null when the host did not answer in time. */
  findings: orNull(z.array(findingDocumentSchema)),
}));
export type CheckDocument = Infer<typeof checkDocumentSchema>;

/** The link to one other monitor. */
const linkDocumentSchema = documentSchema(() => ({
  monitor: string,
  /** Of two monitors only one opens the connection. It knows best why that fails. */
  is_initiator: boolean,
  /** For how long they are linked; null when they are not. */
  linked_seconds: numberOrNull,
  /** Why they are not linked, and what to do; null while they are. */
  problem: stringOrNull,
  hint: stringOrNull,
}));
export type LinkDocument = Infer<typeof linkDocumentSchema>;

/** Whether this monitor reaches one server. */
const reachDocumentSchema = documentSchema(() => ({
  server: string,
  /** Why it does not, and what to do; null when it does. */
  problem: stringOrNull,
  hint: stringOrNull,
}));
export type ReachDocument = Infer<typeof reachDocumentSchema>;

export function linkDocument(monitor: MonitorId, { isCaller, linkedForMs, failure }: LinkState): LinkDocument {
  return {
    monitor,
    is_initiator: isCaller,
    linked_seconds: toSeconds(linkedForMs),
    problem: failure?.problem ?? null,
    hint: failure?.hint ?? null,
  };
}

/** Whether the monitor `self` reaches the server, by its own view. */
export function reachDocument({ server, views }: ServerSnapshot, self: MonitorId): ReachDocument {
  const view = views.find(({ monitor }) => monitor === self)?.view;
  const fault = view?.faultDetail ?? view?.fault ?? null;
  if (fault !== null) return { server, problem: fault, hint: null };
  if (view?.evidence === 'refused') return { server, ...REFUSED };
  const isSilent = view === undefined || view.answeredAgoMs === null || view.evidence === 'silent';
  return { server, ...(isSilent ? SILENT : { problem: null, hint: null }) };
}

const SILENT = { problem: 'not responding', hint: 'check that no firewall blocks its port and that it is not hung' };
const REFUSED = { problem: 'connection refused', hint: 'start the server, and check that it listens on this address' };

/** A problem of a monitor's host or configuration, and what to do. */
const findingDocumentSchema = documentSchema(() => ({
  text: string,
  /** Empty when the text says it already. */
  hint: string,
  /** Whether something does not work because of it; otherwise it is only a probable mistake. */
  is_blocking: boolean,
}));
export type FindingDocument = Infer<typeof findingDocumentSchema>;

export interface HostFindingsOptions {
  readonly config: MonitorConfig;
  readonly host: HostView;
  /** The present members of the groups. */
  readonly records: Records;
  /** The certificate in use as PEM text; null without TLS. */
  readonly certificate: string | null;
  readonly nowUnixMs: number;
}

/** What `ts check config` would find on this host, for the configuration with which the monitor runs. */
export async function hostFindings(options: HostFindingsOptions): Promise<readonly FindingDocument[]> {
  const { config, host, records, certificate, nowUnixMs } = options;
  const drift = driftIssues(config, records).map((issue) => ({ ...issue, isObstacle: false }));
  const placed = [...drift, ...(await findingsOf({ config, host }))];
  return [
    ...warningsAbout(config).map((text) => ({ text, hint: '', is_blocking: false })),
    ...(certificate === null ? [] : certificateFindings(certificate, nowUnixMs)),
    ...placed.map(({ path, problem, hint, isObstacle }) => ({
      text: `${pathText(path)}: ${problem}`,
      hint,
      is_blocking: isObstacle,
    })),
  ];
}

function certificateFindings(certificate: string, nowUnixMs: number): readonly FindingDocument[] {
  const is_blocking = hasExpired(certificate, nowUnixMs);
  return certificateWarnings(certificate, nowUnixMs).map((text) => ({ text, hint: '', is_blocking }));
}
