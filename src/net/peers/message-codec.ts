// Encodes, decodes and validates batches of peer messages.

import type * as z from 'zod/mini';
import { MAX_MEMBERS, type Message } from '../../../sentinel/index.js';
import { parseJson } from '../../platform/json.js';
import { groupSchema, isValidNote, isValidView, MESSAGE_SCHEMAS } from './message-schema.js';

/** A message for a group's core. */
export interface GroupMessage {
  readonly group: string;
  readonly message: Message;
}

/** A message between subsystems outside the core, such as the event histories of two monitors. */
export interface TopicMessage {
  readonly group: string;
  /** Identifies the subsystem. */
  readonly topic: string;
  /** JSON, validated by the subsystem. */
  readonly body: unknown;
}

export type DecodedMessage =
  /** `omitted`: why optional parts were removed; null if none were. */
  | ({ readonly isValid: true; readonly omitted: string | null } & GroupMessage)
  | ({ readonly isValid: true; readonly omitted: null } & TopicMessage)
  | { readonly isValid: false; readonly reason: string };

/** Invalid only if it is not a list. A single bad entry does not make it invalid. */
export type DecodedBatch =
  | { readonly isValid: true; readonly entries: readonly DecodedMessage[] }
  | { readonly isValid: false; readonly reason: string };

/** The text of one message: `{"g": group, "m": message}`. */
export function encodeMessage(group: string, message: Message): string {
  return JSON.stringify({ g: group, m: message });
}

/** The text of one message of a topic: `{"g": group, "t": topic, "b": body}`. */
export function encodeTopicMessage({ group, topic, body }: TopicMessage): string {
  return JSON.stringify({ g: group, t: topic, b: body });
}

/** The body of one frame: a list of encoded messages, in their order. */
export function encodeBatch(encoded: readonly string[]): string {
  return `[${encoded.join(',')}]`;
}

/** Never throws. */
export function decodeBatch(body: Buffer): DecodedBatch {
  const parsed = parseJson(body.toString('utf8'));
  if (!Array.isArray(parsed)) return { isValid: false, reason: 'not a JSON list' };
  return { isValid: true, entries: parsed.map(decodeEntry) };
}

function decodeEntry(entry: unknown): DecodedMessage {
  if (!isRecord(entry)) return { isValid: false, reason: 'not an object' };
  const group = groupSchema.safeParse(entry['g']);
  if (!group.success) return { isValid: false, reason: 'group: expected a name' };
  const topic = entry['t'];
  if (typeof topic === 'string') {
    return { isValid: true, omitted: null, group: group.data, topic, body: entry['b'] };
  }
  const body = entry['m'];
  const kind = isRecord(body) ? body['kind'] : undefined;
  if (!isKind(kind)) return { isValid: false, reason: 'unknown kind of message' };
  const schema: z.ZodMiniType<Message> = MESSAGE_SCHEMAS[kind];
  const whole = schema.safeParse(body);
  if (whole.success) return { isValid: true, omitted: null, group: group.data, message: whole.data };
  const reason = `${kind}: ${firstProblem(whole.error)}`;
  const rest = kind === 'heartbeat' || kind === 'observation' ? schema.safeParse(withoutBadEntries(body)) : whole;
  return rest.success
    ? { isValid: true, omitted: reason, group: group.data, message: rest.data }
    : { isValid: false, reason };
}

/**
 * Removes invalid views and notes from a heartbeat or observation. The rest is accepted, because it proves that the
 * sender is alive, and a heartbeat carries the lease.
 */
function withoutBadEntries(body: unknown): unknown {
  if (!isRecord(body)) return body;
  const { views, virtualAddressNotes } = body;
  return {
    ...body,
    views: Array.isArray(views) ? views.filter(isValidView).slice(0, MAX_MEMBERS) : [],
    virtualAddressNotes: Array.isArray(virtualAddressNotes)
      ? virtualAddressNotes.filter(isValidNote).slice(0, MAX_MEMBERS)
      : [],
  };
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

const isKind = (kind: unknown): kind is Message['kind'] =>
  typeof kind === 'string' && Object.hasOwn(MESSAGE_SCHEMAS, kind);

function firstProblem(error: z.core.$ZodError): string {
  const issue = error.issues[0];
  return issue === undefined ? 'schema mismatch' : `${issue.path.map(String).join('.')}: ${issue.message}`;
}
