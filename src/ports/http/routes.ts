// The routes of the HTTP API. The router, the index in a 404 response and the tables in docs/reference/http.md are derived
// from this list; `npm run docs` regenerates the tables.

import type * as z from 'zod/mini';
import type { Change, PreviewedChange } from '../../../sentinel/index.js';
import { backupsDocumentSchema } from '../../api/backups.js';
import { doneDocumentSchema, nonceDocumentSchema, type DoneDocument } from '../../api/change.js';
import { checkDocumentSchema } from '../../api/check.js';
import { configChangeDocumentSchema, configDocumentSchema, type ConfigChangeDocument } from '../../api/config.js';
import type { Consent } from '../../api/consent.js';
import { diagnosisDocumentSchema } from '../../api/diagnosis.js';
import { sampleEvent } from '../../api/event.js';
import { factDocument, factDocumentSchema, type FactDocument } from '../../api/fact.js';
import { groupDocumentSchema, groupsDocumentSchema } from '../../api/group.js';
import { eventsDocumentSchema, historyDocumentSchema } from '../../api/history.js';
import { hostDocumentSchema, withGroupsNamed } from '../../api/host.js';
import { jobDocumentSchema } from '../../api/job.js';
import { membersDocumentSchema, offerDocumentSchema, type JoinRequest } from '../../api/join.js';
import { keysDocument, keysDocumentSchema } from '../../api/keys.js';
import { lostDocumentSchema } from '../../api/lost.js';
import { addChange, hostChange, removeChange, resolveServer } from '../../api/member-changes.js';
import { notificationsDocumentSchema, notificationTestDocumentSchema } from '../../api/notifications.js';
import { operationDocumentSchema, operationsDocumentSchema, submissionDocumentSchema } from '../../api/operation.js';
import { healthDocumentSchema } from '../../api/probe.js';
import { statusDocumentSchema } from '../../api/status.js';
import type { Supervisor } from '../../api/supervisor.js';
import { upgradeDocumentSchema } from '../../api/upgrade.js';
import { virtualAddressesDocument, virtualAddressesDocumentSchema } from '../../api/virtual-addresses.js';
import { whyDocumentSchema } from '../../api/why.js';
import type { AccessChange } from '../../config/cluster/access.js';
import { afterScan } from '../../net/client-limits/group-scan.js';
import { joinAddress, parseAddress } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { previewText } from '../../texts/forecast-text.js';
import { managedByHelm } from '../../texts/pod-text.js';
import { answerOf, textOf, type Answer } from '../../texts/refusals.js';
import { operatorText } from '../../texts/request-text.js';
import {
  LIMIT_QUERY,
  PREVIEW_QUERY,
  STREAM_QUERY,
  addBody,
  anonymousBody,
  cancelBody,
  configBody,
  continueBody,
  createKeyBody,
  emptyBody,
  failoverBody,
  failoverChange,
  finishBody,
  hostBody,
  invitationBody,
  jobBody,
  joinBody,
  limitOf,
  operationBody,
  orderBody,
  orderChange,
  pauseBody,
  previewedChange,
  removeMemberBody,
  revokeKeyBody,
  serverBody,
} from './requests.js';
import { groupRoute, route, type Call, type GroupCall, type Route } from './route.js';
import { plainAddress } from '../../net/client-limits/sender.js';

