import type { EventDocument } from '../../../api/event.js';
import type { EventMessage } from './message.js';

/** A way on which events leave Quorate, such as AMQP or mail. */
export interface Channel extends Carrier {
  wants(event: EventDocument): boolean;
}

/** What one kind of channel does with the events that it gets. It holds nothing open between two sendings. */
export interface Carrier {
  /** For people, and the same on all monitors that have this channel: `mail to ops@example.org`. Without secrets. */
  readonly name: string;
  /** Whether every monitor uses the channel for itself. Otherwise one monitor does it for all. */
  readonly isLocal: boolean;
  /** How long to wait for further events, so that they are sent together, in ms. In a flood the wait grows. */
  readonly collectMs: number;
  /** Most events that are sent together. */
  readonly maxTogether: number;
  /** Resolves when the other side has taken the events. Ends within its own timeout. */
  send(events: Batch): Promise<void>;
}

/** At least one event, oldest first. */
export type Batch = readonly [EventMessage, ...EventMessage[]];
