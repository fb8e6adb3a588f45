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
import { NO_PROCESS, perform, SUPERSEDED, type ModelServer, type ServerCommand } from '../model/model-server.js';
import { answerProbe, limitFullSyncs, type Probe } from '../model/replication.js';
import { hostNumberOf } from './addresses.js';
import { MODEL_JOBS, runModelJob } from './model-jobs.js';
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
  return { ...kind, jobs: () => MODEL_JOBS, open: (settings) => openEngine(settings, host) };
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
    cautions: () => Promise.resolve(host.servers.cautions),
    noteGroup: ({ servers }) => {
      for (const server of servers)
        if (hostNumberOf(server) === host.owner.n) host.servers.members.set(server, servers);
    },
  };
}

function attach(id: ServerId, limits: Limits, host: Host): EngineServer {
  const connection = new ServerConnection({ ...host, server: id });
  const act = (timeoutMs: number, run: (server: ModelServer) => ActionResult) =>
    connection.request(timeoutMs, run, ({ reason }): ActionResult => ({ isDone: false, reason }));
  const send = (timeoutMs: number, command: ServerCommand) => act(timeoutMs, (server) => perform(server, command));
  const limit = (server: ModelServer, waived = 0): ModelServer =>
    Object.assign(server, { replicaRule: { ...limits, minReplicas: limits.minReplicas - waived } });
  return {
    server: id,
    ...probesOf(connection, host),
    promote: ({ timeoutMs, isReturn = false }) => send(timeoutMs, { kind: 'promote', isReturn }),
    prepareSource: (timeoutMs) => send(timeoutMs, { kind: 'promote', isReturn: true }),
    leave: (timeoutMs) => send(timeoutMs, { kind: 'promote', isReturn: false }),
    fence: ({ timeoutMs }) =>
      connection.request(
        timeoutMs,
        (server) => {
          perform(server, { kind: 'fence' });
          return { isDone: true, position: server.position, warning: null } as const;
        },
        ({ kind, reason }) => ({ isDone: false, reason, server: kind === 'refused' ? 'gone' : 'silent' }) as const,
      ),
    unfence: ({ timeoutMs, isWanted, waivedReplicas }) =>
      act(timeoutMs, (server) =>
        isWanted?.() === false ? SUPERSEDED : perform(limit(server, waivedReplicas), { kind: 'unfence' }),
      ),
    dismiss: (timeoutMs) => act(timeoutMs, ({ position }) => ({ isDone: true, position })),
    follow: (master, { timeoutMs }) => send(timeoutMs, { kind: 'follow', master }),
    hold: (forMs, timeoutMs) => send(timeoutMs, { kind: 'hold', timeoutMs: forMs }),
    resume: ({ timeoutMs }) => send(timeoutMs, { kind: 'resume' }),
    runJob: (job) => runModelJob(job, id, host),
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
  const instances = new Map<ServerId, string>();
  const answer =
    (depth: Probe['depth']) =>
    (server: ModelServer): ProbeResult => {
      const result = answerProbe(servers.byId, server, { depth, instances });
      if (result.kind === 'answered') limitFullSyncs(servers.byId, server, rule ?? undefined);
      return result;
    };
  const failed = ({ kind }: Failure): ProbeResult => ({ kind });
  return {
    probe: (timeoutMs) => connection.request(timeoutMs, answer('report'), failed),
    ping: (timeoutMs) => connection.request(timeoutMs, answer('ping'), failed),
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
    inspect: () => owner.call(1, () => ({ ...(servers.find(id)?.inspect() ?? NO_PROCESS), hasOtherListener: false })),
    signal: (signal) =>
      owner.call(1, (): ActionResult => {
        const server = servers.find(id);
        if (server?.isUp !== true) return { isDone: false, reason: `${id} has no process` };
        if (signal === 'kill') servers.kill(server);
        else if (signal === 'suspend') server.suspend();
        else server.unsuspend();
        return { isDone: true, position: null };
      }),
  };
}
