// Validates request bodies and query strings, and translates them into changes for the core. Invalid input is thrown as
// AppError E_USAGE, E_HOST_NAME or E_UNKNOWN_SERVER.

import { isUtf8 } from 'node:buffer';
import type { Request, RequestHandler } from 'express';
import * as z from 'zod/mini';
import {
  MAX_MEMBERS,
  monitorId,
  serverId,
  type Change,
  type GroupSnapshot,
  type MonitorId,
  type PreviewedChange,
  type ServerId,
} from '../../../sentinel/index.js';
import type { HostChange } from '../../api/config.js';
import { REQUESTED_JOBS } from '../../api/job.js';
import { REQUESTED_STEPS } from '../../api/rotation.js';
import { AUTHORIZATION_QUERY, KEY_NAME } from '../../api/signed-request.js';
import type { Supervisor } from '../../api/supervisor.js';
import { ROLES } from '../../config/cluster/access.js';
import { permitSchema } from '../../config/permits.js';
import { BACKUP_NAME } from '../../engines/contract/jobs.js';
import { joinAddress, parseAddress, readHost, splitAddress } from '../../platform/endpoint/host-port.js';
import { MAX_REVISION_BYTES } from '../../config/cluster/revision.js';
import { AppError } from '../../platform/errors.js';
import { printable } from '../../platform/values/printable.js';
import { duration } from '../../platform/values/quantity.js';

export interface BodySchema<Body> {
  /** The error message of a field completes a sentence that begins with the field's name. */
  readonly schema: z.ZodMiniType<Body>;
  /** Shown in the reference, and as the hint of a validation error. */
  readonly example: string;
  /** Default: 64 KiB. */
  readonly maxBytes?: number;
  /** The fields that the audit log omits. */
  readonly secrets?: readonly string[];
  /** More specific hints, by field. */
  readonly hints?: Readonly<Record<string, string>>;
}

type BodyOf<Definition extends BodySchema<unknown>> = z.output<Definition['schema']>;

export function parseBody<Body>({ schema, example, hints }: BodySchema<Body>, body: unknown): Body {
  const result = schema.safeParse(body);
  if (result.success) return result.data;
  const { issues } = result.error;
  const hint = `Send ${example} with Content-Type: application/json.`;
  // A misspelled field is also a missing one, and its spelling is the more useful report.
  const [unknown] = issues.flatMap((issue) => (issue.code === 'unrecognized_keys' ? issue.keys : []));
  if (unknown !== undefined) throw new AppError('E_USAGE', `unknown field "${unknown.slice(0, 64)}"`, { hint });
  const field = issues[0]?.path[0];
  if (typeof field !== 'string') throw new AppError('E_USAGE', 'the body must be a JSON object', { hint });
  throw new AppError('E_USAGE', `"${field}" ${issues[0]?.message}`, { hint: hints?.[field] ?? hint });
}

/** The JSON parser would accept an empty body as `{}`, and silently replace invalid UTF-8. */
export function requireText(body: Buffer): void {
  if (body.length > 0 && isUtf8(body)) return;
  throw new AppError('E_USAGE', body.length === 0 ? 'the body is empty' : 'the body is not valid UTF-8', {
    hint: 'Send a JSON object, at least {}.',
  });
}

const addressField = z.string('must be an address');

function lineField(minLength: number, maxLength: number) {
  const error = `must be one line of at most ${maxLength} characters`;
  const isLine = (text: string) => text.length >= minLength && text.length <= maxLength && text === printable(text);
  return z.string(error).check(z.refine(isLine, error));
}

function durationField(min: string, max: string) {
  const kind = duration(min, max);
  const toMs = (input: unknown): number | null => {
    const reading = kind.read(input);
    return 'value' in reading ? reading.value : null;
  };
  return z.pipe(z.transform(toMs), z.number(`must be ${kind.form}`));
}

export const emptyBody = { schema: z.strictObject({}), example: '{}' };

export const serverBody = {
  schema: z.strictObject({
    /** The server whose diverged writes are discarded. */
    server: addressField,
  }),
  example: '{"server": "10.0.0.5"}',
};

const NOT_A_BACKUP = 'must be the ID of a backup, a time, or latest';
const backupField = z.string(NOT_A_BACKUP).check(z.regex(BACKUP_NAME, NOT_A_BACKUP));

