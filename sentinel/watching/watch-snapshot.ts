// Builds a watched group's snapshot, in the same form as a led group's.

import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { View } from '../model/message.js';
import { majorityOf } from '../model/quorum.js';
import type { ServerHealth } from '../state/health.js';
import type { SeenView } from '../detection/verdict.js';
import type { WriteStop } from '../fencing/write-stop.js';
import { concernNotes, faultNote, type Note } from '../show/notes.js';
import { probedSnapshot, type GroupSnapshot, type MonitorSnapshot, type ServerSnapshot } from '../show/snapshot.js';
import { concernStatus, mostFrequent, type PlainStatus, type Status } from '../show/status.js';
import { claimants, freshObservations, heardAtMs, isAgreedDown, isReached } from './watch-state.js';
import type { HeardObservation, Watch } from './watch-state.js';

export function watchSnapshot(known: Watch): GroupSnapshot {
  const watch: SeenWatch = { ...known, observations: freshObservations(known) };
  const { config, master } = watch;
  return {
    group: config.group,
    self: config.self,
    epoch: 0 as Epoch,
    version: master?.version ?? 0,
    phase: master === null && config.isActiveActive !== true ? 'unsettled' : 'stable',
    master: master?.server ?? null,
    clientMaster: master?.server ?? null,
    target: null,
    order: orderOf(watch),
    sinceUnixMs: master?.sinceUnixMs ?? null,
    // One monitor is enough to watch a group.
    quorum: 1,
    majority: 1,
    hasQuorum: true,
    servers: [...watch.serverHealth.values()].map((health) => serverSnapshot(watch, health)),
    monitors: config.voters.toSorted().map((monitor) => monitorSnapshot(watch, monitor)),
    former: [],
    nextVoters: null,
    leadership: 'watching',
    leader: null,
    lease: { isOn: false, localMonitor: null, heldMs: null, promises: [] },
    virtualAddress: null,
    writeStop: writeStop(watch),
    ...workersOf(watch),
    notes: notesOf(watch),
  };
}

/** Servers that elect among themselves keep the order as their priorities. */
function orderOf(watch: SeenWatch): readonly ServerId[] {
  const { servers, minWorking } = watch.config;
  const rank = (server: ServerId): number =>
    watch.serverHealth.get(server)?.report?.priority || Number.MAX_SAFE_INTEGER;
  return minWorking === undefined ? servers : servers.toSorted((a, b) => rank(a) - rank(b));
}

function workersOf(watch: SeenWatch): Pick<GroupSnapshot, 'workers'> {
  const { servers, minWorking, dynamicQuorum, isActiveActive = false } = watch.config;
  if (minWorking === undefined) return {};
  const working = servers.filter((server) => {
    const view = bestView(viewsOf(watch, server));
    if (dynamicQuorum !== undefined && view?.concerns?.some(({ stopsWrites }) => stopsWrites) === true) return false;
    return view?.fault === null && !view.isSyncing && !isAgreedDown(watch.observations, server);
  });
  const needed = dynamicQuorum === undefined ? minWorking : majorityOf(working.length);
  return { workers: { working: working.length, needed, isActiveActive } };
}

/** What this monitor knows, and what is seen now. */
interface SeenWatch extends Watch {
  readonly observations: readonly HeardObservation[];
}

function viewsOf(watch: SeenWatch, server: ServerId): readonly SeenView[] {
  return watch.observations.flatMap(({ monitor, views }) =>
    views.filter((view) => view.server === server).map((view) => ({ monitor, view })),
  );
}

function serverSnapshot(watch: SeenWatch, health: ServerHealth): ServerSnapshot {
  const [{ server }, { config, serverHealth, now }] = [health, watch];
  const [views, master] = [viewsOf(watch, server), watch.master?.server ?? null];
  const isActive = config.isActiveActive === true;
  const isArbitrator = config.dynamicQuorum?.arbitrators.includes(server) === true;
  return {
    ...probedSnapshot(health, (master && serverHealth.get(master)) ?? null, now),
    role: (isActive && !isArbitrator) || server === master ? 'master' : master === null ? null : 'replica',
    status: statusOf(watch, server, views),
    localMonitor: null,
    isOdown: isAgreedDown(watch.observations, server),
    ...(isActive && { sinceUnixMs: watch.changedUnixMs.get(server) }),
    views,
  };
}

