// One monitor's part of `ts check cluster`: peer links, server reachability and host findings.

import * as z from 'zod/mini';
import { hostOf, type MonitorId, type ServerSnapshot } from '../../sentinel/index.js';
import { certificateWarnings, expiryOf, hasExpired } from '../config/checks/certificate-checks.js';
import type { GroupConfig, MonitorConfig } from '../config/config.js';
import { pathText } from '../config/file/path.js';
import { warningsAbout } from '../config/warnings.js';
import type { OtherPorts } from '../engines/contract/engine-kind.js';
import { engineOf } from '../engines/registry.js';
import { certificateEndsOf, surveyedServers } from '../host/preflight/certificate-ends.js';
import type { HostView } from '../host/preflight/host-view.js';
import { findingsOf } from '../host/preflight/preflight.js';
import type { Survey } from '../host/preflight/survey.js';
import type { LinkState } from '../net/peers/peer.js';
import { joinAddress } from '../platform/endpoint/host-port.js';
import { toSeconds } from '../platform/values/times.js';
import type { HostFinding } from './config.js';
import { boolean, documentSchema, number, numberOrNull, orNull, string, stringOrNull, type Infer } from './schema.js';

export const checkDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. */
  monitor: string,
  /** Its version of Quorate. */
  version: string,
  /** When the request arrived, by the monitor's clock. */
  received_at: string,
  /** When the response was sent, by the monitor's clock. */
  responded_at: string,
  /** Whether `secret_file` is set. */
  has_secret: boolean,
  /** A hash that is equal on hosts that share a running kernel, such as containers. Null if it is unknown. */
  machine: stringOrNull,
  /** The median time to write and fsync a small file in `data_dir`. Null if that failed or timed out. */
  fsync_ms: numberOrNull,
  /** The link to each other monitor of the group. */
  links: z.array(linkDocumentSchema),
  /** Whether this monitor reaches each server and, if its host has one, the ports that the servers use among them. */
  servers: z.array(reachDocumentSchema),
  /** The TCP ports that the group needs besides those for its clients. */
  other_ports: z.array(number),
  /**
   * The group settings that should match on all monitors, by their names in `quorate.yaml`. Nested keys have names such
   * as `postgres.acknowledgements`. Paths, commands and credentials are omitted. Durations are in seconds, except that
   * engine-specific keys use milliseconds.
   */
  settings: z.record(string, z.unknown()),
  /** What `ts check config` would report on this host, for all groups. Null if the host checks timed out. */
  findings: orNull(z.array(findingDocumentSchema)),
}));
export type CheckDocument = Infer<typeof checkDocumentSchema>;

const linkDocumentSchema = documentSchema(() => ({
  /** The peer. */
  monitor: string,
  /**
   * Whether this monitor opens the connection. Only one monitor of each pair does, and it has the best information on
   * why connecting fails.
   */
  is_initiator: boolean,
  /** The age of the connection; null while disconnected. */
  connected_seconds: numberOrNull,
  /** The shortest round trip of the latest heartbeats, to about a millisecond. Null if none was measured. */
  round_trip_ms: numberOrNull,
  /** Why there is no connection; null while connected. */
  problem: stringOrNull,
  /** How to fix the problem, or null. */
  hint: stringOrNull,
}));
export type LinkDocument = Infer<typeof linkDocumentSchema>;

/** Whether a server is reachable from this monitor. */
const reachDocumentSchema = documentSchema(() => ({
  /** The server. */
  server: string,
  /** Null if the server is reachable. */
  problem: stringOrNull,
  /** How to fix the problem, or null. */
  hint: stringOrNull,
}));
export type ReachDocument = Infer<typeof reachDocumentSchema>;

export function linkDocument(
  monitor: MonitorId,
  { isCaller, linkedForMs, failure }: LinkState,
  roundTripMs: number | null,
): LinkDocument {
  return {
    monitor,
    is_initiator: isCaller,
    connected_seconds: toSeconds(linkedForMs),
    round_trip_ms: linkedForMs === null || roundTripMs === null ? null : Math.round(roundTripMs),
    problem: failure?.problem ?? null,
    hint: failure?.hint ?? null,
  };
}

/** Uses only the view of the monitor `self`. */
export function reachDocument({ server, views }: ServerSnapshot, self: MonitorId): ReachDocument {
  const view = views.find(({ monitor }) => monitor === self)?.view;
  const fault = view?.faultDetail ?? view?.fault ?? null;
  if (fault !== null) return { server, problem: fault, hint: null };
  if (view?.evidence === 'refused') return { server, ...REFUSED };
  const isSilent = view === undefined || view.answeredAgoMs === null || view.evidence === 'silent';
  return { server, ...(isSilent ? SILENT : REACHED) };
}