export const jobBody = {
  schema: z.strictObject({
    /** `backup`, `verify`, `configuration` (the one stored with a backup) or `restart`. These need `admin`: `reinit`, and the steps of a restore, `prepare`, `save` and `load`. */
    kind: z.enum(REQUESTED_JOBS, `must be one of ${REQUESTED_JOBS.join(', ')}`),
    /** The ID of a backup. For `prepare` with pgBackRest, also `latest` or a time in UTC. */
    backup: z.optional(backupField),
    /** Takes a replica out of service even if the master needs it. */
    force: z.optional(z.boolean('must be true or false')),
    /** Only checks whether the job would start. */
    dry_run: z.optional(z.boolean('must be true or false')),
  }),
  example: '{"kind": "backup"}',
};

export const restoreBody = {
  schema: z.strictObject({
    /** The server that gets the new data, and becomes master. */
    server: addressField,
    /** The server whose present data is saved. */
    saved: addressField,
    /** As for the job `prepare`. Null if the server has the new data already. */
    backup: z.nullable(backupField),
    /** `saving` begins the restore, `loading` follows the job `save`, and `loaded` the job `load`. A forced failover to `server` comes next. */
    step: z.enum(['saving', 'loading', 'loaded'], 'must be saving, loading or loaded'),
  }),
  example: '{"server": "10.0.0.6", "saved": "10.0.0.5", "backup": null, "step": "saving"}',
};

export const pauseBody = {
  schema: z.strictObject({
    /** The length of the pause, from `1m` to `7d`. */
    for: durationField('1m', '7d'),
    /** One line of at most 256 characters. */
    reason: z.pipe(z.string('must be a string').check(z.trim()), lineField(1, 256)),
  }),
  example: '{"for": "30m", "reason": "new disks"}',
  hints: { for: 'For example: 30m', reason: 'For example: new disks' },
};

export const drainBody = {
  schema: z.pipe(
    z.strictObject({
      /** Who is draining the host. One line of at most 128 characters. */
      owner: z.prefault(lineField(1, 128), 'api'),
      /** One line of at most 4096 characters. */
      reason: z.prefault(lineField(0, 4096), ''),
      /** Overrides a drain by another owner. */
      force: z.prefault(z.boolean('must be true or false'), false),
    }),
    z.transform(({ owner, reason, force }) => ({ owner, reason, isForced: force })),
  ),
  example: '{"owner": "alice", "reason": "new kernel", "force": false}',
};

export const groupDrainBody = {
  schema: z.strictObject({
    /** Who is draining the host. One line of at most 128 characters. */
    owner: z.prefault(lineField(1, 128), 'api'),
    /** One line of at most 4096 characters. */
    reason: z.prefault(lineField(0, 4096), ''),
    /** Overrides a drain by another owner. */
    force: z.prefault(z.boolean('must be true or false'), false),
    /** The preferred successor. Ignored unless it is a [candidate](#placement). */
    to: z.optional(addressField),
  }),
  example: '{"owner": "alice", "to": "10.0.0.6"}',
};

export const rebalanceBody = {
  schema: z.strictObject({
    /** For a led group: the [candidate](#placement) to switch over to. Omit it for RabbitMQ. */
    to: z.optional(addressField),
  }),
  example: '{"to": "10.0.0.6"}',
};

const ORDER_ERROR = `must be a list of 1 to ${MAX_MEMBERS} addresses`;

export const orderBody = {
  schema: z.strictObject({
    /** The servers of the group, with the intended master first. */
    order: z
      .array(z.string(ORDER_ERROR), ORDER_ERROR)
      .check(z.minLength(1, ORDER_ERROR), z.maxLength(MAX_MEMBERS, ORDER_ERROR)),
  }),
  example: '{"order": ["10.0.0.6", "10.0.0.5", "10.0.0.7"]}',
};

export function orderChange(body: BodyOf<typeof orderBody>, { order }: GroupSnapshot): PreviewedChange {
  return { kind: 'order', order: body.order.map((text) => resolveServer(text, order)) };
}

const BYTES_ERROR = 'must be a whole number, 0 or more';

