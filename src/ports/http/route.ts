// What a route consists of, and what its handler can use.

import type { NextFunction, Request, RequestHandler, Response } from 'express';
import type * as z from 'zod/mini';
import { serverId, type GroupSnapshot } from '../../../sentinel/index.js';
import type { Diagnosis } from '../../api/diagnosis.js';
import type { GroupDocument } from '../../api/group.js';
import type { Infer } from '../../api/schema.js';
import { findSnapshot, type Supervisor } from '../../api/supervisor.js';
import { whyDocument } from '../../api/why.js';
import type { Role } from '../../config/cluster/access.js';
import { lastFailover } from '../../events/history/last-failover.js';
import { missedFailover } from '../../events/history/missed-failover.js';
import { timelineOf } from '../../events/history/timeline.js';
import { SingleFlightCache } from '../../net/client-limits/single-flight-cache.js';
import { errorWithGroup, groupToName } from '../../texts/advice.js';
import type { PageHandlers } from '../page/page-handlers.js';
import type { Access } from './access.js';
import { parseBody, type BodySchema } from './requests.js';
import type { createScans } from './scans.js';

interface Endpoint<Schema> {
  readonly path: string;
  /** Markdown, for the route table in docs/reference/http.md. */
  readonly summary: string;
  /** The accepted query parameters, with their descriptions. Below `/api/`, any other is rejected. */
  readonly query?: Readonly<Record<string, string>>;
  /** The schema of the JSON response, which also types the handler. Omitted if the handler responds itself. */
  readonly response?: Schema;
}

type Result<Schema> = NoInfer<Infer<Schema> | Promise<Infer<Schema>>>;

interface Read<Input, Schema> extends Endpoint<Schema> {
  readonly method: 'GET';
  /**
   * `public`: any request. `login`: the Host header must name this monitor. A role: the client must also have it. Requests
   * that need more than `read` are audited.
   */
  readonly permission: 'public' | 'login' | Role;
  /** Returns the JSON response, or undefined if it has responded itself. Failures are thrown as AppError. */
  handle(input: Input): Result<Schema>;
}

/** Every change requires a JSON body, which a web page of another origin cannot send. */
interface Write<Input, Body, Schema> extends Endpoint<Schema> {
  readonly method: 'PUT' | 'POST';
  /** `public`: the body itself must authenticate the client. */
  readonly permission: 'public' | Exclude<Role, 'read'>;
  readonly body: BodySchema<Body>;
  handle(input: Input, body: Body): Result<Schema>;
}

type Definition<Input, Body, Schema> = Read<Input, Schema> | Write<Input, Body, Schema>;

export interface Route
  extends Endpoint<z.ZodMiniType>,
    Pick<Definition<never, unknown, never>, 'method' | 'permission'> {
  readonly body?: BodySchema<unknown>;
  readonly handle: (call: Call) => unknown;
}

/** Shared by all requests to one monitor. */
export interface RouteContext {
  readonly supervisor: Supervisor;
  readonly diagnosis: Diagnosis;
  readonly access: Access;
  readonly page: PageHandlers;
  readonly scrape: RequestHandler;
  readonly caches: ReturnType<typeof createCaches>;
  readonly documentOf: (snapshot: GroupSnapshot) => GroupDocument;
  readonly scans: ReturnType<typeof createScans>;
  readonly nowUnixMs: () => number;
}

export interface Call extends RouteContext {
  readonly request: Request;
  readonly response: Response;
  readonly next: NextFunction;
}

export interface GroupCall extends Call {
  readonly group: string;
  readonly snapshot: GroupSnapshot;
}

export function route<Body, Schema extends z.ZodMiniType>(definition: Definition<Call, Body, Schema>): Route {
  return { ...definition, handle: (call) => invoke(definition, call) };
}

/**
 * A route below `/api/v1/groups/:name`. An unknown group is rejected before the handler runs. The commands that a
 * refusal suggests are given the group.
 */
export function groupRoute<Body, Schema extends z.ZodMiniType>(definition: Definition<GroupCall, Body, Schema>): Route {
  return {
    ...definition,
    path: `/api/v1/groups/:name${definition.path}`,
    handle: (call) => {
      const snapshot = findSnapshot(call.supervisor, String(call.request.params['name']));
      const refuse = (error: unknown): never => {
        throw errorWithGroup(error, groupToName(snapshot.group, call.supervisor.groupNames()));
      };
      try {
        const result = invoke(definition, { ...call, group: snapshot.group, snapshot });
        return result instanceof Promise ? result.catch(refuse) : result;
      } catch (error) {
        return refuse(error);
      }
    },
  };
}

function invoke<Input extends Call, Body, Schema>(definition: Definition<Input, Body, Schema>, input: Input): unknown {
  if (definition.method === 'GET') return definition.handle(input);
  return definition.handle(input, parseBody(definition.body, input.request.body));
}

/** Results that are too expensive to compute for every request, by group. */
export function createCaches(supervisor: Supervisor, nowMs: () => number) {
  const cache = <T>(load: (key: string) => Promise<T>) => new SingleFlightCache({ load, nowMs });
  const history = cache(async (group) => timelineOf(supervisor.events(group)));
  return {
    history,
    addresses: cache(async (group) => (await supervisor.addresses(group)) ?? []),
    lost: cache(async (group) => (await supervisor.lost(group)?.list()) ?? []),
    why: cache(async (group) => {
      const events = supervisor.events(group);
      const change = (await history.get(group)).findLast(({ event }) => event === 'master-changed');
      return whyDocument({
        group,
        monitor: supervisor.monitor,
        history: [change, missedFailover(events)].filter((entry) => entry !== undefined && entry !== null),
        forecast: supervisor.forecast(group),
        last: lastFailover(events),
        namedGroup: groupToName(group, supervisor.groupNames()),
      });
    }),
    /** The key is `GROUP NEW_MASTER`, followed by the former master in a switchover. */
    cautions: cache((key) => {
      const [group = '', to = '', from] = key.split(' ');
      return supervisor.cautions(group, { to: serverId(to), from: from === undefined ? null : serverId(from) });
    }),
  };
}
