// What all notification channels share: their interface, the message format, URL parsing and error descriptions.

import type { EventDocument } from '../../../api/event.js';
import { timelineOf } from '../../history/timeline.js';
import { printable } from '../../../platform/values/printable.js';
import { unescape } from 'node:querystring';

/** A way on which events leave Quorate, such as AMQP or mail. */
export interface Channel extends Transport {
  wants(event: EventDocument): boolean;
}

/** What one kind of channel does with the events that it gets. It holds nothing open between two sendings. */
export interface Transport {
  /** For people, and the same on all monitors that have this channel: `mail to ops@example.org`. Without secrets. */
  readonly name: string;
  /** Whether every monitor uses the channel for itself. Otherwise one monitor does it for all. */
  readonly isLocal: boolean;
  /** How long to wait for further events, so that they are sent together, in ms. In a flood the wait grows. */
  readonly collectMs: number;
  /** Most events that are sent together. */
  readonly maxBatchSize: number;
  /** Resolves when the other side has taken the events. Ends within its own timeout. */
  send(events: Batch): Promise<void>;
}

/** At least one event, oldest first. */
export type Batch = readonly [EventMessage, ...EventMessage[]];

/** An event as other programs get it; docs/guides/notifications.md explains the fields. */
export interface EventMessage extends EventDocument {
  /** Version of this form. New fields may come without a new version. */
  readonly schema: 1;
  /** If there is a new master: why, how long the change took, and what was lost, as far as it is known already. */
  readonly details: readonly string[];
}

/** `events` returns the history of the group, which explains a new master. */
export function messageOf(event: EventDocument, events: () => readonly EventDocument[]): EventMessage {
  const isExplained = event.event === 'master-changed';
  const entry = isExplained ? timelineOf(events()).find(({ id }) => id === event.id) : undefined;
  return { schema: 1, ...event, text: printable(event.text), details: entry?.details.map(printable) ?? [] };
}

/** Where a URL leads, in the words of Node's client libraries. */
export interface Target {
  /** Without brackets. */
  readonly host: string;
  readonly port: number;
  /** Null if the URL names no user. */
  readonly user: string | null;
}

/** `usualPort` is for a URL without a port. */
export function targetOf(url: string, defaultPort: number): Target {
  const { hostname, port, username } = new URL(url);
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port) || defaultPort,
    user: unescape(username) || null,
  };
}

const MAX_CHARACTERS = 200;

/** Why a channel failed, for people. Clients of Node often have the reason in the cause, or in one of several errors. */
export function problemText(error: unknown): string {
  if (!(error instanceof Error)) return String(error).slice(0, MAX_CHARACTERS);
  const inner: unknown = error instanceof AggregateError ? error.errors[0] : error.cause;
  return inner instanceof Error ? problemText(inner) : error.message.slice(0, MAX_CHARACTERS);
}
