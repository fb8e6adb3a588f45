// The delivery state of notification channels, and the result of testing them.

import * as z from 'zod/mini';
import { documentSchema, number, string, stringOrNull, type Infer } from './schema.js';

const channelDocumentSchema = documentSchema(() => ({
  /** The name of the receiver. */
  channel: string,
  /** How many events of the group have yet to be sent. */
  pending: number,
  /** The monitor that sends on behalf of all; null for a program, which every monitor runs. */
  sender: stringOrNull,
  /** When a monitor last sent an event; null if none has since it started. */
  last_sent_at: stringOrNull,
  /** Which monitor cannot send, and why; otherwise null. */
  problem: stringOrNull,
}));
export type ChannelDocument = Infer<typeof channelDocumentSchema>;

const channelTestSchema = documentSchema(() => ({
  /** The name of the receiver. */
  channel: string,
  /** Null if the receiver accepted the test event. */
  problem: stringOrNull,
}));
export type ChannelTest = Infer<typeof channelTestSchema>;

export const notificationsDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. */
  monitor: string,
  /** One entry for each [receiver](../guides/notifications.md). */
  channels: z.array(channelDocumentSchema),
}));
export type NotificationsDocument = Infer<typeof notificationsDocumentSchema>;

export const notificationTestDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. Only this monitor sends the test events. */
  monitor: string,
  /** The result for each channel. */
  tests: z.array(channelTestSchema),
}));
export type NotificationTestDocument = Infer<typeof notificationTestDocumentSchema>;
