// Typed requests to the HTTP API of a monitor.

import { doneDocumentSchema } from '../../api/change.js';
import { checkDocumentSchema, type CheckDocument } from '../../api/check.js';
import { diagnosisDocumentSchema, type DiagnosisDocument } from '../../api/diagnosis.js';
import { factDocumentSchema } from '../../api/fact.js';
import { groupDocumentSchema, groupsDocumentSchema, type GroupDocument, type GroupSummary } from '../../api/group.js';
import {
  historyDocumentSchema,
  eventsDocumentSchema,
  type EventsDocument,
  type HistoryDocument,
} from '../../api/history.js';
import {
  notificationsDocumentSchema,
  notificationTestDocumentSchema,
  type NotificationsDocument,
  type NotificationTestDocument,
} from '../../api/notifications.js';
import { virtualAddressesDocumentSchema, type VirtualAddressesDocument } from '../../api/virtual-addresses.js';
import { whyDocumentSchema, type WhyDocument } from '../../api/why.js';
import { AppError } from '../../platform/errors.js';
import type { MonitorClient } from './monitor-client.js';

const GROUPS = '/api/v1/groups';

/** Every group of the monitor, in short. */
export async function askGroupList(client: MonitorClient): Promise<readonly GroupSummary[]> {
  return (await client.get(GROUPS, groupsDocumentSchema)).groups;
}

/** The named group alone, or the names of all groups. */
export async function askGroupNames(client: MonitorClient, group: string | undefined): Promise<readonly string[]> {
  return group === undefined ? (await askGroupList(client)).map((summary) => summary.group) : [group];
}

/** The named group alone, or every group of the monitor. */
export async function askGroups(client: MonitorClient, group: string | undefined): Promise<readonly GroupDocument[]> {
  const names = await askGroupNames(client, group);
  const documents: GroupDocument[] = [];
  for (const name of names) documents.push(await client.get(groupPath(name), groupDocumentSchema));
  return documents;
}

/** The group that a change is about: it must be named when the monitor has several. */
export async function askOnlyGroup(client: MonitorClient, group: string | undefined): Promise<string> {
  if (group !== undefined) return group;
  const names = (await askGroupList(client)).map((summary) => summary.group);
  const [only] = names;
  if (only !== undefined && names.length === 1) return only;
  throw new AppError('E_USAGE', `this monitor has ${names.length} groups; say which one is meant`, {
    hint: `Add --group, one of: ${names.join(', ')}.`,
  });
}

/** Returns what was done, in words. */
export async function askOrder(client: MonitorClient, group: string, order: readonly string[]): Promise<string> {
  const { text } = await client.change('PUT', `${groupPath(group)}/order`, {
    body: { order },
    read: doneDocumentSchema,
  });
  return text;
}

export type FailoverBody = { readonly planned: true } | { readonly accept_loss_bytes: number };

/** Returns what was done, in words. */
export async function askFailover(client: MonitorClient, group: string, body: FailoverBody): Promise<string> {
  const { text } = await client.change('POST', `${groupPath(group)}/failover`, { body, read: doneDocumentSchema });
  return text;
}

/** Returns what was done, in words. */
export async function askPause(
  client: MonitorClient,
  group: string,
  body: { readonly for: string; readonly reason: string },
): Promise<string> {
  return (await client.change('POST', `${groupPath(group)}/pause`, { body, read: doneDocumentSchema })).text;
}

/** Returns what was done, in words. */
export async function askResume(client: MonitorClient, group: string): Promise<string> {
  return (await client.change('POST', `${groupPath(group)}/resume`, { body: {}, read: doneDocumentSchema })).text;
}

/** Returns what `askOrder` would do, in words; changes nothing. Rejects as that would. */
export function askOrderPreview(client: MonitorClient, group: string, order: readonly string[]): Promise<string> {
  return askPreview(client, group, `order=${encodeURIComponent(order.join(','))}`);
}

