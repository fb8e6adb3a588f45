// The delivery state of notification channels, and the result of testing them.

import * as z from 'zod/mini';
import { documentSchema, orNull, type Infer } from './schema.js';

/** The state of a channel on which the events of a group are sent. */
const channelDocumentSchema = documentSchema(() => ({
  channel: z.string(),
  /** How many events wait. */
  waiting: z.number(),
  /** The monitor that sends; null if every monitor does it for itself. */
  sender: orNull(z.string()),
  /** When a monitor last sent something; null: not since its start. */
  last_sent_at: orNull(z.string()),
  /** Which monitor could not send, and why; null if there is no such monitor. */
  problem: orNull(z.string()),
}));
export type ChannelDocument = Infer<typeof channelDocumentSchema>;

/** How a sample went through a channel. */
const channelTestSchema = documentSchema(() => ({
  channel: z.string(),
  /** Why it was not sent; null if it was. */
  problem: orNull(z.string()),
}));
export type ChannelTest = Infer<typeof channelTestSchema>;

/** The response to GET /api/v1/groups/:name/notifications. */
export const notificationsDocumentSchema = documentSchema(() => ({
  group: z.string(),
  /** The responding monitor. */
  monitor: z.string(),
  channels: z.array(channelDocumentSchema),
}));
export type NotificationsDocument = Infer<typeof notificationsDocumentSchema>;

/** The response to POST /api/v1/groups/:name/notifications/test. */
export const notificationTestDocumentSchema = documentSchema(() => ({
  group: z.string(),
  /** The monitor that has sent the samples. */
  monitor: z.string(),
  tests: z.array(channelTestSchema),
}));
export type NotificationTestDocument = Infer<typeof notificationTestDocumentSchema>;
