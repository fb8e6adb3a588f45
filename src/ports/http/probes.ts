// Health checks for load balancers, on the paths that Patroni and NetSpyGlass use.

import type { Request, Response } from 'express';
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
import { HttpConnection } from './connection.js';
import { queryOf } from './requests.js';
import { AppError } from '../../platform/errors.js';
import { size } from '../../platform/values/quantity.js';

/** Responds to GET, HEAD and OPTIONS. */
interface Probe {
  readonly path: string;
  /** Completes "returns 200 if the local server ...", for docs/reference/http.md. */
  readonly summary: string;
  /** The accepted query parameters. */
  readonly query: readonly string[];
  readonly handle: (supervisor: Supervisor, request: Request, response: Response) => void;
}

/** What the local server is to a load balancer. Each path is a condition on these. */
export interface Fitness {
  readonly isPrimary: boolean;
  /** A master that readers may use. */
  readonly isReadableMaster: boolean;
  /** A replica that readers may use. */
  readonly isReplica: boolean;
  readonly isSynchronous: boolean;
  /** Differs from `isSynchronous` only on a port for Patroni's checks. */
  readonly isInQuorum: boolean;
  readonly isReady: boolean;
  readonly isRunning: boolean;
}

/** Patroni's paths, which both kinds of port serve. The first of a row is described, and the others are its aliases. */
export const CHECKS: readonly (readonly [paths: readonly string[], summary: string, test: (is: Fitness) => boolean])[] =
  [
    [['/primary', '/master', '/leader', '/read-write'], 'is the master and accepts writes', (is) => is.isPrimary],
    [
      ['/replica'],
      'is a replica that is connected to the master and has finished syncing, and is not in `never_read`',
      (is) => is.isReplica,
    ],
    [
      ['/read-only'],
      'passes `/replica`, or is the master, even if it refuses writes',
      (is) => is.isReadableMaster || is.isReplica,
    ],
    [
      ['/sync', '/synchronous'],
      'passes `/replica`, and the master counts its acknowledgements',
      (is) => is.isReplica && is.isSynchronous,
    ],
    [['/quorum'], 'passes `/sync`', (is) => is.isReplica && is.isInQuorum],
    [['/async', '/asynchronous'], 'passes `/replica`, but not `/sync`', (is) => is.isReplica && !is.isSynchronous],
    [
      ['/read-only-sync', '/read-only-synchronous'],
      'passes `/sync`, or is the master',
      (is) => is.isReadableMaster || (is.isReplica && is.isSynchronous),
    ],
    [
      ['/read-only-quorum'],
      'passes `/quorum`, or is the master',
      (is) => is.isReadableMaster || (is.isReplica && is.isInQuorum),
    ],
    [['/standby-leader', '/standby_leader'], 'leads a standby cluster, which it never does', () => false],
    [['/readiness'], 'passes `/primary` or `/replica`, whatever `never_read` says', (is) => is.isReady],
    [['/health'], 'is running', (is) => is.isRunning],
    // Any response proves liveness, because requests share a thread with the monitor's own work.
    [['/liveness'], 'is in any state: this checks only that the monitor is running', () => true],
  ];

export const PROBES: readonly Probe[] = [
  ...CHECKS.flatMap(([paths, summary, test]) =>
    paths.map((path, index) => probe(path, index === 0 ? summary : `passes \`${paths[0]}\``, test)),
  ),
  ping('/v2/ping/net/:netid', 'is running', 200),
  ping('/v2/ping/net/:netid/se', 'passes `/primary`', 503),
];

/** For a host that does not have exactly one server of the group. */
export const UNFIT: Fitness = {
  isPrimary: false,
  isReadableMaster: false,
  isReplica: false,
  isSynchronous: false,
  isInQuorum: false,
  isReady: false,
  isRunning: false,
};

