import type { Request, RequestHandler, Response } from 'express';
import type { GroupPicture } from '../../../../sentinel/index.js';
import { probeDocument } from '../../../api/documents/probes/probe.js';
import { findPicture } from '../../../api/find-picture.js';
import {
  findOwnServer,
  isLinkedReplica,
  isMaster,
  isRunning,
  takesWrites,
  type OwnServer,
} from '../../../api/documents/probes/own-server.js';
import type { Supervisor } from '../../../api/supervisor.js';
import { Gate } from '../gate/gate.js';
import { queryOf } from '../requests/query.js';
import { readProbeQuery } from './probe-query.js';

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
  const probe = (test: (own: OwnServer | null, mostLagBytes: number | null) => boolean): RequestHandler => {
    return (request, response) => {
      const { group, mostLagBytes } = readProbeQuery(queryOf(request));
      answer(request, response, group ?? supervisor.groupNames()[0] ?? '', (picture) => {
        const own = findOwnServer(picture);
        return { status: test(own, mostLagBytes) ? 200 : 503, body: probeDocument(picture, own) };
      });
    };
  };
  const probeServer = (test: (own: OwnServer, mostLagBytes: number | null) => boolean): RequestHandler =>
    probe((own, mostLagBytes) => own !== null && test(own, mostLagBytes));
  const ping = (standbyStatus: 200 | 503): RequestHandler => {
    return (request, response) => {
      const group = groupAt(supervisor, String(request.params['netid']));
      answer(request, response, group, (picture) => {
        const word = pingWord(findOwnServer(picture));
        return { status: { ok: 200, standby: standbyStatus, down: 503 }[word], body: word };
      });
    };
  };
  return {
    '/primary': probeServer(takesWrites),
    '/master': probeServer(takesWrites),
    '/read-write': probeServer(takesWrites),
    '/replica': probeServer(isLinkedReplica),
    '/read-only': probeServer((own, mostLagBytes) => isMaster(own) || isLinkedReplica(own, mostLagBytes)),
    '/readiness': probeServer((own, mostLagBytes) => takesWrites(own) || isLinkedReplica(own, mostLagBytes)),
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

function pingWord(own: OwnServer | null): 'ok' | 'standby' | 'down' {
  if (own === null || !isRunning(own)) return 'down';
  return takesWrites(own) ? 'ok' : 'standby';
}

type Judge = (picture: GroupPicture) => { readonly status: number; readonly body: object | string };

/** Changes without an event, such as a growing lag, may reach a repeated answer this late. */
const PICTURE_AGE_MS = 100;

/** Each request is judged again, also one that gets a repeated answer. */
function createAnswering(supervisor: Supervisor) {
  return (request: Request, response: Response, group: string, judge: Judge): void => {
    let judged = findPicture(supervisor, group);
    const { status, body } = judge(judged);
    if (request.socket instanceof Gate && !response.shouldKeepAlive) {
      const told = JSON.stringify({ status, body });
      request.socket.repeatAnswer(() => {
        const picture = supervisor.picture(group, PICTURE_AGE_MS);
        if (picture !== undefined && picture !== judged && JSON.stringify(judge(picture)) === told) judged = picture;
        return picture === judged;
      });
    }
    response.status(status);
    if (typeof body === 'string') response.type('text/plain');
    // For HEAD, Node leaves the body out by itself.
    if (request.method === 'OPTIONS') response.end();
    else response.send(body);
  };
}
