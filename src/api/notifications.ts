// The delivery state of notification channels, and the result of testing them.

import * as z from 'zod/mini';
import { documentSchema, number, string, stringOrNull, type Infer } from './schema.js';

const channelDocumentSchema = documentSchema(() => ({
  channel: string,
  /** The number of pending events. */
  pending: number,
  /** The sending monitor; null if every monitor sends locally. */
  sender: stringOrNull,
  /** Null if nothing has been sent since the monitors started. */
  last_sent_at: stringOrNull,
  /** The failing monitor and its error, if any. */
  problem: stringOrNull,
}));
export type ChannelDocument = Infer<typeof channelDocumentSchema>;

const channelTestSchema = documentSchema(() => ({
  channel: string,
  /** Null on success. */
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
  /** The monitor that sent the test events. */
  monitor: string,
  tests: z.array(channelTestSchema),
}));
export type NotificationTestDocument = Infer<typeof notificationTestDocumentSchema>;
