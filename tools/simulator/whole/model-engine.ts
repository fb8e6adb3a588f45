// The `redis` engine of a simulated monitor: it has the keys and capabilities of the real one, and acts on model servers.

import type { ActionResult, FullSyncRule, ProbeResult, ServerId } from '../../../sentinel/index.js';
import {
  STAYS_FENCED,
  type Engine,
  type EngineServer,
  type ReleaseResult,
  type ServerProcess,
} from '../../../src/engines/contract/engine.js';
import type { EngineKind, EngineSettings, LedKind } from '../../../src/engines/contract/engine-kind.js';
import { redisKind } from '../../../src/engines/redis/redis-kind.js';
import type { ModelServer } from '../model/model-server.js';
import { hostNumberOf } from './addresses.js';
import { ServerConnection, type ConnectionOptions, type Failure } from './server-connection.js';

type Host = Omit<ConnectionOptions, 'server'>;

/** What a master needs of its replicas after its next unfence. */
interface Limits {
  minReplicas: number;
  withinMs: number;
}

/** Settings whose work would leave the simulation. */
const UNMODELLED = ['virtualAddresses', 'readerAddresses', 'powerFence', 'watchdogDevice', 'backup', 'auth', 'tls'];

/** Throws for any other engine, and when a group is opened or reconfigured with a setting that has no model. */
export function modelEngineOf(name: string, host: Host): EngineKind {
  if (name !== redisKind.name) throw new Error(`the simulator has no model of the engine ${name}`);
  const kind: LedKind = redisKind;
  return { ...kind, open: (settings) => openEngine(settings, host) };
}

function openEngine(settings: EngineSettings, host: Host): Engine<EngineSettings> {
  const limits = { minReplicas: 0, withinMs: 0 };
  const reconfigure = (changed: EngineSettings): void => {
    for (const [key, value] of Object.entries(changed))
      if (UNMODELLED.includes(key) && [value ?? []].flat().length > 0)
        throw new Error(`the simulator has no model of ${key}`);
    limits.withinMs = Number(changed.engineKeys['replica_timeout']);
  };
  reconfigure(settings);
  return {
    attach: (server) => attach(server, limits, host),
    requireReplicas: (minReplicas) => void (limits.minReplicas = minReplicas),
    reconfigure,
    noteGroup: ({ servers }) => {
      for (const server of servers)
        if (hostNumberOf(server) === host.owner.n) host.servers.members.set(server, servers);
    },
  };
}

function attach(id: ServerId, limits: Limits, host: Host): EngineServer {
  const connection = new ServerConnection({ ...host, server: id });
  const act = (timeoutMs: number, perform: (server: ModelServer) => ActionResult) =>
    connection.request(timeoutMs, perform, ({ reason }): ActionResult => ({ isDone: false, reason }));
  const limit = (server: ModelServer, waived = 0): ModelServer =>
    Object.assign(server, { replicaRule: { ...limits, minReplicas: limits.minReplicas - waived } });
  return {
    server: id,
    ...probesOf(connection, host),
    promote: ({ timeoutMs, unfences, isReturn = false }) =>
      act(timeoutMs, (server) => (unfences ? limit(server) : server).promote({ unfences, isReturn })),
    prepareSource: (timeoutMs) => act(timeoutMs, (server) => server.promote({ unfences: false, isReturn: true })),
    leave: (timeoutMs) => act(timeoutMs, (server) => server.promote({ unfences: false, isReturn: false })),
    fence: ({ timeoutMs }) =>
      connection.request(
        timeoutMs,
        (server) => {
          server.fence(true);
          return { isDone: true, position: server.position, warning: null } as const;
        },
        ({ kind, reason }) => ({ isDone: false, reason, server: kind === 'refused' ? 'gone' : 'silent' }) as const,
      ),
    unfence: ({ timeoutMs, isWanted, waivedReplicas }) =>
      act(timeoutMs, (server) =>
        isWanted?.() === false
          ? { isDone: false, reason: 'superseded by a fence' }
          : limit(server, waivedReplicas).fence(false),
      ),
    dismiss: (timeoutMs) => act(timeoutMs, ({ position }) => ({ isDone: true, position })),
    follow: (master, { timeoutMs }) => act(timeoutMs, (server) => server.follow(master)),
    hold: (forMs, timeoutMs) => act(timeoutMs, (server) => server.hold(forMs)),
    resume: ({ timeoutMs }) => act(timeoutMs, (server) => server.resume()),
    release: ({ mayUnfence, timeoutMs }) =>
      connection.request(
        timeoutMs,
        (server) => release(server, mayUnfence),
        ({ reason }): ReleaseResult => ({ isDone: false, reason }),
      ),
    ...(hostNumberOf(id) === host.owner.n && { process: processOf(id, host) }),
    onConnectionLost: (listener) => connection.onLost(listener),
    close: () => Promise.resolve(connection.close()),
  };
}

function probesOf(
  connection: ServerConnection,
  { servers }: Host,
): Pick<EngineServer, 'probe' | 'ping' | 'limitFullSyncs'> {
  let rule: FullSyncRule | null = null;
  let reportedInstance: string | null = null;
  const report = (server: ModelServer): ProbeResult => {
    const replicas = servers.replicasOf(server);
    const result = server.report(replicas.map(({ id }) => id));
    if (result.kind !== 'answered') return result;
    reportedInstance = result.instance;
    server.limitFullSyncs(
      rule ?? undefined,
      replicas.flatMap(({ id, isAwaitingFullSync }) => (isAwaitingFullSync ? id : [])),
    );
    return result;
  };
  const ping = (server: ModelServer): ProbeResult =>
    server.instance === reportedInstance && server.fault === null ? { kind: 'alive' } : report(server);
  const failed = ({ kind }: Failure): ProbeResult => ({ kind });
  return {
    probe: (timeoutMs) => connection.request(timeoutMs, report, failed),
    ping: (timeoutMs) => connection.request(timeoutMs, ping, failed),
    limitFullSyncs: (given) => void (rule = given),
  };
}

function release(server: ModelServer, mayUnfence: boolean): ReleaseResult {
  if (server.role === 'master' && server.isFenced && !mayUnfence)
    return { isDone: false, reason: `${server.id} ${STAYS_FENCED}` };
  Object.assign(server, { isFenced: false, startsFenced: false, replicaRule: null, servesFullSync: null });
  return { isDone: true, warning: null };
}

function processOf(id: ServerId, { owner, servers }: Host): ServerProcess {
  return {
    inspect: () =>
      owner.call(1, () => {
        const { isHung = false, isSuspended = false } = servers.find(id) ?? {};
        const activity = isHung && !isSuspended ? 'slow-command' : 'unknown';
        return { activity, isDurable: false, hasUnixSocket: false, ...(isSuspended && { isStopped: true }) } as const;
      }),
    signal: (signal) =>
      owner.call(1, (): ActionResult => {
        const server = servers.find(id);
        if (server?.isUp !== true) return { isDone: false, reason: `${id} has no process` };
        if (signal === 'kill') servers.kill(server);
        else Object.assign(server, { isHung: true, isSuspended: signal === 'suspend' }).wake();
        return { isDone: true, position: null };
      }),
  };
}
