import {
  MAX_MEMBERS,
  serverId,
  type Position,
  type ServerId,
  type ServerReport,
  type Upstream,
} from '../../../../sentinel/index.js';
import { canonicalHost, joinAddress, readAddress } from '../../../platform/endpoint/host-port.js';
import { faultyFailure, type Failure } from '../connection/failure.js';
import { parsePairs, parseWhole, type InfoFields } from '../connection/info.js';

/** Redis' own default. */
export const DEFAULT_PRIORITY = 100;

const NO_HISTORY = /^0*$/;

/** What `INFO replication` does not tell. */
export interface ReportContext {
  readonly instance: string;
  /** For a master: INFO does not show its priority. */
  readonly priority: number;
}

/** The part of a report that `INFO replication` contains. */
export type ReplicationReport = Omit<ServerReport, 'isFenced' | 'refusal' | 'shortage' | 'hasData'>;

/** Reads the fields of `INFO replication`. Values that Redis never sends are a fault, and are not passed on. */
export function reportOf(fields: InfoFields, context: ReportContext): ReplicationReport | Failure {
  const strange = strangeField(fields);
  if (strange !== null) return faultyFailure('other-engine', `answers INFO with "${strange}", which no Redis does`);
  const role = fields.get('role');
  if (role === 'master') return masterReport(fields, context);
  if (role === 'slave') return replicaReport(fields, context);
  return faultyFailure('other-engine', 'answers INFO without telling its role');
}

/** -1 stands for an offset that is not known. */
const OFFSET = /^(?:-1|\d{1,16})$/;
const HISTORY = /^[0-9a-f]{40}$/;

/** The format of fields that are compared with other servers, sent to other monitors and kept on disk. */
const FORMS: readonly (readonly [field: string, form: RegExp])[] = [
  ['master_replid', HISTORY],
  ['master_replid2', HISTORY],
  ['master_repl_offset', OFFSET],
  ['slave_repl_offset', OFFSET],
  ['second_repl_offset', OFFSET],
  ['slave_priority', /^\d{1,10}$/],
];

/** The first field with a wrong format. */
function strangeField(fields: InfoFields): string | null {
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
    upstream: upstreamOf(fields),
    replicas: [],
  };
}

function positionOf(fields: InfoFields, offsetField: string): Position | null {
  const lineage = fields.get('master_replid');
  const offset = parseWhole(fields.get(offsetField));
  if (lineage === undefined || NO_HISTORY.test(lineage) || offset === null || offset < 0) return null;
  return { lineage, offset, ancestors: parentOf(fields) };
}

/** Redis names only the nearest ancestor, with the first offset that is no longer shared; the fork is one before it. */
function parentOf(fields: InfoFields): Position['ancestors'] {
  const lineage = fields.get('master_replid2') ?? '';
  const second = parseWhole(fields.get('second_repl_offset'));
  if (NO_HISTORY.test(lineage) || second === null || second < 1) return [];
  return [{ lineage, forkOffset: second - 1 }];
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

/** A replica that has not told its port yet reports 0 and cannot be reached. */
function replicasOf(fields: InfoFields, isWanted: (pairs: InfoFields) => boolean = () => true): readonly ServerId[] {
  const replicas = new Set<ServerId>();
  for (const [name, value] of fields) {
    if (!/^slave\d+$/.test(name)) continue;
    const pairs = parsePairs(value);
    const replica = serverOf(pairs.get('ip'), pairs.get('port'));
    if (replica !== null && isWanted(pairs) && replicas.size < MAX_MEMBERS) replicas.add(replica);
  }
  return [...replicas];
}

/**
 * With `REPLICAOF` a replica can be told to follow a text that is no address. The report must still show that it
 * follows another server, so that this is corrected. No resolver knows the name (RFC 6761).
 */
const NO_ADDRESS = serverId('not-an-address.invalid:6379');

/** Null when no server can have such an address. */
function serverOf(host = '', port = ''): ServerId | null {
  const id = joinAddress(canonicalHost(host) ?? host, port);
  return readAddress(id) === null ? null : serverId(id);
}