export const failoverBody = {
  schema: z.strictObject({
    /** How many bytes of acknowledged writes may be lost; none by default. The three fields are mutually exclusive. */
    accept_loss_bytes: z.optional(z.int(BYTES_ERROR).check(z.gte(0, BYTES_ERROR))),
    /** If the master is lost, promotes this server regardless of its data. */
    force: z.optional(addressField),
    /** Allows only a switchover, so the request is refused if the master is down. */
    planned: z.optional(z.literal(true, 'must be true')),
  }),
  example: '{"accept_loss_bytes": 0}',
  hints: {
    accept_loss_bytes: 'It is the number of bytes of acknowledged writes that may be lost; omit it to lose none.',
    planned: 'Omit it to allow a failover.',
    force: 'Send {"force": "10.0.0.6"}.',
  },
};

export function failoverChange(body: BodyOf<typeof failoverBody>, { order }: GroupSnapshot): PreviewedChange {
  if (Object.keys(body).length > 1) {
    throw new AppError('E_USAGE', '"accept_loss_bytes", "force" and "planned" are mutually exclusive', {
      hint: 'Send at most one of them.',
    });
  }
  if (body.force !== undefined) return { kind: 'force', server: resolveServer(body.force, order) };
  if (body.planned === true) return { kind: 'failover', acceptLossBytes: 0, isPlanned: true };
  return { kind: 'failover', acceptLossBytes: body.accept_loss_bytes ?? 0 };
}

export const addBody = {
  schema: z.partial(
    z.strictObject({
      /** A host with a server and a monitor. Exactly one of `host` and `arbiter` is required. */
      host: addressField,
      /** A host with a monitor but no server. */
      arbiter: addressField,
      /** The server before which the new one is placed in the order. */
      before: addressField,
    }),
  ),
  example: '{"host": "10.0.0.8", "before": "10.0.0.6"}',
};

/** The new monitor gets this monitor's RESP port. The server's port defaults to that of the other servers. */
export function addChange({ host, arbiter, before }: BodyOf<typeof addBody>, snapshot: GroupSnapshot): Change {
  const text = host ?? arbiter;
  if (text === undefined || (host !== undefined && arbiter !== undefined)) {
    throw new AppError('E_USAGE', 'exactly one of "host" and "arbiter" is required', {
      hint: 'Send {"host": "10.0.0.8"} or {"arbiter": "10.0.0.8"}.',
    });
  }
  const address = parseAddress(text);
  const monitor = monitorId(joinAddress(address.host, splitAddress(snapshot.self).port));
  if (host === undefined) return { kind: 'add', monitor, server: null, before: null };
  const server = serverId(joinAddress(address.host, address.port ?? usualPort(snapshot)));
  return { kind: 'add', monitor, server, before: serverAt(snapshot, before) };
}

export const nativeMemberBody = {
  schema: z.strictObject({
    /** `add` or `remove`. Send an addition to the monitor on the server's host, if there is one. */
    change: z.enum(['add', 'remove'], 'must be add or remove'),
    /** A server that the group lists. */
    server: addressField,
    /** Only checks the change, and lists its steps. */
    dry_run: z.optional(z.boolean('must be true or false')),
  }),
  example: '{"change": "add", "server": "10.0.0.8"}',
};

export const hostBody = {
  schema: z.strictObject({
    /** The host. The monitor of a new one must have the same `resp_port` as this one. */
    host: addressField,
  }),
  example: '{"host": "10.0.0.7"}',
};

/** Also matches a former member, so that the request can be repeated. */
export function removeChange({ host: text }: BodyOf<typeof hostBody>, snapshot: GroupSnapshot): Change {
  const { host } = parseAddress(text);
  const former = snapshot.former.findLast((each) => isOn(host, each.monitor) || isOn(host, each.server));
  return {
    kind: 'remove',
    monitor:
      monitorAt(snapshot, host) ?? former?.monitor ?? monitorId(joinAddress(host, splitAddress(snapshot.self).port)),
    server: serverAt(snapshot, text) ?? former?.server ?? null,
  };
}

export function hostChange(
  kind: 'add' | 'remove',
  body: BodyOf<typeof hostBody>,
  { monitor, cluster }: Supervisor,
): HostChange {
  const { host } = parseAddress(body.host);
  const known = cluster.hosts().find((each) => isOn(host, each.monitor))?.monitor;
  return { kind, monitor: monitorId(known ?? joinAddress(host, splitAddress(monitor).port)) };
}

const FLAG_ERROR = 'must be true or false';

