// Converts `INFO replication` into a server report.

import {
  MAX_MEMBERS,
  serverId,
  type Position,
  type ServerId,
  type ServerReport,
  type Upstream,
} from '../../../../sentinel/index.js';
import { joinAddress, readAddress, readHost } from '../../../platform/endpoint/host-port.js';
import { faultyFailure, type Failure } from '../connection/failure.js';
import { copyOf, parsePairs, parseWhole, type InfoFields } from '../connection/info.js';

/** Redis' own default. */
export const DEFAULT_PRIORITY = 100;

const NO_LINEAGE = /^0*$/;

/** Values that `INFO replication` does not contain. */
export interface ReportContext {
  readonly instance: string;
  /** For a master: INFO does not show its priority. */
  readonly priority: number;
}

/** The part of a report that `INFO replication` contains. */
export type ReplicationReport = Omit<ServerReport, 'isFenced' | 'refusal' | 'shortage' | 'hasData'>;

/** Values that Redis would never send are reported as a fault instead of being passed on. */
export function reportOf(fields: InfoFields, context: ReportContext): ReplicationReport | Failure {
  const invalid = invalidField(fields);
  if (invalid !== null) return faultyFailure('other-engine', `returned an invalid INFO field: "${invalid}"`);
  const role = fields.get('role');
  if (role === 'master') return masterReport(fields, context);
  if (role === 'slave') return replicaReport(fields, context);
  return faultyFailure('other-engine', 'does not report its role in INFO');
}

/** -1 means unknown. */
const OFFSET = /^(?:-1|\d{1,16})$/;
const REPLICATION_ID = /^[0-9a-f]{40}$/;

/** These fields are validated because they are compared, sent to other monitors and persisted. */
const FORMS: readonly (readonly [field: string, form: RegExp])[] = [
  ['master_replid', REPLICATION_ID],
  ['master_replid2', REPLICATION_ID],
  ['master_repl_offset', OFFSET],
  ['slave_repl_offset', OFFSET],
  ['second_repl_offset', OFFSET],
  ['slave_priority', /^\d{1,10}$/],
];

function invalidField(fields: InfoFields): string | null {
  for (const [field, form] of FORMS) {
    const value = fields.get(field);
    if (value !== undefined && !form.test(value)) return `${field}:${value}`;
  }
  return null;
}

function masterReport(fields: InfoFields, context: ReportContext): ReplicationReport {
  return {
    kind: 'answered',
    role: 'master',
    instance: context.instance,
    position: positionOf(fields, 'master_repl_offset'),
    priority: context.priority,
    upstream: null,
    replicas: replicasOf(fields),
  };
}

function replicaReport(fields: InfoFields, context: ReportContext): ReplicationReport {
  return {
    kind: 'answered',
    role: 'replica',
    instance: context.instance,
    position: positionOf(fields, 'slave_repl_offset'),
    priority: parseWhole(fields.get('slave_priority')) ?? DEFAULT_PRIORITY,
    ...(fields.get('replica_announced') === '0' && { isUnannounced: true }),
    upstream: upstreamOf(fields),
    replicas: [],
  };
}

function positionOf(fields: InfoFields, offsetField: string): Position | null {
  const lineage = fields.get('master_replid');
  const offset = parseWhole(fields.get(offsetField));
  if (lineage === undefined || NO_LINEAGE.test(lineage) || offset === null || offset < 0) return null;
  return { lineage: copyOf(lineage), offset, ancestors: parentOf(fields) };
}

/** Redis reports only the nearest ancestor, with the first offset that is not shared; the fork is one before it. */
function parentOf(fields: InfoFields): Position['ancestors'] {
  const lineage = fields.get('master_replid2') ?? '';
  const second = parseWhole(fields.get('second_repl_offset'));
  if (NO_LINEAGE.test(lineage) || second === null || second < 1) return [];
  return [{ lineage: copyOf(lineage), forkOffset: second - 1 }];
}

function upstreamOf(fields: InfoFields): Upstream {
  const isLinked = fields.get('master_link_status') === 'up';
  return {
    master: serverOf(fields.get('master_host'), fields.get('master_port')) ?? NO_ADDRESS,
    isLinked,
    downMs: isLinked ? 0 : downMsOf(fields),
    isSyncing: fields.get('master_sync_in_progress') === '1',
  };
}

function downMsOf(fields: InfoFields): number | null {
  const seconds = parseWhole(fields.get('master_link_down_since_seconds'));
  return seconds === null || seconds < 0 ? null : seconds * 1000;
}

/** The replicas that a master counts for `min-replicas-to-write`. */
export function countedReplicasOf(fields: InfoFields, maxLagSeconds: number): readonly ServerId[] {
  return replicasOf(fields, (pairs) => pairs.get('state') === 'online' && Number(pairs.get('lag')) <= maxLagSeconds);
}

/** Skips replicas that have not announced their port yet, which appear with port 0. */
function replicasOf(fields: InfoFields, isWanted: (pairs: InfoFields) => boolean = () => true): readonly ServerId[] {
  const replicas = new Set<ServerId>();
  for (const [name, value] of fields) {
    if (!name.startsWith('slave') || !/^slave\d+$/.test(name)) continue;
    const pairs = parsePairs(value);
    const replica = serverOf(pairs.get('ip'), pairs.get('port'));
    if (replica !== null && isWanted(pairs) && replicas.size < MAX_MEMBERS) replicas.add(replica);
  }
  return [...replicas];
}

/**
 * REPLICAOF accepts strings that are not addresses. The report must still show that the replica follows something else,
 * so that it is corrected. This name never resolves (RFC 6761).
 */
const NO_ADDRESS = serverId('not-an-address.invalid:6379');

/** Null if the address is invalid. */
export function serverOf(host = '', port = ''): ServerId | null {
  const id = joinAddress(readHost(host) ?? host, port);
  return readAddress(id) === null ? null : serverId(id);
}
