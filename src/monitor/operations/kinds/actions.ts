// What the steps of several kinds of operations have in common.

import * as z from 'zod/mini';
import {
  hostOf,
  serverId,
  type Change,
  type PreviewedChange,
  type ServerId,
  type ServerSnapshot,
} from '../../../../sentinel/index.js';
import { isDrained } from '../../../api/group-status.js';
import type { JobDocument, JobRequest } from '../../../api/job.js';
import type { ServerDocument } from '../../../api/server.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { monitorSchema, serverSchema } from '../../../platform/values/schemas.js';
import { textOf } from '../../../texts/refusals.js';
import { BRIEF_MS, type StepContext } from './kind.js';
import { monitorOf, type Services } from './parts.js';

/** A step's context, whatever the arguments of its kind. */
export type Context = Omit<StepContext<never>, 'amend'>;

export const monitorsSchema = z.readonly(z.array(monitorSchema));

/** A server, and the monitor on its host. */
export const placeSchema = z.object({ server: serverSchema, monitor: monitorSchema });
export type Place = z.output<typeof placeSchema>;

export function placeOf(services: Services, server: ServerDocument): Place {
  return { server: idOf(server), monitor: monitorOf(services, server) };
}

export function idOf({ host, port }: ServerDocument): ServerId {
  return serverId(joinAddress(host, port));
}

export function serverIn({ documentOf }: Services, group: string, id: ServerId): ServerDocument | undefined {
  return documentOf(group).servers.find((server) => idOf(server) === id);
}

export function isInService({ status }: ServerDocument): boolean {
  return ['ok', 'degraded', 'takeover', 'sync-lost', 'concern'].includes(status.kind);
}

/** Resolves with the description of the result, and rejects with the refusal. */
export async function change(context: Context, group: string, request: Change): Promise<string> {
  const [startedAtMs, { master }] = [context.timers.nowMs(), context.snapshotOf(group)];
  const text = textOf(await context.supervisor.request(group, request));
  if (context.snapshotOf(group).master !== master) context.noteRequest(group, 'a change of master', startedAtMs);
  return text;
}

/** Like `change`, for one that may move the master. What a switchover loses may have changed since the plan. */
export async function switchOver(context: Context, group: string, request: PreviewedChange): Promise<string> {
  requireUndrained(context, group, request);
  await context.judge(group, request);
  return change(context, group, request);
}

/** A failover uses a drained host as its last resort. An operation must not, because that host may be restarting. */
export function requireUndrained({ supervisor, snapshotOf }: Services, group: string, request: PreviewedChange): void {
  const [preview, snapshot] = [supervisor.preview(group, request), snapshotOf(group)];
  if (preview.kind !== 'switchover') return;
  const host = hostOf(preview.master);
  if (snapshot.monitors.some(({ monitor }) => hostOf(monitor) === host && isDrained(snapshot, monitor))) {
    const hint = `${group} was not switched over. When that maintenance is finished: ts undrain ${host}`;
    throw new AppError('E_NOT_OWNER', `the successor ${preview.master} is on a drained host`, { hint });
  }
}

interface JobOptions {
  /** How long the job may be refused for a transient reason. */
  readonly patienceMs?: number;
  /** The job is refused if this server is the master. */
  readonly unlessMaster?: ServerId;
}

/** Runs a job on this host. Only one that can be undone is interrupted. Rejects with E_ENGINE_OPERATION if it fails. */
export async function runJob(
  context: Context,
  group: string,
  request: JobRequest,
  { patienceMs = BRIEF_MS, unlessMaster }: JobOptions = {},
): Promise<JobDocument> {
  const { jobs, retry, say, setPercent, signal, snapshotOf } = context;
  const started = await retry(() => {
    if (snapshotOf(group).master === unlessMaster)
      throw new AppError('E_IS_MASTER', `${unlessMaster} has become the master`);
    return jobs.start(group, request);
  }, patienceMs);
  const isHarmless = request.kind === 'prepare' || request.kind === 'archive' || request.kind === 'save';
  const job = await jobs.finish(started, { onPercent: setPercent, ...(isHarmless && { signal }) });
  say(job.text);
  return job;
}

/** Waits until this host's server is in service according to a probe after now, so that no earlier status counts. */
export async function awaitLocalServer(
  context: Context,
  group: string,
  id: ServerId,
  patienceMs?: number,
): Promise<void> {
  const { host, timers, waitFor, snapshotOf } = context;
  const sinceMs = timers.nowMs();
  host.probeNow(group);
  await waitFor(() => {
    const [server, own] = [serverIn(context, group, id), snapshotOf(group).servers.find((each) => each.server === id)];
    if (server === undefined || own === undefined) throw new AppError('E_UNKNOWN_SERVER', `${id} has been removed`);
    if (!isInService(server)) return `${server.server} ${server.status.text}`;
    const isFresh = isAnsweredSince(own, timers.nowMs() - sinceMs);
    return isFresh && (own.role === 'master' || own.isLinked) ? null : `${server.server} has not reported yet`;
  }, patienceMs);
}

/** A status from before a restore or a restart does not count, if the master's data has had a new lineage since. */
export function awaitReplicas(context: Context, group: string, replicas: readonly Place[]): Promise<void> {
  const find = (id: ServerId | null) => (id === null ? [] : (serverIn(context, group, id) ?? []));
  return context.waitFor(() => {
    const ids =
      replicas.length === 0 ? [] : [context.snapshotOf(group).master, ...replicas.map(({ server }) => server)];
    const servers = ids.flatMap(find);
    const late = servers.find((each) => !isInService(each) || each.position?.lineage !== servers[0]?.position?.lineage);
    return late === undefined
      ? null
      : `${late.server} ${isInService(late) ? 'has not reported yet' : late.status.text}`;
  });
}

/** Whether the server has answered a probe that this monitor has sent within the last `elapsedMs`. */
export function isAnsweredSince(server: ServerSnapshot | undefined, elapsedMs: number): boolean {
  return (server?.answeredAgoMs ?? Number.POSITIVE_INFINITY) + PROBE_IN_FLIGHT_MS < elapsedMs;
}

/** An answer that arrives this soon may be to a probe from before. */
const PROBE_IN_FLIGHT_MS = 100;
