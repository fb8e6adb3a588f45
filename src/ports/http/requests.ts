// Validates request bodies and query strings, and translates them into changes for the core. Invalid input is thrown as
// AppError E_USAGE, E_HOST_NAME or E_UNKNOWN_SERVER.

import { isUtf8 } from 'node:buffer';
import type { Request, RequestHandler } from 'express';
import * as z from 'zod/mini';
import { MAX_MEMBERS, type GroupSnapshot, type PreviewedChange } from '../../../sentinel/index.js';
import { REQUESTED_JOBS } from '../../api/job.js';
import { resolveServer } from '../../api/member-changes.js';
import { OPERATION_KINDS } from '../../api/operation.js';
import { AUTHORIZATION_QUERY, KEY_NAME } from '../../api/signed-request.js';
import { ROLES } from '../../config/cluster/access.js';
import { permitSchema } from '../../config/permits.js';
import { BACKUP_NAME } from '../../engines/contract/jobs.js';
import { readHost } from '../../platform/endpoint/host-port.js';
import { MAX_REVISION_BYTES } from '../../config/cluster/revision.js';
import { AppError } from '../../platform/errors.js';
import { printable } from '../../platform/values/printable.js';
import { duration } from '../../platform/values/quantity.js';
import { readIsoTime } from '../../platform/values/times.js';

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

const FLAG_ERROR = 'must be true or false';
const yesField = z.prefault(z.union([z.boolean(), z.string()], FLAG_ERROR), false);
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
    /** `backup`, `verify`, or `configuration` for the one that is stored with a backup. */
    kind: z.enum(REQUESTED_JOBS, `must be one of ${REQUESTED_JOBS.join(', ')}`),
    /** The ID of a backup. */
    backup: z.optional(backupField),
    /** Only checks whether the job would start. */
    dry_run: z.optional(z.boolean('must be true or false')),
  }),
  example: '{"kind": "backup"}',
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

const ORDER_ERROR = `must be a list of 1 to ${MAX_MEMBERS} addresses`;

export const orderBody = {
  schema: z.strictObject({
    /** The servers of the group, with the intended master first. */
    order: z
      .array(z.string(ORDER_ERROR), ORDER_ERROR)
      .check(z.minLength(1, ORDER_ERROR), z.maxLength(MAX_MEMBERS, ORDER_ERROR)),
    /** [Confirms](#confirmations) what a switchover would discard. */
    yes: yesField,
  }),
  example: '{"order": ["10.0.0.6", "10.0.0.5", "10.0.0.7"]}',
};

export function orderChange(body: BodyOf<typeof orderBody>, { order }: GroupSnapshot): PreviewedChange {
  return { kind: 'order', order: body.order.map((text) => resolveServer(text, order)) };
}

const BYTES_ERROR = 'must be a whole number, 0 or more';

export const failoverBody = {
  schema: z.strictObject({
    /** How many bytes of acknowledged writes may be lost; none by default. This field, `force` and `planned` are mutually exclusive. */
    accept_loss_bytes: z.optional(z.int(BYTES_ERROR).check(z.gte(0, BYTES_ERROR))),
    /** If the master is lost, promotes this server regardless of its data. */
    force: z.optional(addressField),
    /** Allows only a switchover, so the request is refused if the master is down. */
    planned: z.optional(z.literal(true, 'must be true')),
    /** [Confirms](#confirmations) what a switchover would discard. */
    yes: yesField,
  }),
  example: '{"accept_loss_bytes": 0}',
  hints: {
    accept_loss_bytes: 'It is the number of bytes of acknowledged writes that may be lost; omit it to lose none.',
    planned: 'Omit it to allow a failover.',
    force: 'Send {"force": "10.0.0.6"}.',
  },
};

