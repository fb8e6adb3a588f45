// Typed requests to a monitor's HTTP API. Changes and previews return the monitor's description of the result.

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
import { hostDocumentSchema, type HostDocument } from '../../api/host.js';
import { membersDocumentSchema, type MembersDocument } from '../../api/join.js';
import {
  notificationsDocumentSchema,
  notificationTestDocumentSchema,
  type NotificationsDocument,
  type NotificationTestDocument,
} from '../../api/notifications.js';
import { statusDocumentSchema, type StatusDocument } from '../../api/status.js';
import { virtualAddressesDocumentSchema, type VirtualAddressesDocument } from '../../api/virtual-addresses.js';
import { whyDocumentSchema, type WhyDocument } from '../../api/why.js';
import { AppError } from '../../platform/errors.js';
import type { MonitorClient } from './monitor-client.js';

const GROUPS = '/api/v1/groups';

export function fetchStatus(client: MonitorClient): Promise<StatusDocument> {
  return client.get('/api/v1/status', statusDocumentSchema);
}

export function fetchMembers(client: MonitorClient): Promise<MembersDocument> {
  return client.get('/api/v1/members', membersDocumentSchema);
}

export async function fetchGroupList(client: MonitorClient): Promise<readonly GroupSummary[]> {
  return (await client.get(GROUPS, groupsDocumentSchema)).groups;
}

/** The given group, or all groups if none is given. */
export async function resolveGroupNames(client: MonitorClient, group: string | undefined): Promise<readonly string[]> {
  return group === undefined ? (await fetchGroupList(client)).map((summary) => summary.group) : [group];
}

/** The given group, or all groups if none is given. */
export async function fetchGroups(client: MonitorClient, group: string | undefined): Promise<readonly GroupDocument[]> {
  const names = await resolveGroupNames(client, group);
  const documents: GroupDocument[] = [];
  for (const name of names) documents.push(await fetchGroup(client, name));
  return documents;
}

export function fetchGroup(client: MonitorClient, group: string): Promise<GroupDocument> {
  return client.get(groupPath(group), groupDocumentSchema);
}

/** The group may be omitted only if the monitor has exactly one. */
export async function resolveGroup(client: MonitorClient, group: string | undefined): Promise<string> {
  if (group !== undefined) return group;
  const names = (await fetchGroupList(client)).map((summary) => summary.group);
  const [only] = names;
  if (only !== undefined && names.length === 1) return only;
  throw new AppError('E_USAGE', `this monitor has ${names.length} groups; select one`, {
    hint: `Add --group, one of: ${names.join(', ')}.`,
  });
}

/** `yes` is as for `withConsent`. */
export async function requestOrder(
  client: MonitorClient,
  group: string,
  body: { readonly order: readonly string[]; readonly yes: boolean | string },
): Promise<string> {
  return (await client.change('PUT', `${groupPath(group)}/order`, { body, read: doneDocumentSchema })).text;
}

export type FailoverBody = { readonly planned: true } | { readonly accept_loss_bytes: number };

export async function requestFailover(
  client: MonitorClient,
  group: string,
  body: FailoverBody & { readonly yes: boolean | string },
): Promise<string> {
  const { text } = await client.change('POST', `${groupPath(group)}/failover`, { body, read: doneDocumentSchema });
  return text;
}

export async function requestPause(
  client: MonitorClient,
  group: string,
  body: { readonly for: string; readonly reason: string },
): Promise<string> {
  return (await client.change('POST', `${groupPath(group)}/pause`, { body, read: doneDocumentSchema })).text;
}

export async function requestResume(client: MonitorClient, group: string): Promise<string> {
  return (await client.change('POST', `${groupPath(group)}/resume`, { body: {}, read: doneDocumentSchema })).text;
}

/** Rejects if `requestOrder` would. */
export function previewOrder(client: MonitorClient, group: string, order: readonly string[]): Promise<string> {
  return fetchPreview(client, group, `order=${encodeURIComponent(order.join(','))}`);
}