function statusOf(watch: SeenWatch, server: ServerId, views: readonly SeenView[]): Status {
  const doubtful = views.flatMap(({ view: { evidence } }) => evidence ?? []);
  const evidence = mostFrequent(doubtful);
  if (isAgreedDown(watch.observations, server)) return { kind: 'down', evidence };
  const view = bestView(views);
  if (view === null) return doubtful.length > 0 ? { kind: 'suspect', evidence } : { kind: 'unknown' };
  if (view.fault !== null)
    return view.fault === 'no-route' ? { kind: 'unknown' } : { kind: 'faulty', fault: view.fault };
  const stop = server === watch.master?.server ? writeStop(watch) : null;
  if (stop !== null) return { kind: 'writesRefused', stop };
  if (doubtful.length > 0) return { kind: 'suspect', evidence };
  return concernStatus(view) ?? { kind: watch.config.isActiveActive === true ? 'ok' : roleStatus(watch, view) };
}

/** The status of a server that responds, by what it says of its role. */
function roleStatus({ master, serverHealth }: SeenWatch, view: View): PlainStatus {
  const { server, role, follows, isSyncing, isLinked } = view;
  if (server === master?.server) return role === 'master' ? 'ok' : 'notMaster';
  if (role === 'master') return 'claimsMaster';
  // A replica may know its master by another name than the configuration.
  if (follows !== null && follows !== master?.server && serverHealth.has(follows)) return 'followsAnother';
  if (isSyncing) return 'syncing';
  return isLinked ? 'ok' : 'linkDown';
}

/** The view of the first monitor that gets a response; null if none does. */
function bestView(views: readonly SeenView[]): View | null {
  const all = views.map(({ view }) => view);
  return all.find(isReached) ?? all.find(({ fault }) => fault !== null) ?? null;
}

/** Why clients cannot write to the master, as the master reports it. */
function writeStop(watch: SeenWatch): WriteStop | null {
  const masters = watch.config.isActiveActive === true ? watch.config.servers : [watch.master?.server ?? []].flat();
  const view = masters
    .map((server) => bestView(viewsOf(watch, server)))
    .find((each) => each?.role === 'master' && each.refusal !== null);
  if (view === undefined || view === null || view.refusal === null) return null;
  const master = view.server;
  if (view.refusal !== 'few-replicas') return { cause: view.refusal };
  const linked = [...watch.serverHealth.values()].filter(({ report }) => report?.upstream?.isLinked === true).length;
  const reported = watch.serverHealth.get(master)?.report?.shortage ?? { linked, needed: linked + 1 };
  return { cause: 'few-replicas', ...reported };
}

function monitorSnapshot(watch: SeenWatch, monitor: MonitorId): MonitorSnapshot {
  const atMs = heardAtMs(watch, monitor);
  const isLive = watch.observations.some((heard) => heard.monitor === monitor);
  const heardAgoMs = atMs === null ? null : Math.max(0, watch.now - atMs);
  const isSelf = monitor === watch.config.self;
  return { monitor, isSelf, isLive, heardAgoMs, promised: null, votedFor: null, muted: null };
}

function notesOf(watch: SeenWatch): readonly Note[] {
  const { config, observations } = watch;
  const absent = config.voters.filter((voter) => observations.every(({ monitor }) => monitor !== voter)).toSorted();
  const masters = claimants(observations);
  const drained = config.voters.filter((voter) =>
    voter === config.self ? watch.isDrained : watch.peers.get(voter)?.observation?.isDrained === true,
  );
  return [
    ...drained.toSorted().map((monitor) => ({ kind: 'hostDrained', monitor }) as const),
    ...(masters.length === 1 || config.isActiveActive === true ? [] : [{ kind: 'mastersElected', masters } as const]),
    ...absent.map((monitor) => ({ kind: 'monitorAbsent', monitor }) as const),
    ...config.servers.flatMap((server) => viewsOf(watch, server).map(faultNote).find(Boolean) ?? []),
    ...watch.findings.map((problem) => ({ kind: 'concern', problem }) as const),
    ...concernNotes(observations.flatMap(({ views }) => views)),
  ];
}