export const ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/',
    permission: 'login',
    summary: 'The [live page](../guides/page.md).',
    handle: ({ page, request, response, next }) => page.page(request, response, next),
  }),
  route({
    method: 'GET',
    path: '/page/:version/*name',
    permission: 'login',
    summary: 'Static files of the live page.',
    handle: ({ page, request, response, next }) => page.file(request, response, next),
  }),
  route({
    method: 'GET',
    path: '/api/v1/status',
    permission: 'read',
    summary: 'All hosts and groups, and what needs attention.',
    response: statusDocumentSchema,
    handle: ({ scans }) => scans.status(),
  }),
  route({
    method: 'GET',
    path: '/api/v1/live',
    permission: 'read',
    summary: 'An [event stream](#event-streams) with the status.',
    query: STREAM_QUERY,
    handle: stream,
  }),
  route({
    method: 'GET',
    path: '/api/v1/groups',
    permission: 'read',
    summary: 'Lists the groups.',
    response: groupsDocumentSchema,
    handle: ({ scans }) => scans.groups(),
  }),
  groupRoute({
    method: 'GET',
    path: '',
    permission: 'read',
    summary: 'The state of the group.',
    response: groupDocumentSchema,
    handle: ({ documentOf, snapshot }) => documentOf(snapshot),
  }),
  groupRoute({
    method: 'GET',
    path: '/live',
    permission: 'read',
    summary: 'An [event stream](#event-streams) with the status and all details of this group.',
    query: STREAM_QUERY,
    handle: stream,
  }),
  groupRoute({
    method: 'GET',
    path: '/addresses',
    permission: 'read',
    summary: 'The virtual addresses on this host.',
    response: virtualAddressesDocumentSchema,
    handle: async ({ caches, group, snapshot }) =>
      virtualAddressesDocument(snapshot, await caches.addresses.get(group)),
  }),
  groupRoute({
    method: 'GET',
    path: '/history',
    permission: 'read',
    summary: 'A condensed timeline of the group.',
    query: LIMIT_QUERY,
    response: historyDocumentSchema,
    handle: async ({ caches, group, snapshot, request }) => ({
      group,
      monitor: snapshot.self,
      history: (await caches.history.get(group)).slice(-limitOf(request)),
    }),
  }),
  groupRoute({
    method: 'GET',
    path: '/events',
    permission: 'read',
    summary: 'The events of the group, from all monitors.',
    query: LIMIT_QUERY,
    response: eventsDocumentSchema,
    handle: ({ supervisor, group, snapshot, request }) => ({
      group,
      monitor: snapshot.self,
      events: supervisor.events(group).slice(-limitOf(request)),
    }),
  }),
  groupRoute({
    method: 'GET',
    path: '/check',
    permission: 'read',
    summary: 'Checks this monitor, its host and its peer links.',
    response: checkDocumentSchema,
    handle: ({ diagnosis, snapshot }) => diagnosis.check(snapshot),
  }),
  groupRoute({
    method: 'GET',
    path: '/why',
    permission: 'read',
    summary: 'The cause of the last failover, and a forecast of the next.',
    response: whyDocumentSchema,
    handle: ({ caches, group }) => caches.why.get(group),
  }),
  groupRoute({
    method: 'GET',
    path: '/preview',
    permission: 'read',
    summary: 'A [dry run](#dry-runs) of a new order, a failover or a reset.',
    query: PREVIEW_QUERY,
    response: factDocumentSchema,
    handle: previewChange,
  }),
  groupRoute({
    method: 'PUT',
    path: '/order',
    permission: 'operate',
    summary: 'Sets the server order, and switches over to the first server.',
    body: orderBody,
    response: doneDocumentSchema,
    handle: (call, body) => moveMaster(call, orderChange(body, call.snapshot), body),
  }),
  groupRoute({
    method: 'POST',
    path: '/failover',
    permission: 'operate',
    summary: 'Promotes the best replica. Accepting data loss needs `admin`.',
    body: failoverBody,
    response: doneDocumentSchema,
    handle: (call, body) => {
      if (body.force !== undefined || (body.accept_loss_bytes ?? 0) > 0) call.access.requireRole(call.request, 'admin');
      return moveMaster(call, failoverChange(body, call.snapshot), body);
    },
  }),
  groupRoute({
    method: 'POST',
    path: '/pause',
    permission: 'operate',
    summary: 'Pauses automatic failover.',
    body: pauseBody,
    response: doneDocumentSchema,
    handle: (call, { for: forMs, reason }) =>
      submit(call, { kind: 'pause', pause: { forMs, untilUnixMs: call.nowUnixMs() + forMs, reason } }),
  }),
  groupRoute({
    method: 'POST',
    path: '/resume',
    permission: 'operate',
    summary: 'Resumes automatic failover.',
    body: emptyBody,
    response: doneDocumentSchema,
    handle: (call) => submit(call, { kind: 'pause', pause: null }),
  }),
  groupRoute({
    method: 'GET',
    path: '/backups',
    permission: 'read',
    summary: 'The [backups](../guides/backups.md) that this host can reach.',
    response: backupsDocumentSchema,
    handle: ({ supervisor, group }) => supervisor.jobs.backups(group),
  }),
  groupRoute({
    method: 'POST',
    path: '/jobs/start',
    permission: 'operate',
    summary: 'Takes, verifies or reads a backup on this host.',
    body: jobBody,
    response: jobDocumentSchema,
    handle: ({ supervisor, group }, body) => supervisor.jobs.start(group, body),
  }),
  route({
    method: 'GET',
    path: '/api/v1/jobs/:id',
    permission: 'read',
    summary: 'The progress or result of a job. Waits up to a second for its end.',
    response: jobDocumentSchema,
    handle: async ({ supervisor, request }) => {
      const job = await supervisor.jobs.find(String(request.params['id']));
      if (job === undefined)
        throw new AppError('E_ENGINE_OPERATION', 'the job is unknown: its monitor may have restarted');
      return job;
    },
  }),
  groupRoute({
    method: 'GET',
    path: '/lost',
    permission: 'read',
    summary: 'The diverged writes saved on this monitor.',
    response: lostDocumentSchema,
    handle: async ({ supervisor, caches, group }) => ({
      group,
      monitor: supervisor.monitor,
      lost: await caches.lost.get(group),
    }),
  }),
  groupRoute({
    method: 'POST',
    path: '/lost/:id/drop',
    permission: 'admin',
    summary: 'Deletes saved diverged writes.',
    body: emptyBody,
    response: doneDocumentSchema,
    handle: async ({ supervisor, caches, group, request }) => {
      const id = String(request.params['id']);
      if ((await supervisor.lost(group)?.drop(id)) !== true)
        throw noDivergedWrites(supervisor, `"${id.slice(0, 256)}"`);
      caches.lost.invalidate(group);
      return done(`Deleted ${id} from ${supervisor.monitor}.`);
    },
  }),
  groupRoute({
    method: 'POST',
    path: '/lost/discard',
    permission: 'admin',
    summary: 'Discards diverged writes that this monitor could not save, so that the server can rejoin.',
    body: serverBody,
    response: doneDocumentSchema,
    handle: ({ supervisor, group, snapshot }, body) => {
      const server = resolveServer(body.server, snapshot.order);
      if (!supervisor.discardDivergedWrites(group, server))
        throw noDivergedWrites(supervisor, `of ${server} that it could not save`);
      return done(`${server} will rejoin as a replica; its diverged writes are discarded.`);
    },
  }),
  groupRoute({
    method: 'POST',
    path: '/members/add',
    permission: 'admin',
    summary: 'Adds a host or an arbiter.',
    body: addBody,
    response: doneDocumentSchema,
    handle: (call, body) => submit(call, addChange(body, call.snapshot)),
  }),
  groupRoute({
    method: 'POST',
    path: '/members/remove',
    permission: 'admin',
    summary: 'Removes a host. Returns `E_UNSAFE` if that would end a guarantee.',
    body: removeMemberBody,
    response: doneDocumentSchema,
    handle: async (call, body) => {
      if (!body.force) requireDispensable(call, body.host);
      return submit(call, removeChange(body.host, call.snapshot));
    },
  }),
  groupRoute({
    method: 'POST',
    path: '/members/reset',
    permission: 'admin',
    summary:
      '[Recovers from the loss of the majority](../guides/operate.md#recover-from-the-loss-of-the-majority). Returns `E_BUSY` until all leases have expired; retry every few seconds.',
    body: emptyBody,
    response: doneDocumentSchema,
    handle: (call) => submit(call, { kind: 'reset' }),
  }),
  groupRoute({
    method: 'GET',
    path: '/notifications',
    permission: 'read',
    summary: 'The delivery state of each notification channel.',
    response: notificationsDocumentSchema,
    handle: ({ supervisor, group, snapshot }) => ({
      group,
      monitor: snapshot.self,
      channels: supervisor.notifications(group),
    }),
  }),
  groupRoute({
    method: 'POST',
    path: '/notifications/test',
    permission: 'operate',
    summary: 'Sends a test event on every channel.',
    body: emptyBody,
    response: notificationTestDocumentSchema,
    handle: async ({ supervisor, group, snapshot, nowUnixMs }) => ({
      group,
      monitor: snapshot.self,
      tests: await supervisor.testNotifications(sampleEvent(snapshot, nowUnixMs())),
    }),
  }),
  route({
    method: 'GET',
    path: '/api/v1/host',
    permission: 'read',
    summary: 'Whether this host is safe to restart.',
    response: hostDocumentSchema,
    // Not cached: operators restart the host based on this response.
    handle: ({ supervisor }) => withGroupsNamed(supervisor.host.check()),
  }),
  route({
    method: 'GET',
    path: '/api/v1/operations',
    permission: 'read',
    summary: 'The [operations](../concepts/operations.md) that have not ended, and the latest that have.',
    response: operationsDocumentSchema,
    handle: ({ supervisor }) => supervisor.operations.list(),
  }),
  route({
    method: 'POST',
    path: '/api/v1/operations/submit',
    permission: 'operate',
    summary: 'Submits an operation, which the monitors then run. Some kinds, and any loss, need `admin`.',
    body: operationBody,
    response: submissionDocumentSchema,
    handle: submitOperation,
  }),
  route({
    method: 'GET',
    path: '/api/v1/operations/:id',
    permission: 'read',
    summary: 'The progress or result of an operation.',
    response: operationDocumentSchema,
    handle: (call) => call.supervisor.operations.find(operationIdOf(call)),
  }),
  route({
    method: 'POST',
    path: '/api/v1/operations/:id/cancel',
    permission: 'operate',
    summary: 'Stops an operation, and undoes what it has paused or blocked. Needs the role of its kind.',
    body: cancelBody,
    response: operationDocumentSchema,
    handle: (call, body) =>
      call.supervisor.operations.cancel(operationIdOf(call), authorOf(call), consentOf(call, body)),
  }),
  route({
    method: 'POST',
    path: '/api/v1/operations/:id/continue',
    permission: 'operate',
    summary: 'Reports on the command for which a `rolling` operation waits.',
    body: continueBody,
    response: operationDocumentSchema,
    handle: (call, body) => call.supervisor.operations.continue(operationIdOf(call), body),
  }),
  route({
    method: 'GET',
    path: '/api/v1/config',
    permission: 'read',
    summary:
      'The [cluster configuration](../guides/configuration.md), its history, and how far each host has applied it.',
    response: configDocumentSchema,
    handle: ({ supervisor }) => supervisor.cluster.describe(),
  }),
  route({
    method: 'POST',
    path: '/api/v1/config/apply',
    permission: 'admin',
    summary: 'Replaces the cluster configuration.',
    body: configBody,
    response: configChangeDocumentSchema,
    handle: (call, { base_revision, file, prune, rollback, force, yes, dry_run, ...given }) =>
      call.supervisor.cluster.apply({
        ...given,
        baseRevision: base_revision,
        file: file === undefined ? undefined : { name: file, isPruning: prune },
        isRollback: rollback,
        by: authorOf(call),
        ...consentOf(call, { force, yes, dry_run }),
      }),
  }),
  route({
    method: 'POST',
    path: '/api/v1/hosts/add',
    permission: 'admin',
    summary: 'Adds a host to the cluster, but to none of its led groups.',
    body: hostBody,
    response: doneDocumentSchema,
    handle: async ({ supervisor }, body) =>
      resultOf(await supervisor.cluster.changeHosts(hostChange('add', body.host, supervisor))),
  }),
  route({
    method: 'POST',
    path: '/api/v1/hosts/remove',
    permission: 'admin',
    summary: 'Removes a host that has left all led groups from the cluster.',
    body: hostBody,
    response: doneDocumentSchema,
    handle: async ({ supervisor }, body) =>
      resultOf(await supervisor.cluster.changeHosts(hostChange('remove', body.host, supervisor))),
  }),
  route({
    method: 'POST',
    path: '/api/v1/hosts/reset',
    permission: 'admin',
    summary:
      'Removes the lost majority of the hosts from the cluster. Returns `E_BUSY` at first; retry every few seconds.',
    body: emptyBody,
    response: doneDocumentSchema,
    handle: async ({ supervisor }) => resultOf(await supervisor.cluster.changeHosts({ kind: 'reset' })),
  }),
  route({
    method: 'GET',
    path: '/api/v1/keys',
    permission: 'read',
    summary: 'Lists the [access keys](../guides/access-keys.md).',
    response: keysDocumentSchema,
    handle: ({ supervisor, nowUnixMs }) => keysDocument(supervisor.cluster.access(), nowUnixMs()),
  }),
  route({
    method: 'POST',
    path: '/api/v1/keys/create',
    permission: 'admin',
    summary: 'Registers an access key.',
    body: createKeyBody,
    response: configChangeDocumentSchema,
    handle: (call, body) => {
      const { name, role, expires, public_key: publicKey } = body;
      const createdUnixMs = call.nowUnixMs();
      const expiresUnixMs = expires === undefined ? null : createdUnixMs + expires;
      return changeAccess(call, body, { kind: 'create', key: { name, role, publicKey, createdUnixMs, expiresUnixMs } });
    },
  }),
  route({
    method: 'POST',
    path: '/api/v1/keys/revoke',
    permission: 'admin',
    summary: 'Revokes an access key.',
    body: revokeKeyBody,
    response: configChangeDocumentSchema,
    handle: (call, body) => changeAccess(call, body, { kind: 'revoke', name: body.name }),
  }),
  route({
    method: 'POST',
    path: '/api/v1/keys/anonymous',
    permission: 'admin',
    summary: 'Allows or denies reading without credentials.',
    body: anonymousBody,
    response: configChangeDocumentSchema,
    handle: (call, body) => changeAccess(call, body, { kind: 'anonymous', anonymous: body.anonymous }),
  }),
  route({
    method: 'GET',
    path: '/api/v1/members',
    permission: 'read',
    summary: 'The hosts and servers of the cluster, and their admissions.',
    response: membersDocumentSchema,
    handle: ({ supervisor }) => supervisor.joining.members(),
  }),
  route({
    method: 'POST',
    path: '/api/v1/invitations',
    permission: 'admin',
    summary: 'Stores an [invitation](../guides/members.md#add-a-host) on this monitor. Used by `ts invite`.',
    body: invitationBody,
    response: doneDocumentSchema,
    handle: ({ supervisor }, { expires, ...invitation }) => ({
      done: true as const,
      text: `The invitation is valid until ${supervisor.joining.invite({ ...invitation, expiresMs: expires })}.`,
    }),
  }),
  route({
    method: 'POST',
    path: '/api/v1/join',
    permission: 'public',
    summary: 'Serves an invitation to a host that proves that it has the token. Used by `ts join`.',
    body: joinBody,
    response: offerDocumentSchema,
    handle: serveInvitation,
  }),
  route({
    method: 'GET',
    path: '/api/v1/upgrade',
    permission: 'read',
    summary: 'The version on each host, and the [feature level](../guides/upgrade.md).',
    response: upgradeDocumentSchema,
    handle: ({ supervisor }) => supervisor.cluster.describeUpgrade(),
  }),
  route({
    method: 'POST',
    path: '/api/v1/upgrade/finish',
    permission: 'admin',
    summary: 'Raises the feature level to the highest that all hosts support.',
    body: finishBody,
    response: configChangeDocumentSchema,
    handle: (call, { reason, dry_run: isDryRun }) =>
      call.supervisor.cluster.finishUpgrade({ by: authorOf(call), reason, isDryRun }),
  }),
  route({
    method: 'GET',
    path: '/api/v1/diagnosis',
    permission: 'operate',
    summary: 'The configuration and recent log of this monitor.',
    response: diagnosisDocumentSchema,
    handle: ({ diagnosis }) => diagnosis.describe(),
  }),
  route({
    method: 'GET',
    path: '/api/v1/nonce',
    permission: 'login',
    summary: 'A nonce for [signing one request](#authorization).',
    response: nonceDocumentSchema,
    handle: ({ access }) => access.issueNonce(),
  }),
  route({
    method: 'GET',
    path: '/healthz',
    permission: 'public',
    summary: '200 while this monitor can vote, otherwise 503.',
    response: healthDocumentSchema,
    handle: ({ scans, response }) =>
      afterScan(scans.health(), (health) => {
        response.status(health.status === 'ok' ? 200 : 503);
        return health;
      }),
  }),
  route({
    method: 'GET',
    path: '/metrics',
    permission: 'read',
    summary: 'Prometheus [metrics](metrics.md).',
    handle: ({ scrape, request, response, next }) => scrape(request, response, next),
  }),
];