export function failoverChange(
  { yes: _yes, ...body }: Partial<BodyOf<typeof failoverBody>>,
  { order }: GroupSnapshot,
): PreviewedChange {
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

export const hostBody = {
  schema: z.strictObject({
    /** The host. The monitor of a new one must have the same `resp_port` as this one. */
    host: addressField,
  }),
  example: '{"host": "10.0.0.7"}',
};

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
    /** [Confirms](#confirmations) a change that weakens durability, fencing or backups. */
    yes: yesField,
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

export const finishBody = {
  schema: z.strictObject({
    /** For the history. One line of at most 256 characters. */
    reason: reasonField,
    /** Checks all hosts, but changes nothing. */
    dry_run: flagField,
  }),
  example: '{"dry_run": true}',
};

const switchField = z.optional(z.boolean(FLAG_ERROR));
const wholeField = (min: number, max: number) => {
  const error = `must be a whole number from ${min} to ${max}`;
  return z.int(error).check(z.gte(min, error), z.lte(max, error));
};
const TIME_ERROR = 'must be a time in ISO 8601';

export const operationBody = {
  schema: z.strictObject({
    /** One of the [kinds of operations](../concepts/operations.md#kinds). A field that does not apply to it is refused. */
    kind: z.enum(OPERATION_KINDS, `must be one of ${OPERATION_KINDS.join(', ')}`),
    /** It may be omitted if there is only one. For `rotate`, omitting it selects the cluster secret; for `release` and the changes of hosts, all groups. */
    group: z.optional(z.string('must be the name of a group')),
    /** The host or server that it concerns. For `switchover`, the new master. */
    host: z.optional(addressField),
    /** For `replace-host`: the host that takes its place. */
    new_host: z.optional(addressField),
    /** For `set-servers`: all servers of the group, with the intended master first. */
    servers: z.optional(orderBody.schema.shape.order),
    /** For `add-host`: the host gets no servers. */
    arbiter: switchField,
    /** For `restore`: the ID of a backup, `latest`, or with pgBackRest a time in UTC. */
    backup: z.optional(backupField),
    /** For `restore`: also restores the group's shared settings. */
    settings: switchField,
    /** For `restore`, with pgBackRest: overwrites the data of a replica, and needs no room for a second copy. */
    delta: switchField,
    /** For `restart`: restarts the master without a switchover. */
    in_place: switchField,
    /** For `switchover`, which requires it: when to begin, in ISO 8601. */
    at: z.optional(z.pipe(z.pipe(z.string(TIME_ERROR), z.transform(readIsoTime)), z.number(TIME_ERROR))),
    /** For `drain` and `undrain`: the owner of the drain. One line of at most 128 characters; `api` by default. */
    owner: z.optional(lineField(1, 128)),
    /** For `drain` and `release`. One line of at most 256 characters. */
    reason: z.optional(lineField(0, 256)),
    /** For `drain`, `undrain`, `rolling` and `rebalance`: how many groups change at a time; 16 by default, and at most 32. */
    parallel: z.optional(wholeField(1, 32)),
    /** For the same kinds: evens out the masters. */
    spread: switchField,
    /** For `rolling`: continues where the latest one has stopped. */
    resume: switchField,
    /** For `rolling`: stops all hosts first. */
    full_stop: switchField,
    /** For `rotate`: the new value, as `ts` encrypts it. By default one is generated. */
    sealed: z.optional(sealedField),
    /** For `rotate`: stops accepting the old password. */
    finish: switchField,
    /** How many seconds a step may wait for servers or hosts; 600 by default. */
    timeout: z.optional(wholeField(0, 9_999_999)),
    /** Accepts a risk, as `--force` of the command does. */
    force: switchField,
    /** [Confirms](#confirmations) what it would discard. */
    yes: yesField,
    /** Returns the plan, but submits nothing. */
    dry_run: flagField,
  }),
  example: '{"kind": "drain", "host": "10.0.0.5", "owner": "alice"}',
  secrets: ['sealed'],
};

export const cancelBody = {
  schema: z.strictObject({
    /** Ends it at once, without waiting for its step or undoing anything. */
    force: flagField,
    /** Returns the operation as a cancellation would leave it, but changes nothing. */
    dry_run: flagField,
  }),
  example: '{"force": false}',
};

export const continueBody = {
  schema: z.strictObject({
    /** The step that waits for the command. */
    step: wholeField(1, 10_000),
    /** Any text of at most 64 characters that identifies this client. Another is refused until it has been silent for 15 s. */
    client: lineField(1, 64),
    /** The command has not ended. Send this before you start it, and then every 5 s. */
    is_running: switchField,
    /** Why the command has failed, which ends the operation. Omit it after a success. */
    problem: z.optional(lineField(1, 1000)),
  }),
  example: '{"step": 2, "client": "deploy-17"}',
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
    /** An HMAC-SHA256 of `key` and `content` with the private key of this monitor's certificate, in hex. */
    proof: hexField(64),
  }),
  example: `{"key": "${'5e'.repeat(32)}", "content": "3q2-7w", "hosts": 2, "expires": "1h", "proof": "${'5e'.repeat(32)}"}`,
  maxBytes: 4 * 1024 * 1024,
  secrets: ['key', 'content', 'proof'],
};

export const joinBody = {
  schema: z.strictObject({
    /** `offer` takes one of the token's places, and fetches the invitation; `probe` tests `ports`; `finish` closes the place of a host that has joined. */
    step: z.enum(['offer', 'probe', 'finish'], 'must be offer, probe or finish'),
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
