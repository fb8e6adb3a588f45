// The routes of the HTTP API. The router, the index in a 404 response and the route table in docs/reference/http.md are
// derived from this list; run the unit tests with UPDATE_DOCS=1 to regenerate the table.

import type { Change } from '../../../sentinel/index.js';
import type { DoneDocument } from '../../api/change.js';
import { sampleEvent } from '../../api/event.js';
import { factDocument, type FactDocument } from '../../api/fact.js';
import { groupSummary, type GroupsDocument } from '../../api/group.js';
import type { EventsDocument, HistoryDocument } from '../../api/history.js';
import type { LostDocument } from '../../api/lost.js';
import type { NotificationsDocument, NotificationTestDocument } from '../../api/notifications.js';
import { healthDocument } from '../../api/probe.js';
import { snapshotOf, type Supervisor } from '../../api/supervisor.js';
import { virtualAddressesDocument } from '../../api/virtual-addresses.js';
import { AppError } from '../../platform/errors.js';
import { previewText } from '../../texts/forecast-text.js';
import { answerOf, type Answer } from '../../texts/refusals.js';
import {
  addBody,
  addChange,
  drainBody,
  emptyBody,
  failoverBody,
  failoverChange,
  limitOf,
  orderBody,
  orderChange,
  pauseBody,
  previewedChange,
  removeBody,
  removeChange,
  resolveServer,
  serverBody,
} from './requests.js';
import { groupRoute, route, type GroupCall, type Route } from './route.js';