function stream({ access, page, request, response, next }: Call): unknown {
  access.guardStream(request, response);
  return page.live(request, response, next);
}

function changeAccess(
  call: Call,
  { reason, dry_run: isDryRun }: { readonly reason: string; readonly dry_run: boolean },
  change: AccessChange,
): Promise<ConfigChangeDocument> {
  return call.supervisor.cluster.changeAccess({ change, by: authorOf(call), reason, isDryRun });
}

function authorOf({ access, request }: Pick<Call, 'access' | 'request'>): string {
  const { user, key } = access.operatorOf(request);
  return operatorText(user ?? 'unknown', key, plainAddress(request.socket.remoteAddress ?? '?'));
}

function consentOf(
  { access, request }: Call,
  body: { force?: unknown; yes?: boolean | string; dry_run?: boolean },
): Consent {
  const { force, yes: confirmation = false, dry_run: isDryRun = false } = body;
  return { isForced: force === true, confirmation, isDryRun, requireAdmin: () => access.requireRole(request, 'admin') };
}

/** Adds the operation to the history of the groups that it changes. */
async function submitOperation(call: Call, { yes, dry_run, ...request }: z.output<typeof operationBody.schema>) {
  const { supervisor, access } = call;
  const consent = consentOf(call, { force: request.force, yes, dry_run });
  const result = await supervisor.operations.submit(request, authorOf(call), consent);
  if (result.operation === null) return result;
  const [{ id, title }, { user, key }, { socket }] = [result.operation, access.operatorOf(call.request), call.request];
  const from = joinAddress(plainAddress(socket.remoteAddress ?? '?'), socket.remotePort ?? 0);
  const entry = {
    port: 'HTTP',
    by: null,
    from,
    request: `operation ${id}`,
    args: `(${title})`,
    durationMs: 0,
  } as const;
  for (const group of result.groups)
    supervisor.recordRequest({
      ...entry,
      ...(user !== null && { user }),
      ...(key !== null && { key }),
      group,
      outcome: 'submitted',
    });
  return result;
}