export const removeMemberBody = {
  schema: z.strictObject({
    /** The host. */
    host: addressField,
    /** Accepts a removal that would end a guarantee. */
    force: z.prefault(z.boolean(FLAG_ERROR), false),
  }),
  example: '{"host": "10.0.0.7"}',
};

const NAME_ERROR = 'must be 1 to 64 letters, digits, dots, hyphens or underscores, and start with a letter or digit';
const PUBLIC_KEY_ERROR = 'must be 64 lowercase hex digits';
const SEALED_ERROR = 'must be a value that ts has sealed';
const nameField = z.string(NAME_ERROR).check(z.regex(KEY_NAME, NAME_ERROR));
const reasonField = z.prefault(lineField(0, 256), '');
const flagField = z.prefault(z.boolean(FLAG_ERROR), false);
const sealedField = z.string(SEALED_ERROR).check(z.regex(/^[\w-]{43}(\.[\w-]+){1,16}$/, SEALED_ERROR));

export const configBody = {
  schema: z.strictObject({
    /** The revision from which `configuration` was derived. If another one is in force, the result is `E_CONFLICT`. */
    base_revision: z.int(BYTES_ERROR).check(z.gte(0, BYTES_ERROR)),
    /** The whole configuration, as `GET /api/v1/config` returns it. `hosts` may be omitted, and cannot be changed. */
    configuration: z.looseObject({}, 'must be an object'),
    /** The name of the file that `configuration` comes from. It may then be partial, and is [merged](../guides/configuration.md#apply-a-file). */
    file: z.optional(lineField(0, 256)),
    /** With `file`: also removes or resets whatever the file does not list, and undoes commands. */
    prune: flagField,
    /** The groups and receivers that it adds get back the passwords and URLs that they had before their removal. */
    rollback: flagField,
    /** The password of a group, or the URL of a receiver, as `ts` encrypts it. */
    credential: z.optional(sealedField),
    /** Root's signature for the servers and addresses that it adds, as `ts` makes it. */
    permit: z.optional(permitSchema),
    /** For the history. One line of at most 256 characters. */
    reason: reasonField,
    /** Accepts a change that would stop writes or end a guarantee. */
    force: flagField,
    /** Confirms a change that weakens durability, fencing or backups. */
    yes: flagField,
    /** Validates the change on all reachable hosts, but does not store it. */
    dry_run: flagField,
  }),
  example: '{"base_revision": 4, "configuration": {"groups": []}}',
  maxBytes: MAX_REVISION_BYTES,
  // A refused configuration may contain a password. The history has the changes of an accepted one.
  secrets: ['configuration', 'credential', 'permit'],
};

export const createKeyBody = {
  schema: z.strictObject({
    /** Unique among the keys. At most 64 letters, digits, dots, hyphens and underscores. */
    name: nameField,
    /** What the key may do. */
    role: z.enum(ROLES, 'must be read, operate or admin'),
    /** How long it is valid, from `1s` to `3650d`. By default it does not expire. */
    expires: z.optional(durationField('1s', '3650d')),
    /** An Ed25519 public key, in hex. */
    public_key: z.string(PUBLIC_KEY_ERROR).check(z.regex(/^[0-9a-f]{64}$/, PUBLIC_KEY_ERROR)),
    /** For the history. One line of at most 256 characters. */
    reason: reasonField,
    /** Validates the change, but does not store it. */
    dry_run: flagField,
  }),
  example: `{"name": "alice", "role": "operate", "expires": "90d", "public_key": "${'5e'.repeat(32)}"}`,
  hints: { name: 'For example: alice', role: 'For example: operate', expires: 'For example: 90d' },
};

export const revokeKeyBody = {
  schema: z.strictObject({
    /** The name of the key. */
    name: nameField,
    /** For the history. One line of at most 256 characters. */
    reason: reasonField,
    /** Validates the change, but does not store it. */
    dry_run: flagField,
  }),
  example: '{"name": "alice"}',
  hints: { name: 'See ts key list.' },
};

export const anonymousBody = {
  schema: z.strictObject({
    /** Whether clients without credentials may read. */
    anonymous: z.enum(['allow', 'deny'], 'must be allow or deny'),
    /** For the history. One line of at most 256 characters. */
    reason: reasonField,
    /** Validates the change, but does not store it. */
    dry_run: flagField,
  }),
  example: '{"anonymous": "deny"}',
  hints: { anonymous: 'For example: deny' },
};