/** Returns what `askFailover` would do, in words; changes nothing. Rejects as that would. */
export function askFailoverPreview(client: MonitorClient, group: string, body: FailoverBody): Promise<string> {
  return askPreview(client, group, 'planned' in body ? 'planned' : `accept_loss_bytes=${body.accept_loss_bytes}`);
}

/** The monitor may ask the servers first. */
const PREVIEW_TIMEOUT_MS = 5000;

async function askPreview(client: MonitorClient, group: string, query: string): Promise<string> {
  return (
    await client.get(`${groupPath(group)}/preview?${query}`, factDocumentSchema, { timeoutMs: PREVIEW_TIMEOUT_MS })
  ).text;
}

/** What happened last to the master of a group, and what would happen next. */
export function askWhy(client: MonitorClient, group: string): Promise<WhyDocument> {
  return client.get(`${groupPath(group)}/why`, whyDocumentSchema);
}

/** The state of a group's virtual addresses on the host of this monitor. */
export function askVirtualAddresses(client: MonitorClient, group: string): Promise<VirtualAddressesDocument> {
  return client.get(`${groupPath(group)}/addresses`, virtualAddressesDocumentSchema);
}

/** The last entries of the history of a group; 100 if no number is given. */
export function askHistory(client: MonitorClient, group: string, last: string | undefined): Promise<HistoryDocument> {
  return client.get(`${groupPath(group)}/history${limitOf(last)}`, historyDocumentSchema);
}

/** The last events of a group; 100 if no number is given. */
export function askEvents(client: MonitorClient, group: string, last: string | undefined): Promise<EventsDocument> {
  return client.get(`${groupPath(group)}/events${limitOf(last)}`, eventsDocumentSchema);
}

/** How the channels are on which the events of a group are sent. */
export function askNotifications(client: MonitorClient, group: string): Promise<NotificationsDocument> {
  return client.get(`${groupPath(group)}/notifications`, notificationsDocumentSchema);
}

/** Sends a sample on every channel. */
export function askNotificationTest(client: MonitorClient, group: string): Promise<NotificationTestDocument> {
  const change = { body: {}, read: notificationTestDocumentSchema };
  return client.change('POST', `${groupPath(group)}/notifications/test`, change);
}

/** Throws AppError E_USAGE for a number that no monitor would take. */
function limitOf(last: string | undefined): string {
  if (last === undefined) return '';
  if (/^[1-9]\d{0,5}$/.test(last)) return `?limit=${last}`;
  throw new AppError('E_USAGE', `--last needs a whole number from 1 to 999999, not "${last}"`, {
    hint: 'Leave it out to see the last 100.',
  });
}

/** Returns what was done, in words. */
export async function askAddMember(
  client: MonitorClient,
  group: string,
  body: Readonly<Record<string, string>>,
): Promise<string> {
  return (await client.change('POST', `${groupPath(group)}/members/add`, { body, read: doneDocumentSchema })).text;
}

/** Returns what was done, in words. */
export async function askRemoveMember(client: MonitorClient, group: string, host: string): Promise<string> {
  return (
    await client.change('POST', `${groupPath(group)}/members/remove`, { body: { host }, read: doneDocumentSchema })
  ).text;
}

/** The path of a group in the HTTP interface. */
export function groupPath(group: string): string {
  return `${GROUPS}/${encodeURIComponent(group)}`;
}

/** Longer than a monitor waits for its host, in ms. */
const CHECK_TIMEOUT_MS = 10_000;

/** What the monitor finds out about itself, its host and its ways to the others. */
export function askCheck(client: MonitorClient, group: string): Promise<CheckDocument> {
  return client.get(`${groupPath(group)}/check`, checkDocumentSchema, { timeoutMs: CHECK_TIMEOUT_MS });
}

/** The configuration of the monitor without secrets, and the end of its log. Only for those who may make changes. */
export function askDiagnosis(client: MonitorClient): Promise<DiagnosisDocument> {
  return client.get('/api/v1/diagnosis', diagnosisDocumentSchema, { isSigned: true });
}