/** Each fetch of an invitation appears in the history of every group, because it reveals their passwords. */
async function serveInvitation({ supervisor, request: { socket } }: Call, request: JoinRequest) {
  const sender = plainAddress(socket.remoteAddress ?? '?');
  const offer = await supervisor.joining.respond(request, sender);
  if (request.step !== 'offer') return offer;
  const entry = { port: 'HTTP', by: null, from: joinAddress(sender, socket.remotePort ?? 0), durationMs: 0 } as const;
  const use = { request: 'an invitation', args: `(to join as ${request.host})`, outcome: 'done' };
  for (const group of supervisor.groupNames()) supervisor.recordRequest({ ...entry, ...use, group });
  return offer;
}

function operationIdOf({ request }: Call): number {
  const id = String(request.params['id']);
  if (/^[1-9]\d{0,8}$/.test(id)) return Number(id);
  throw new AppError('E_USAGE', `"${id.slice(0, 64)}" is not the ID of an operation`, {
    hint: 'See ts operation list.',
  });
}

async function moveMaster(call: GroupCall, change: PreviewedChange, { yes }: { yes: boolean | string }) {
  await call.supervisor.judgeSwitchover(call.group, change, consentOf(call, { yes }));
  return submit(call, change);
}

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

function requireDispensable({ supervisor, group }: GroupCall, address: string): void {
  const risks = supervisor.cluster.departureRisks(group, parseAddress(address).host);
  if (risks.length === 0) return;
  if (supervisor.namespace !== undefined) throw managedByHelm();
  throw new AppError('E_UNSAFE', risks.join('\n'), {
    hint: 'Add another host first. To accept this instead, use the command "remove host" with --force.',
  });
}

function resultOf(answer: Answer): DoneDocument {
  return done(textOf(answer));
}

function done(text: string): DoneDocument {
  return { done: true, text };
}

function noDivergedWrites({ monitor }: Supervisor, what: string): AppError {
  return new AppError('E_NO_DIVERGED_WRITES', `${monitor} has no diverged writes ${what}`, {
    hint: 'See ts lost list, and the status of the server in ts show server.',
  });
}