export const releaseBody = {
  schema: z.strictObject({
    /** Omit it to release all groups. */
    group: z.optional(z.string('must be the name of a group')),
    /** For the history. One line of at most 256 characters. */
    reason: reasonField,
    /** Proceeds although a host or server is unreachable, or although clients would lose an address or a master. */
    force: flagField,
    /** Describes the release, but changes nothing. */
    dry_run: flagField,
  }),
  example: '{"group": "telemetry"}',
};

export const finishBody = {
  schema: z.strictObject({
    /** For the history. One line of at most 256 characters. */
    reason: reasonField,
    /** Checks all hosts, but changes nothing. */
    dry_run: flagField,
  }),
  example: '{"dry_run": true}',
};

export const rotateBody = {
  schema: z.strictObject({
    /** The group whose password is rotated. Omit it for the cluster secret. */
    group: z.optional(z.string('must be the name of a group')),
    /** The last [step](../guides/secret.md#how-a-rotation-works) to take. Only `add` begins a rotation. */
    step: z.enum(REQUESTED_STEPS, 'must be add, prefer or finish'),
    /** The new value, as `ts` encrypts it. By default one is generated. */
    sealed: z.optional(sealedField),
    /** Checks all hosts, but changes nothing. */
    dry_run: flagField,
  }),
  example: '{"group": "telemetry", "step": "add"}',
};

const hexField = (digits: number) => {
  const error = `must be ${digits} lowercase hex digits`;
  return z.string(error).check(z.regex(new RegExp(`^[0-9a-f]{${digits}}$`), error));
};
const HOSTS_ERROR = `must be a whole number from 1 to ${MAX_MEMBERS}`;
const PORTS_ERROR = 'must be a list of at most 1000 ports';
const HOST_ERROR = 'must be a host name or an IP address';

export const invitationBody = {
  schema: z.strictObject({
    /** Derived from the token; 64 hex digits. */
    key: hexField(64),
    /** What a new host needs, as `ts invite` encrypts it. */
    content: z.string(SEALED_ERROR),
    /** How many hosts may join. */
    hosts: z.int(HOSTS_ERROR).check(z.gte(1, HOSTS_ERROR), z.lte(MAX_MEMBERS, HOSTS_ERROR)),
    /** How long it is valid, from `1s` to `30d`. */
    expires: durationField('1s', '30d'),
  }),
  example: `{"key": "${'5e'.repeat(32)}", "content": "3q2-7w", "hosts": 2, "expires": "1h"}`,
  maxBytes: 4 * 1024 * 1024,
  secrets: ['key', 'content'],
};

export const joinBody = {
  schema: z.strictObject({
    /** `offer` fetches the invitation; `probe` tests `ports`; `reserve` holds one of the token's places for a minute; `finish` counts a host that has joined. */
    step: z.enum(['offer', 'probe', 'reserve', 'finish'], 'must be offer, probe, reserve or finish'),
    /** Identifies the invitation; 16 hex digits. */
    invitation: hexField(16),
    /** The joining host. */
    host: z.string(HOST_ERROR).check(z.refine((host) => readHost(host) === host, HOST_ERROR)),
    /** Its ports, to which the monitor tries to connect. */
    ports: z
      .array(z.int(PORTS_ERROR).check(z.gte(1, PORTS_ERROR), z.lte(65_535, PORTS_ERROR)), PORTS_ERROR)
      .check(z.maxLength(1000, PORTS_ERROR)),
    /** An X25519 key in base64url, for which the response is encrypted. */
    public_key: z.string('must be a string'),
    /** An HMAC-SHA256 of the request with the invitation's key, in hex. */
    proof: hexField(64),
  }),
  example: `{"step": "offer", "invitation": "${'5e'.repeat(8)}", "host": "10.0.0.6", "ports": [], "public_key": "3q2-7w", "proof": "${'5e'.repeat(32)}"}`,
  secrets: ['proof', 'public_key'],
};

function usualPort({ order }: GroupSnapshot): number {
  const ports = [...new Set(order.map((server) => splitAddress(server).port))];
  const [only] = ports;
  if (only !== undefined && ports.length === 1) return only;
  throw new AppError('E_USAGE', 'the servers of this group have several ports', { hint: 'Use HOST:PORT.' });
}