/** Rejects if `requestFailover` would. */
export function previewFailover(client: MonitorClient, group: string, body: FailoverBody): Promise<string> {
  return fetchPreview(client, group, 'planned' in body ? 'planned' : `accept_loss_bytes=${body.accept_loss_bytes}`);
}

/** The monitor may query the servers first. */
const PREVIEW_TIMEOUT_MS = 5000;

async function fetchPreview(client: MonitorClient, group: string, query: string): Promise<string> {
  return (
    await client.get(`${groupPath(group)}/preview?${query}`, factDocumentSchema, { timeoutMs: PREVIEW_TIMEOUT_MS })
  ).text;
}

export function fetchWhy(client: MonitorClient, group: string): Promise<WhyDocument> {
  return client.get(`${groupPath(group)}/why`, whyDocumentSchema);
}

/** Covers only this monitor's host. */
export function fetchVirtualAddresses(client: MonitorClient, group: string): Promise<VirtualAddressesDocument> {
  return client.get(`${groupPath(group)}/addresses`, virtualAddressesDocumentSchema);
}

/** `last` defaults to 100. */
export function fetchHistory(client: MonitorClient, group: string, last: string | undefined): Promise<HistoryDocument> {
  return client.get(`${groupPath(group)}/history${limitOf(last)}`, historyDocumentSchema);
}

/** `last` defaults to 100. */
export function fetchEvents(client: MonitorClient, group: string, last: string | undefined): Promise<EventsDocument> {
  return client.get(`${groupPath(group)}/events${limitOf(last)}`, eventsDocumentSchema);
}

export function fetchNotifications(client: MonitorClient, group: string): Promise<NotificationsDocument> {
  return client.get(`${groupPath(group)}/notifications`, notificationsDocumentSchema);
}

export function testNotifications(client: MonitorClient, group: string): Promise<NotificationTestDocument> {
  const change = { body: {}, read: notificationTestDocumentSchema };
  return client.change('POST', `${groupPath(group)}/notifications/test`, change);
}

/** Throws E_USAGE for a value that the monitor would reject. */
function limitOf(last: string | undefined): string {
  if (last === undefined) return '';
  if (/^[1-9]\d{0,5}$/.test(last)) return `?limit=${last}`;
  throw new AppError('E_USAGE', `--last must be an integer from 1 to 999999, not "${last}"`, {
    hint: 'The default is 100.',
  });
}

export async function requestAddMember(
  client: MonitorClient,
  group: string,
  body: Readonly<Record<string, string>>,
): Promise<string> {
  return (await client.change('POST', `${groupPath(group)}/members/add`, { body, read: doneDocumentSchema })).text;
}

export async function requestRemoveMember(
  client: MonitorClient,
  group: string,
  body: { readonly host: string; readonly force: boolean },
): Promise<string> {
  return (await client.change('POST', `${groupPath(group)}/members/remove`, { body, read: doneDocumentSchema })).text;
}

/** The effect that a restart of the monitor's host would have. */
export function fetchHost(client: MonitorClient): Promise<HostDocument> {
  return client.get('/api/v1/host', hostDocumentSchema);
}

export function groupPath(group: string): string {
  return `${GROUPS}/${encodeURIComponent(group)}`;
}

/** Exceeds the monitor's own timeout for its host checks. */
const CHECK_TIMEOUT_MS = 10_000;

/** The monitor's check of itself, its host and its connectivity. */
export function fetchCheck(client: MonitorClient, group: string): Promise<CheckDocument> {
  return client.get(`${groupPath(group)}/check`, checkDocumentSchema, { timeoutMs: CHECK_TIMEOUT_MS });
}

/** The monitor's redacted configuration and recent log. Requires the same permission as a change. */
export function fetchDiagnosis(client: MonitorClient): Promise<DiagnosisDocument> {
  return client.get('/api/v1/diagnosis', diagnosisDocumentSchema, { isSigned: true });
}
