// Health checks for load balancers, on the paths that Patroni and NetSpyGlass use.

import type { Request, RequestHandler, Response } from 'express';
import type { GroupSnapshot } from '../../../sentinel/index.js';
import {
  probeDocument,
  findLocalServer,
  isLinkedReplica,
  isMaster,
  isRunning,
  acceptsWrites,
  type LocalServer,
} from '../../api/probe.js';
import { findSnapshot, type Supervisor } from '../../api/supervisor.js';
import { Gate } from './gate/gate.js';
import { queryOf } from './requests.js';
import { AppError } from '../../platform/errors.js';
import { size } from '../../platform/values/quantity.js';

/** The paths that load balancers ask, with GET, HEAD or OPTIONS; docs/reference/http.md explains each. */
export const PROBE_PATHS = [
  '/primary',
  '/master',
  '/read-write',
  '/replica',
  '/read-only',
  '/readiness',
  '/health',
  '/liveness',
  '/v2/ping/net/:netid',
  '/v2/ping/net/:netid/se',
] as const;

type ProbePath = (typeof PROBE_PATHS)[number];

/** One handler for each probe. The role probes are those of Patroni, the ping paths those of NetSpyGlass. */
export function createProbes(supervisor: Supervisor): Readonly<Record<ProbePath, RequestHandler>> {
  const answer = createAnswering(supervisor);
  const probe = (test: (own: LocalServer | null, maxLagBytes: number | null) => boolean): RequestHandler => {
    return (request, response) => {
      const { group, maxLagBytes } = readProbeQuery(queryOf(request));
      answer(request, response, group ?? supervisor.groupNames()[0] ?? '', (snapshot) => {
        const own = findLocalServer(snapshot);
        return { status: test(own, maxLagBytes) ? 200 : 503, body: probeDocument(snapshot, own) };
      });
    };
  };
  const probeServer = (test: (own: LocalServer, maxLagBytes: number | null) => boolean): RequestHandler =>
    probe((own, maxLagBytes) => own !== null && test(own, maxLagBytes));
  const ping = (standbyStatus: 200 | 503): RequestHandler => {
    return (request, response) => {
      const group = groupAt(supervisor, String(request.params['netid']));
      answer(request, response, group, (snapshot) => {
        const word = pingWord(findLocalServer(snapshot));
        return { status: { ok: 200, standby: standbyStatus, down: 503 }[word], body: word };
      });
    };
  };
  return {
    '/primary': probeServer(acceptsWrites),
    '/master': probeServer(acceptsWrites),
    '/read-write': probeServer(acceptsWrites),
    '/replica': probeServer(isLinkedReplica),
    '/read-only': probeServer((own, maxLagBytes) => isMaster(own) || isLinkedReplica(own, maxLagBytes)),
    '/readiness': probeServer((own, maxLagBytes) => acceptsWrites(own) || isLinkedReplica(own, maxLagBytes)),
    '/health': probeServer(isRunning),
    // An answer is proof enough: requests and the monitor's own work share one thread.
    '/liveness': probe(() => true),
    '/v2/ping/net/:netid': ping(200),
    '/v2/ping/net/:netid/se': ping(503),
  };
}

/** A group is named by its name, or by its place in the configuration, from 1. */
function groupAt(supervisor: Supervisor, netid: string): string {
  const names = supervisor.groupNames();
  return names.includes(netid) ? netid : (names.find((_, place) => String(place + 1) === netid) ?? netid);
}

function pingWord(own: LocalServer | null): 'ok' | 'standby' | 'down' {
  if (own === null || !isRunning(own)) return 'down';
  return acceptsWrites(own) ? 'ok' : 'standby';
}

type Judge = (snapshot: GroupSnapshot) => { readonly status: number; readonly body: object | string };

/** Changes without an event, such as a growing lag, may reach a repeated answer this late. */
const SNAPSHOT_AGE_MS = 100;

/** Each request is judged again, also one that gets a repeated answer. */
function createAnswering(supervisor: Supervisor) {
  return (request: Request, response: Response, group: string, judge: Judge): void => {
    let judged = findSnapshot(supervisor, group);
    const { status, body } = judge(judged);
    if (request.socket instanceof Gate && !response.shouldKeepAlive) {
      const told = JSON.stringify({ status, body });
      request.socket.repeatAnswer(() => {
        const snapshot = supervisor.snapshot(group, SNAPSHOT_AGE_MS);
        if (snapshot !== undefined && snapshot !== judged && JSON.stringify(judge(snapshot)) === told)
          judged = snapshot;
        return snapshot === judged;
      });
    }
    response.status(status);
    if (typeof body === 'string') response.type('text/plain');
    // For HEAD, Node leaves the body out by itself.
    if (request.method === 'OPTIONS') response.end();
    else response.send(body);
  };
}

interface ProbeQuery {
  /** Null: the first group of the configuration. */
  readonly group: string | null;
  /** How many bytes a replica may lack; null means no limit. */
  readonly maxLagBytes: number | null;
}

/** The query parameters of a probe. The ping paths name the group themselves. */
export function probeKeys(path: string): readonly string[] {
  return path.startsWith('/v2/ping/') ? [] : ['group', 'lag'];
}

/** Reads `?group=telemetry&lag=10MB`. Throws AppError E_USAGE. */
function readProbeQuery(query: URLSearchParams): ProbeQuery {
  return { group: query.get('group'), maxLagBytes: readLag(query.get('lag')) };
}

const lag = size('0B', '1000GB');

function readLag(text: string | null): number | null {
  if (text === null) return null;
  // Patroni has bare numbers, and kB for 1024 bytes.
  const reading = lag.read(/^\d+$/.test(text) ? `${text}B` : text.replace(/kB$/, 'KiB'));
  if ('value' in reading) return reading.value;
  throw new AppError('E_USAGE', `lag ${reading.problem}`, { hint: `Write a number of bytes, or ${reading.hint}.` });
}