function monitorAt({ monitors }: GroupSnapshot, host: string): MonitorId | null {
  return monitors.find(({ monitor }) => isOn(host, monitor))?.monitor ?? null;
}

function serverAt({ order }: GroupSnapshot, text: string | undefined): ServerId | null {
  if (text === undefined) return null;
  const { host, port } = parseAddress(text);
  return order.find((server) => isOn(host, server) && (port === null || splitAddress(server).port === port)) ?? null;
}

function isOn(host: string, id: string | null): boolean {
  return id !== null && splitAddress(id).host === host;
}

/** The port may be omitted if the host has exactly one server. A full address is checked later, by the core. */
export function resolveServer(text: string, servers: readonly ServerId[]): ServerId {
  const { host, port } = parseAddress(text);
  if (port !== null) return serverId(joinAddress(host, port));
  const candidates = servers.filter((server) => splitAddress(server).host === host);
  const [only] = candidates;
  if (candidates.length > 1) {
    throw new AppError('E_UNKNOWN_SERVER', `${host} has several servers: ${candidates.join(', ')}`, {
      hint: 'Add the port.',
    });
  }
  if (only === undefined) {
    throw new AppError('E_UNKNOWN_SERVER', `${host} is not a server of this group`, {
      hint: `Its servers are ${servers.join(', ')}.`,
    });
  }
  return only;
}

export function queryOf({ originalUrl }: Pick<Request, 'originalUrl'>): URLSearchParams {
  return new URLSearchParams(originalUrl.split('?', 2)[1]);
}

/** Rejects unknown and repeated query parameters, so that a typo cannot yield a plausible response. */
export function allowQueryKeys(known: readonly string[]): RequestHandler {
  return (request, _response, next) => {
    const keys = [...queryOf(request).keys()];
    const wrong = keys.find((key, index) => !known.includes(key) || keys.indexOf(key) !== index);
    if (wrong === undefined) return next();
    const problem = known.includes(wrong) ? 'duplicate' : 'unknown';
    throw new AppError('E_USAGE', `${problem} query parameter "${wrong.slice(0, 64)}"`, {
      hint: known.length === 0 ? 'This path takes no parameters.' : `Valid parameters: ${known.join(', ')}.`,
    });
  };
}

const DEFAULT_LIMIT = 100;
/** A longer response would block the event loop for too long. */
const MAX_LIMIT = 1000;

export const LIMIT_QUERY = {
  limit: `How many of the latest entries to return: ${DEFAULT_LIMIT} by default, and at most ${MAX_LIMIT}.`,
};

export function limitOf(request: Request): number {
  const limit = queryOf(request).get('limit') ?? String(DEFAULT_LIMIT);
  if (/^[1-9]\d{0,5}$/.test(limit)) return Math.min(Number(limit), MAX_LIMIT);
  throw new AppError('E_USAGE', `invalid limit "${limit.slice(0, 64)}"`, {
    hint: 'Use a positive integer, as in ?limit=100.',
  });
}

export const STREAM_QUERY = {
  [AUTHORIZATION_QUERY]: 'A signed `Authorization` header, for browsers. The signed path has no query.',
};

export function queriedHost(request: Request): string {
  return parseBody(hostBody, Object.fromEntries(queryOf(request))).host;
}

export const PREVIEW_QUERY = {
  order: 'Previews `PUT .../order` with these comma-separated servers.',
  accept_loss_bytes: 'Previews a failover that may lose this many bytes.',
  force: 'Previews the forced promotion of this server.',
  reset: 'Previews `POST .../members/reset`. Takes no value.',
  planned: 'Previews a switchover. Takes no value.',
};

/** The query mirrors the body of the change. An empty query means a failover without data loss. */
export function previewedChange(request: Request, snapshot: GroupSnapshot): PreviewedChange {
  const { order, reset, planned, force, accept_loss_bytes: bytes = '0' } = Object.fromEntries(queryOf(request));
  if (order !== undefined) return orderChange(parseBody(orderBody, { order: order.split(',') }), snapshot);
  if (reset !== undefined) return { kind: 'reset' };
  if (planned !== undefined) return failoverChange({ planned: true }, snapshot);
  const body = force === undefined ? { accept_loss_bytes: /^\d+$/.test(bytes) ? Number(bytes) : bytes } : { force };
  return failoverChange(parseBody(failoverBody, body), snapshot);
}
