// The parts of a monitor that operations use, and the calls by which a plan asks other hosts.

import * as z from 'zod/mini';
import { hostOf, type GroupSnapshot, type MonitorId } from '../../../../sentinel/index.js';
import { backupsDocumentSchema, type BackupsDocument } from '../../../api/backups.js';
import { findServer } from '../../../api/find-server.js';
import { createGroupDocuments, type GroupDocument } from '../../../api/group.js';
import { hostDocumentSchema, withGroupsNamed, type HostDocument } from '../../../api/host.js';
import { JOBS } from '../../../api/job.js';
import { findSnapshot, type Supervisor } from '../../../api/supervisor.js';
import type { PeerChannel } from '../../../net/peers/channel.js';
import { parseAddress } from '../../../platform/endpoint/host-port.js';
import type { Resolver } from '../../../platform/endpoint/resolver.js';
import { AppError } from '../../../platform/errors.js';
import type { Timers } from '../../../platform/timers.js';
import { serverSchema } from '../../../platform/values/schemas.js';
import { textOf } from '../../../texts/refusals.js';
import type { HostController } from '../../drain/host-control.js';
import type { Groups } from '../../groups/groups.js';
import type { Jobs } from '../../jobs/jobs.js';
import type { Releases } from '../../release/releases.js';
import type { Rotation } from '../../rotation/rotation.js';

export interface Parts {
  readonly supervisor: Supervisor;
  readonly groups: Pick<Groups, 'settings'>;
  readonly host: HostController;
  readonly jobs: Jobs;
  readonly rotation: Rotation;
  readonly releases: Pick<Releases, 'progress' | 'hasApplied'>;
  readonly resolver: Resolver;
  /** The hosts of the cluster. */
  readonly hosts: () => readonly MonitorId[];
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

export interface Services extends Parts {
  readonly remote: ReturnType<typeof serveCalls>;
  /** Throws AppError E_UNKNOWN_GROUP or E_STARTING. */
  readonly snapshotOf: (group: string) => GroupSnapshot;
  readonly documentOf: (group: string) => GroupDocument;
}

export function createServices(parts: Parts, channel: PeerChannel): Services {
  const [snapshotOf, describe] = [
    (group: string) => findSnapshot(parts.supervisor, group),
    createGroupDocuments(parts),
  ];
  return {
    ...parts,
    remote: serveCalls(parts, channel),
    snapshotOf,
    documentOf: (group) => describe(snapshotOf(group)),
  };
}

const jobCall = z.object({
  group: z.string(),
  kind: z.enum(JOBS),
  backup: z.optional(z.string()),
  delta: z.optional(z.boolean()),
  force: z.optional(z.boolean()),
});
const memberCall = z.object({
  group: z.string(),
  kind: z.enum(['add', 'remove']),
  server: serverSchema,
  isDryRun: z.boolean(),
});

function serveCalls({ supervisor, host, jobs }: Parts, channel: PeerChannel) {
  const serve = <Request, Reply>(
    [name, request, reply]: readonly [string, z.ZodMiniType<Request>, z.ZodMiniType<Reply>],
    handle: (given: Request) => Reply | Promise<Reply>,
  ) => channel.serve({ name, request, reply, timeoutMs: 45_000 }, handle);
  const running = (group: string): string => findSnapshot(supervisor, group).group;
  return {
    checkHost: serve<null, HostDocument>(['check-host', z.null(), hostDocumentSchema], () =>
      withGroupsNamed(host.check()),
    ),
    /** Rejects if the job would be refused now. */
    checkJob: serve(['check-job', jobCall, z.null()], ({ group, ...job }) => {
      jobs.start(running(group), { ...job, dry_run: true });
      return null;
    }),
    listBackups: serve<string, BackupsDocument>(['list-backups', z.string(), backupsDocumentSchema], (group) =>
      jobs.backups(running(group)),
    ),
    /** The cluster configuration in a backup, as JSON. */
    readConfiguration: serve(['read-configuration', jobCall, z.string()], async ({ group, backup }) => {
      return (await jobs.finish(jobs.start(running(group), { kind: 'configuration', backup }))).text;
    }),
    /** Rejects with E_BUSY and the present step until the change is complete. */
    changeMembers: serve(['change-members', memberCall, z.string()], async ({ group, isDryRun, ...change }) =>
      textOf(await host.changeMembers(running(group), change, isDryRun)),
    ),
  };
}

/** The named group, or the only one. Throws an AppError unless this monitor votes in it. */
export function selectGroup({ supervisor, documentOf }: Services, name: string | undefined): GroupDocument {
  const names = supervisor.groupNames();
  const selected = name ?? (names.length === 1 ? names[0] : undefined);
  if (selected === undefined) {
    throw new AppError('E_USAGE', `this monitor has ${names.length} groups; select one`, {
      hint: `Add --group, one of: ${names.join(', ')}.`,
    });
  }
  return requireMember(documentOf(selected));
}

/** The server at this address, in the named group or in any. */
export function selectServer(services: Services, group: string | undefined, address: string | undefined) {
  const names = group === undefined ? services.supervisor.groupNames() : [group];
  const found = findServer(names.map(services.documentOf), required(address, 'host'));
  return { ...found, group: requireMember(found.group) };
}

function requireMember(group: GroupDocument): GroupDocument {
  const note = group.notes.find(({ kind }) => kind === 'not-member' || kind === 'removed');
  if (note === undefined) return group;
  throw new AppError('E_NOT_MEMBER', note.text);
}

/** The monitor of a host that is given by its address, by the name of its monitor, or by any name that resolves to it. */
export async function selectHost(
  { supervisor, hosts, resolver }: Services,
  given: string | undefined,
): Promise<MonitorId> {
  const { host } = parseAddress(required(given, 'host'));
  const named = hosts().filter((monitor) => supervisor.nameOf(monitor) === host);
  const known = hosts().find((monitor) => hostOf(monitor) === host) ?? (named.length === 1 ? named[0] : undefined);
  const address = known === undefined ? await resolver.find(host) : null;
  const found =
    known ?? hosts().find((monitor) => address !== null && resolver.addressesOf(hostOf(monitor)).includes(address));
  if (found !== undefined) return found;
  throw new AppError('E_UNKNOWN_SERVER', `${host} is not a host of the cluster`, {
    hint: `The hosts are ${hosts().map(hostOf).join(', ')}.`,
  });
}

/** The monitor on a server's host. Throws AppError E_ENGINE_OPERATION if there is none. */
export function monitorOf({ hosts }: Pick<Services, 'hosts'>, { host }: { readonly host: string }): MonitorId {
  const found = hosts().find((monitor) => hostOf(monitor) === host);
  if (found !== undefined) return found;
  throw new AppError('E_ENGINE_OPERATION', `${host} has no monitor`, { hint: `To add one: ts add host ${host}` });
}

export function required<T>(value: T | undefined, field: string): T {
  if (value !== undefined) return value;
  throw new AppError('E_USAGE', `"${field}" is missing`);
}
