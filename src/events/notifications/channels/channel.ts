// What all notification channels share: their interface, the message format, URL parsing and error descriptions.

import type { EventDocument } from '../../../api/event.js';
import { timelineOf } from '../../history/timeline.js';
import { printable } from '../../../platform/values/printable.js';
import { unescape } from 'node:querystring';

/** A transport with an event filter. */
export interface Channel extends Transport {
  /** The name of the receiver. */
  readonly name: string;
  wants(event: EventDocument): boolean;
}

/** Delivers events over one protocol. It keeps no connection open between batches. */
export interface Transport {
  /** Whether every monitor sends each event. Otherwise one monitor sends on behalf of all. */
  readonly isLocal: boolean;
  /** How long to collect events for a batch. The delay grows while events keep arriving. */
  readonly collectMs: number;
  readonly maxBatchSize: number;
  /** Resolves when the receiver has accepted the events. Enforces its own timeout. */
  send(events: Batch): Promise<void>;
}

/** At least one event, oldest first. */
export type Batch = readonly [EventMessage, ...EventMessage[]];

/** Documented in docs/guides/notifications.md. */
export interface EventMessage extends EventDocument {
  /** The format version. Adding a field does not change it. */
  readonly schema: 1;
  /** For a master change: its cause, duration and data loss, as far as they are known. */
  readonly details: readonly string[];
}

/** `events` returns the group's history, and is called only to explain a master change. */
export function messageOf(event: EventDocument, events: () => readonly EventDocument[]): EventMessage {
  const isExplained = event.event === 'master-changed';
  const entry = isExplained ? timelineOf(events()).find(({ id }) => id === event.id) : undefined;
  return { schema: 1, ...event, text: printable(event.text), details: entry?.details.map(printable) ?? [] };
}

/** Connection options parsed from a URL. */
export interface Target {
  /** Without brackets. */
  readonly host: string;
  readonly port: number;
  readonly user: string | null;
}

export function targetOf(url: string, defaultPort: number): Target {
  const { hostname, port, username } = new URL(url);
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port) || defaultPort,
    user: unescape(username) || null,
  };
}

const MAX_CHARACTERS = 200;

/** The innermost error message. Node's clients often wrap it in `cause` or in an AggregateError. */
export function problemText(error: unknown): string {
  if (!(error instanceof Error)) return String(error).slice(0, MAX_CHARACTERS);
  const inner: unknown = error instanceof AggregateError ? error.errors[0] : error.cause;
  return inner instanceof Error ? problemText(inner) : error.message.slice(0, MAX_CHARACTERS);
}