export function otherPortsOf({ engine, engineKeys }: GroupConfig): OtherPorts {
  const kind = engineOf(engine);
  return (kind.elects === 'servers' ? kind.otherPorts?.(engineKeys) : undefined) ?? { tested: [], untested: [] };
}

/** Tests the ports on which the server of the host `self` must reach the others. */
export async function peerReach(group: GroupConfig, self: string, survey: Survey): Promise<readonly ReachDocument[]> {
  const hosts = new Set(group.servers.map(hostOf));
  if (!hosts.delete(self)) return [];
  const test = async (host: string, port: number): Promise<ReachDocument> => {
    const state = await survey.portState({ host, port });
    return { server: joinAddress(host, port), ...{ open: REACHED, refused: REFUSED, silent: SILENT }[state] };
  };
  return Promise.all([...hosts].flatMap((host) => otherPortsOf(group).tested.map((port) => test(host, port))));
}

const REACHED = { problem: null, hint: null };
const SILENT = { problem: 'not responding', hint: 'check that no firewall blocks its port and that it is not hung' };
const REFUSED = { problem: 'connection refused', hint: 'start the server, and check that it listens on this address' };

/** A problem with a monitor's host or configuration. */
const findingDocumentSchema = documentSchema(() => ({
  /** The problem. */
  text: string,
  /** How to fix it; empty if `text` already includes the advice. */
  hint: string,
  /** True for an error, false for a warning. */
  is_blocking: boolean,
}));
export type FindingDocument = Infer<typeof findingDocumentSchema>;

export interface HostFindingsOptions {
  readonly config: MonitorConfig;
  readonly host: HostView;
  readonly survey: Survey;
  /** How this host's file differs from what is in force. */
  readonly ofFile: readonly HostFinding[];
  /** The active certificate as PEM; null without TLS. */
  readonly certificate: string | null;
  readonly nowUnixMs: number;
}

/** Runs the checks of `ts check config` against the running configuration. */
export async function hostFindings(options: HostFindingsOptions): Promise<readonly FindingDocument[]> {
  const { config, host, ofFile, certificate, nowUnixMs } = options;
  const surveys = config.groups.map((group) => groupFindings(group, options));
  const [placed, ...ofGroups] = await Promise.all([findingsOf({ config, host }), ...surveys]);
  return [
    ...ofFile.map(({ kind, text }) => ({
      text,
      hint: '',
      is_blocking: kind === 'group-unusable' || kind === 'not-allowed',
    })),
    ...warningsAbout(config).map((text) => ({ text, hint: '', is_blocking: false })),
    ...(certificate === null ? [] : certificateFindings(certificate, nowUnixMs)),
    ...placed.map(({ path, problem, hint, isBlocking }) => ({
      text: `${pathText(path)}: ${problem}`,
      hint,
      is_blocking: isBlocking,
    })),
    ...ofGroups.flat(),
  ];
}

/** Covers the group's certificates, and the servers that are on this host or on none with a monitor. */
async function groupFindings(
  group: GroupConfig,
  { config, survey, nowUnixMs }: HostFindingsOptions,
): Promise<readonly FindingDocument[]> {
  const ofPersistence = surveyedServers(group, config).map(async (server) => {
    const volatile = { text: `${server} has no persistence, ${VOLATILE}`, hint: PERSIST, is_blocking: false };
    return (await survey.isPersistent(server, group)) === false ? [volatile] : [];
  });
  const [ends, ...volatile] = await Promise.all([certificateEndsOf(group, config, survey), ...ofPersistence]);
  const expiring = ends.flatMap(({ kind, name, endUnixMs }) => {
    const expiry = expiryOf(endUnixMs, nowUnixMs);
    const [what, hint] =
      kind === 'file'
        ? [`in ${name} of ${group.name}`, RENEW_FILE]
        : [`of ${name}, or of its issuer,`, 'renew it on that server'];
    return expiry === null
      ? []
      : { text: `the certificate ${what} ${expiry}`, hint, is_blocking: endUnixMs < nowUnixMs };
  });
  return [...volatile.flat(), ...expiring];
}

const RENEW_FILE = 'replace the file, and restart quorated on one host at a time';
const VOLATILE = 'so a restart of all hosts loses the data';
const PERSIST = 'set appendonly yes with CONFIG SET, and in its redis.conf';

function certificateFindings(certificate: string, nowUnixMs: number): readonly FindingDocument[] {
  const is_blocking = hasExpired(certificate, nowUnixMs);
  return certificateWarnings(certificate, nowUnixMs).map((text) => ({ text, hint: '', is_blocking }));
}