export const ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/',
    right: 'read',
    summary: 'The [live page](../guides/page.md).',
    handle: ({ page, request, response, next }) => page.page(request, response, next),
  }),
  route({
    method: 'GET',
    path: '/page/:version/*name',
    right: 'read',
    summary: 'Static files of the live page.',
    handle: ({ page, request, response, next }) => page.file(request, response, next),
  }),
  route({
    method: 'GET',
    path: '/api/v1/live',
    right: 'read',
    summary: 'An [event stream](#live) with an overview of all groups.',
    handle: ({ page, request, response, next }) => page.live(request, response, next),
  }),
  route({
    method: 'GET',
    path: '/api/v1/groups',
    right: 'read',
    summary: 'A summary of each group in `groups`, in configuration order.',
    handle: ({ supervisor, documentOf }): GroupsDocument => ({
      groups: supervisor.groupNames().map((name) => groupSummary(documentOf(snapshotOf(supervisor, name)))),
    }),
  }),
  groupRoute({
    method: 'GET',
    path: '',
    right: 'read',
    summary: 'The [state of the group](#a-group).',
    handle: ({ documentOf, snapshot }) => documentOf(snapshot),
  }),
  groupRoute({
    method: 'GET',
    path: '/live',
    right: 'read',
    summary: 'An [event stream](#live) with the overview and all details of this group.',
    handle: ({ page, request, response, next }) => page.live(request, response, next),
  }),
  groupRoute({
    method: 'GET',
    path: '/addresses',
    right: 'read',
    summary: 'The [virtual addresses](#the-virtual-addresses-of-a-group) on this host.',
    handle: async ({ caches, group, snapshot }) =>
      virtualAddressesDocument(snapshot, await caches.addresses.get(group)),
  }),
  groupRoute({
    method: 'GET',
    path: '/history',
    right: 'read',
    summary: 'A condensed [timeline](#history) of the group.',
    query: ['limit'],
    handle: async ({ caches, group, snapshot, request }): Promise<HistoryDocument> => ({
      group,
      monitor: snapshot.self,
      history: (await caches.history.get(group)).slice(-limitOf(request)),
    }),
  }),
  groupRoute({
    method: 'GET',
    path: '/events',
    right: 'read',
    summary: 'The [events](#history) of the group, from all monitors.',
    query: ['limit'],
    handle: ({ supervisor, group, snapshot, request }): EventsDocument => ({
      group,
      monitor: snapshot.self,
      events: supervisor.events(group).slice(-limitOf(request)),
    }),
  }),
  groupRoute({
    method: 'GET',
    path: '/check',
    right: 'read',
    summary: '[Checks](#the-check-of-a-group) of this monitor, its host and its peer links.',
    handle: ({ diagnosis, snapshot }) => diagnosis.check(snapshot),
  }),
  groupRoute({
    method: 'GET',
    path: '/why',
    right: 'read',
    summary: 'The cause of the last failover, and a [forecast](#forecasts) of the next.',
    handle: ({ caches, group }) => caches.why.get(group),
  }),
  groupRoute({
    method: 'GET',
    path: '/preview',
    right: 'read',
    summary: 'A [dry run](#forecasts) of a new order, a failover or a reset.',
    query: ['order', 'accept_loss_bytes', 'force', 'reset', 'planned'],
    handle: previewChange,
  }),
  groupRoute({
    method: 'PUT',
    path: '/order',
    right: 'admin',
    summary: 'Sets the server order, and switches over to the first server.',
    body: orderBody,
    handle: (call, body) => submit(call, orderChange(body, call.snapshot)),
  }),
  groupRoute({
    method: 'POST',
    path: '/failover',
    right: 'admin',
    summary:
      'Promotes the best replica. `planned` allows only a switchover, and is refused if the master is down. If the master is lost, `force` names a server to promote regardless of its data.',
    body: failoverBody,
    handle: (call, body) => submit(call, failoverChange(body, call.snapshot)),
  }),
  groupRoute({
    method: 'POST',
    path: '/pause',
    right: 'admin',
    summary: 'Pauses automatic failover for 1m to 7d.',
    body: pauseBody,
    handle: (call, { for: forMs, reason }) =>
      submit(call, { kind: 'pause', pause: { forMs, untilUnixMs: call.nowUnixMs() + forMs, reason } }),
  }),
  groupRoute({
    method: 'POST',
    path: '/resume',
    right: 'admin',
    summary: 'Resumes automatic failover.',
    body: emptyBody,
    handle: (call) => submit(call, { kind: 'pause', pause: null }),
  }),
  groupRoute({
    method: 'GET',
    path: '/lost',
    right: 'read',
    summary: 'The [diverged writes](#diverged-writes) saved on this monitor.',
    handle: async ({ supervisor, caches, group }): Promise<LostDocument> => ({
      group,
      monitor: supervisor.monitor,
      lost: await caches.lost.get(group),
    }),
  }),
  groupRoute({
    method: 'POST',
    path: '/lost/:id/drop',
    right: 'admin',
    summary: 'Deletes saved diverged writes.',
    body: emptyBody,
    handle: async ({ supervisor, caches, group, request }) => {
      const id = String(request.params['id']);
      if ((await supervisor.lost(group)?.drop(id)) !== true)
        throw noDivergedWrites(supervisor, `"${id.slice(0, 256)}"`);
      caches.lost.invalidate(group);
      return done(`${id} is removed from ${supervisor.monitor}.`);
    },
  }),
  groupRoute({
    method: 'POST',
    path: '/lost/discard',
    right: 'admin',
    summary: 'Discards diverged writes that this monitor could not save, so that the server can rejoin.',
    body: serverBody,
    handle: ({ supervisor, group, snapshot }, body) => {
      const server = resolveServer(body.server, snapshot.order);
      if (!supervisor.discardDivergedWrites(group, server))
        throw noDivergedWrites(supervisor, `of ${server} that it could not save`);
      return done(`${server} becomes a replica now; its diverged writes are discarded.`);
    },
  }),
  groupRoute({
    method: 'POST',
    path: '/members/add',
    right: 'admin',
    summary: 'Adds a `host`, optionally `before` another in the order, or an `arbiter` (a monitor without a server).',
    body: addBody,
    handle: (call, body) => submit(call, addChange(body, call.snapshot)),
  }),
  groupRoute({
    method: 'POST',
    path: '/members/remove',
    right: 'admin',
    summary: 'Removes a host.',
    body: removeBody,
    handle: (call, body) => submit(call, removeChange(body, call.snapshot)),
  }),
  groupRoute({
    method: 'POST',
    path: '/members/reset',
    right: 'admin',
    summary:
      '[Recovers from the loss of the majority](../guides/operate.md#recover-from-the-loss-of-the-majority). Returns `E_BUSY` until all leases have expired; retry every few seconds.',
    body: emptyBody,
    handle: (call) => submit(call, { kind: 'reset' }),
  }),
  groupRoute({
    method: 'GET',
    path: '/notifications',
    right: 'read',
    summary: 'The [delivery state](#receivers-of-events) of each notification channel.',
    handle: ({ supervisor, group, snapshot }): NotificationsDocument => ({
      group,
      monitor: snapshot.self,
      channels: supervisor.notifications(group),
    }),
  }),
  groupRoute({
    method: 'POST',
    path: '/notifications/test',
    right: 'admin',
    summary: 'Sends a test event on every channel.',
    body: emptyBody,
    handle: async ({ supervisor, group, snapshot, nowUnixMs }): Promise<NotificationTestDocument> => ({
      group,
      monitor: snapshot.self,
      tests: await supervisor.testNotifications(sampleEvent(snapshot, nowUnixMs())),
    }),
  }),
  groupRoute({
    method: 'POST',
    path: '/drain',
    right: 'admin',
    summary: 'Moves whatever this host leads in the group to other hosts.',
    body: drainBody,
    handle: async ({ supervisor, group }, claim) => resultOf(await supervisor.host.drain(group, claim)),
  }),
  groupRoute({
    method: 'POST',
    path: '/undrain',
    right: 'admin',
    summary:
      'Returns a RabbitMQ or MongoDB member to service, and restores the order from before the drain. `force` overrides another owner.',
    body: drainBody,
    handle: async ({ supervisor, group }, claim) => resultOf(await supervisor.host.undrain(group, claim)),
  }),
  groupRoute({
    method: 'POST',
    path: '/rebalance',
    right: 'admin',
    summary: 'Rebalances the queue leaders of RabbitMQ.',
    body: emptyBody,
    handle: async ({ supervisor, group }) => resultOf(await supervisor.host.rebalance(group)),
  }),
  route({
    method: 'GET',
    path: '/api/v1/host',
    right: 'read',
    summary: 'Whether [this host](#the-host) is safe to restart.',
    // Not cached: operators restart the host based on this response.
    handle: ({ supervisor }) => supervisor.host.check(),
  }),
  route({
    method: 'POST',
    path: '/api/v1/host/drain',
    right: 'admin',
    summary:
      'Marks this host as [drained](../guides/drain.md) without moving anything. `owner` defaults to `api`; `force` overrides another owner.',
    body: drainBody,
    handle: async ({ supervisor }, claim) => {
      await supervisor.host.mark(true, claim);
      return done('This host is marked as drained.');
    },
  }),
  route({
    method: 'POST',
    path: '/api/v1/host/undrain',
    right: 'admin',
    summary: 'Clears the drain mark. `force` overrides another owner.',
    body: drainBody,
    handle: async ({ supervisor }, claim) => {
      await supervisor.host.mark(false, claim);
      return done('This host is not drained any more.');
    },
  }),
  route({
    method: 'GET',
    path: '/api/v1/diagnosis',
    right: 'admin',
    summary: 'The [configuration and recent log](#the-diagnosis-of-a-monitor) of this monitor.',
    handle: ({ diagnosis }) => diagnosis.describe(),
  }),
  route({
    method: 'GET',
    path: '/api/v1/nonce',
    right: 'read',
    summary: 'A `nonce` that [signs one request](#who-may-make-changes) within `expires_in_seconds`.',
    handle: ({ access }) => access.issueNonce(),
  }),
  route({
    method: 'GET',
    path: '/healthz',
    right: 'public',
    summary: '200 while this monitor can vote, otherwise 503.',
    handle: ({ supervisor, response }) => {
      const health = healthDocument(supervisor.groupNames().flatMap((name) => supervisor.snapshot(name) ?? []));
      response.status(health.status === 'ok' ? 200 : 503);
      return health;
    },
  }),
  route({
    method: 'GET',
    path: '/metrics',
    right: 'read',
    summary: 'Prometheus [metrics](metrics.md).',
    handle: ({ scrape, request, response, next }) => scrape(request, response, next),
  }),
];

