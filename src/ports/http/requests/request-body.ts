import { isUtf8 } from 'node:buffer';
import type { NextFunction, Request, Response } from 'express';
import { MAX_MEMBERS, type PreviewedChange, type ServerId } from '../../../../sentinel/index.js';
import type { DrainClaim } from '../../../api/supervisor.js';
import { AppError } from '../../../platform/errors.js';
import { duration } from '../../../platform/values/quantity.js';
import { printable } from '../../../platform/values/printable.js';
import { resolveServer } from './resolve-server.js';

/** Reads `{"order": ["10.0.0.5", ...]}`. Throws AppError E_USAGE. */
export function readOrder(body: unknown): readonly string[] {
  const order = readField(body, 'order', '{"order": ["10.0.0.5", "10.0.0.6"]}');
  const isList = Array.isArray(order) && order.length > 0 && order.length <= MAX_MEMBERS;
  if (!isList || !order.every((item): item is string => typeof item === 'string')) {
    throw new AppError('E_USAGE', `"order" must be a list of 1 to ${MAX_MEMBERS} addresses`, {
      hint: 'Send {"order": ["10.0.0.5", "10.0.0.6"]}; the first becomes master.',
    });
  }
  return order;
}

/** Reads `{"server": "10.0.0.5"}`. Throws AppError E_USAGE. */
export function readServer(body: unknown): string {
  const server = readField(body, 'server', '{"server": "10.0.0.5"}');
  if (typeof server === 'string') return server;
  throw new AppError('E_USAGE', '"server" must be an address', { hint: 'Send {"server": "10.0.0.5"}.' });
}

/** Reads `{"force": "10.0.0.6"}`, `{"planned": true}` or `{"accept_loss_bytes": 0}`. Throws AppError E_USAGE or E_UNKNOWN_SERVER. */
export function readFailover(body: unknown, servers: readonly ServerId[]): PreviewedChange {
  if (readFields(body, null, '{}').has('planned')) {
    if (readField(body, 'planned', '{"planned": true}') === true)
      return { kind: 'failover', acceptLossBytes: 0, isPlanned: true };
    throw new AppError('E_USAGE', '"planned" must be true', { hint: 'Omit it to allow a failover.' });
  }
  if (!readFields(body, null, '{}').has('force'))
    return { kind: 'failover', acceptLossBytes: readAcceptLossBytes(body) };
  const address = readText(body, ['force'], '{"force": "10.0.0.6"}').get('force') ?? '';
  return { kind: 'force', server: resolveServer(address, servers) };
}

function readAcceptLossBytes(body: unknown): number {
  const bytes = readField(body, 'accept_loss_bytes', '{"accept_loss_bytes": 0}');
  if (bytes === undefined) return 0;
  if (typeof bytes === 'number' && Number.isSafeInteger(bytes) && bytes >= 0) return bytes;
  throw new AppError('E_USAGE', '"accept_loss_bytes" must be a whole number, 0 or more', {
    hint: 'It is how many bytes of acknowledged writes may be lost; leave it out to lose none.',
  });
}

/** Reads `{"for": "30m", "reason": "new disks"}`. Throws AppError E_USAGE. */
export function readPause(body: unknown): { readonly forMs: number; readonly reason: string } {
  const texts = readText(body, ['for', 'reason'], PAUSE_SAMPLE);
  const length = pauseLength.read(texts.get('for'));
  const reason = (texts.get('reason') ?? '').trim();
  if (!('value' in length))
    throw new AppError('E_USAGE', `"for" must be ${pauseLength.form}`, { hint: 'For example: 30m' });
  const isLine = reason !== '' && reason === printable(reason);
  if (isLine && reason.length <= LONGEST_REASON) return { forMs: length.value, reason };
  throw new AppError('E_USAGE', `"reason" must be one line of at most ${LONGEST_REASON} characters`, {
    hint: 'For example: new disks',
  });
}

const PAUSE_SAMPLE = '{"for": "30m", "reason": "new disks"}';
const pauseLength = duration('1m', '7d');
/** In characters. */
const LONGEST_REASON = 256;

/** Reads `{"owner": "alice", "reason": "new kernel", "force": true}`; each may be left out. Throws AppError E_USAGE. */
export function readDrainClaim(body: unknown): DrainClaim {
  const sample = '{"owner": "alice", "reason": "new kernel"}';
  const given = Object.fromEntries(readFields(body, ['owner', 'reason', 'force'], sample));
  const { owner = 'api', reason = '', force = false } = given;
  const isLine = (text: unknown, longest: number): text is string =>
    typeof text === 'string' && text === printable(text) && text.length <= longest;
  if (isLine(owner, 128) && owner !== '' && isLine(reason, 4096) && typeof force === 'boolean') {
    return { owner, reason, isForced: force };
  }
  throw new AppError('E_USAGE', '"owner" and "reason" must be one line each, and "force" true or false', {
    hint: `Send ${sample}.`,
  });
}

/** Reads texts by these names; each may be left out. Throws AppError E_USAGE. */
export function readText(body: unknown, names: readonly string[], sample: string): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  for (const [name, value] of readFields(body, names, sample)) {
    if (typeof value !== 'string') {
      throw new AppError('E_USAGE', `"${name}" must be a text`, { hint: `Send ${sample}.` });
    }
    texts.set(name, value);
  }
  return texts;
}

/** For requests without any choice. Throws AppError E_USAGE for any field. */
export function readNothing(body: unknown): void {
  readFields(body, [], '{}');
}

/** For the parser of the body, which would take an empty one as `{}`, and replace invalid characters. Throws AppError E_USAGE. */
export function requireText(body: Buffer): void {
  if (body.length > 0 && isUtf8(body)) return;
  throw new AppError('E_USAGE', body.length === 0 ? 'the body is empty' : 'the body is not valid UTF-8', {
    hint: 'Send a JSON object, at least {}.',
  });
}

/** Every change has a body in JSON, so that no web page of another origin can ask for one. Throws AppError E_USAGE. */
export function requireObject(request: Request, _response: Response, next: NextFunction): void {
  readFields(request.body, null, '{}');
  next();
}

function readField(body: unknown, field: string, sample: string): unknown {
  return readFields(body, [field], sample).get(field);
}

/** `names`: the allowed fields; with null every field is allowed. */
function readFields(body: unknown, names: readonly string[] | null, sample: string): ReadonlyMap<string, unknown> {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) {
    throw new AppError('E_USAGE', 'the body must be a JSON object', {
      hint: `Send ${sample} with Content-Type: application/json.`,
    });
  }
  const unknown = names === null ? undefined : Object.keys(body).find((key) => !names.includes(key));
  if (unknown !== undefined) {
    throw new AppError('E_USAGE', `unknown field "${unknown.slice(0, 64)}"`, { hint: `Send ${sample}.` });
  }
  return new Map(Object.entries(body));
}