/** A null `maxLagBytes` allows any lag. */
export function fitnessOf(local: LocalServer, maxLagBytes: number | null, neverRead: readonly string[]): Fitness {
  const [isPrimary, isLinked] = [acceptsWrites(local), isLinkedReplica(local, maxLagBytes)];
  const isSynchronous = local.view.isLinked && local.server.isSynchronous === true;
  return {
    isPrimary,
    isReadableMaster: isMaster(local),
    isReplica: isLinked && !neverRead.includes(local.server.server),
    isSynchronous,
    isInQuorum: isSynchronous,
    isReady: isPrimary || isLinked,
    isRunning: isRunning(local),
  };
}

function probe(path: string, summary: string, test: (is: Fitness) => boolean): Probe {
  const handle: Probe['handle'] = (supervisor, request, response) => {
    const query = queryOf(request);
    const maxLagBytes = readLag(query.get('lag'));
    const group = query.get('group') ?? supervisor.groupNames()[0] ?? '';
    const neverRead = () => supervisor.settings(group)?.neverRead ?? [];
    respondAboutServer({ supervisor, request, response, group }, (local) =>
      test(local === null ? UNFIT : fitnessOf(local, maxLagBytes, neverRead())),
    );
  };
  return { path, summary, query: ['group', 'lag'], handle };
}

export function respondAboutServer(call: ProbeCall, passes: (local: LocalServer | null) => boolean): void {
  respond(call, (snapshot) => {
    const local = findLocalServer(snapshot);
    return { status: passes(local) ? 200 : 503, body: probeDocument(snapshot, local) };
  });
}

function ping(path: string, summary: string, standbyStatus: 200 | 503): Probe {
  const handle: Probe['handle'] = (supervisor, request, response) => {
    const group = groupAt(supervisor, String(request.params['netid']));
    respond({ supervisor, request, response, group }, (snapshot) => {
      const body = pingBody(findLocalServer(snapshot));
      return { status: { ok: 200, standby: standbyStatus, down: 503 }[body], body };
    });
  };
  return { path, summary, query: [], handle };
}

/** `netid` is a group name, or else a 1-based index into the configured groups. */
function groupAt(supervisor: Supervisor, netid: string): string {
  const names = supervisor.groupNames();
  return names.includes(netid) ? netid : (names.find((_, index) => String(index + 1) === netid) ?? netid);
}

function pingBody(local: LocalServer | null): 'ok' | 'standby' | 'down' {
  if (local === null || !isRunning(local)) return 'down';
  return acceptsWrites(local) ? 'ok' : 'standby';
}

interface ProbeCall {
  readonly supervisor: Supervisor;
  readonly request: Request;
  readonly response: Response;
  readonly group: string;
}

type Evaluate = (snapshot: GroupSnapshot) => { readonly status: number; readonly body: object | string };

/** A change that raises no event, such as growing lag, may take this long to invalidate a cached response. */
const MAX_SNAPSHOT_AGE_MS = 100;

/** A cached response is reevaluated before each replay. */
function respond({ supervisor, request, response, group }: ProbeCall, evaluate: Evaluate): void {
  let evaluated = findSnapshot(supervisor, group);
  const { status, body } = evaluate(evaluated);
  if (request.socket instanceof HttpConnection && !response.shouldKeepAlive) {
    const sent = JSON.stringify({ status, body });
    request.socket.cacheResponse(() => {
      const snapshot = supervisor.snapshot(group, MAX_SNAPSHOT_AGE_MS);
      if (snapshot !== undefined && snapshot !== evaluated && JSON.stringify(evaluate(snapshot)) === sent)
        evaluated = snapshot;
      return snapshot === evaluated;
    });
  }
  response.status(status);
  if (typeof body === 'string') response.type('text/plain');
  // Node omits the body of a HEAD response automatically.
  if (request.method === 'OPTIONS') response.end();
  else response.send(body);
}

const lag = size('0B', '1000GB');

function readLag(text: string | null): number | null {
  if (text === null) return null;
  // Patroni accepts bare numbers, and uses kB for 1024 bytes.
  const reading = lag.read(/^\d+$/.test(text) ? `${text}B` : text.replace(/kB$/, 'KiB'));
  if ('value' in reading) return reading.value;
  throw new AppError('E_USAGE', `lag ${reading.problem}`, { hint: `Write a number of bytes, or ${reading.hint}.` });
}