/** Throws the AppError with which the change itself would be refused. */
async function previewChange({ supervisor, caches, group, snapshot, request }: GroupCall): Promise<FactDocument> {
  const preview = supervisor.preview(group, previewedChange(request, snapshot));
  if (preview.kind === 'answered') {
    return factDocument(preview.outcome, resultOf(answerOf(preview.outcome, supervisor.forecast(group)?.servers)).text);
  }
  const key = `${group} ${preview.master}${preview.kind === 'switchover' ? ` ${preview.former}` : ''}`;
  const cautions = preview.kind === 'newOrder' ? [] : await caches.cautions.get(key);
  return factDocument(preview, previewText(preview, cautions));
}

async function submit({ supervisor, group }: GroupCall, change: Change): Promise<DoneDocument> {
  return resultOf(await supervisor.request(group, change));
}

function resultOf(answer: Answer): DoneDocument {
  if (answer.isDone) return done(answer.text);
  throw new AppError(answer.code, answer.text);
}

function done(text: string): DoneDocument {
  return { done: true, text };
}

function noDivergedWrites({ monitor }: Supervisor, what: string): AppError {
  return new AppError('E_NO_DIVERGED_WRITES', `${monitor} has no diverged writes ${what}`, {
    hint: 'See ts lost list, and the status of the server in ts show server.',
  });
}
