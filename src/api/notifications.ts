// The delivery state of notification channels, and the result of testing them.

import * as z from 'zod/mini';
import { documentSchema, number, string, stringOrNull, type Infer } from './schema.js';

/** The state of a channel on which the events of a group are sent. */
const channelDocumentSchema = documentSchema(() => ({
  channel: string,
  /** How many events wait. */
  waiting: number,
  /** The monitor that sends; null if every monitor does it for itself. */
  sender: stringOrNull,
  /** When a monitor last sent something; null: not since its start. */
  last_sent_at: stringOrNull,
  /** Which monitor could not send, and why; null if there is no such monitor. */
  problem: stringOrNull,
}));
export type ChannelDocument = Infer<typeof channelDocumentSchema>;

/** How a sample went through a channel. */
const channelTestSchema = documentSchema(() => ({
  channel: string,
  /** Why it was not sent; null if it was. */
  problem: stringOrNull,
}));
export type ChannelTest = Infer<typeof channelTestSchema>;

/** The response to GET /api/v1/groups/:name/notifications. */
export const notificationsDocumentSchema = documentSchema(() => ({
  group: string,
  /** The responding monitor. */
  monitor: string,
  channels: z.array(channelDocumentSchema),
}));
export type NotificationsDocument = Infer<typeof notificationsDocumentSchema>;

/** The response to POST /api/v1/groups/:name/notifications/test. */
export const notificationTestDocumentSchema = documentSchema(() => ({
  group: string,
  /** The monitor that has sent the samples. */
  monitor: string,
  tests: z.array(channelTestSchema),
}));
export type NotificationTestDocument = Infer<typeof notificationTestDocumentSchema>;
