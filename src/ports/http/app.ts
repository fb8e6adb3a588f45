// The express application: wires the routes and probes to access control, auditing and error responses.

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import express from 'express';
import type { Express, NextFunction, Request, RequestHandler, Response } from 'express';
import type { Resolving } from '../../platform/endpoint/resolver.js';
import { AppError } from '../../platform/errors.js';
import type { LagHistory } from '../page/lag-history.js';
import type { Log } from '../../platform/log.js';
import type { Audit } from '../../net/client-limits/audit.js';
import { FEW_GROUPS } from '../../net/client-limits/group-scan.js';
import { SingleFlightCache } from '../../net/client-limits/single-flight-cache.js';
import { createPageHandlers } from '../page/page-handlers.js';
import type { Role } from '../../config/cluster/access.js';
import type { PatroniPort } from '../../config/config.js';
import { isMapping } from '../../config/file/path.js';
import type { Diagnosis } from '../../api/diagnosis.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { Timers } from '../../platform/timers.js';
import { Access } from './access.js';
import { createChangeAudit } from './change-audit.js';
import { errorAnswer } from '../../api/error.js';
import { createGroupDocuments } from '../../api/group.js';
import { isAllowedHost, requireAllowedHost } from './host-names.js';
import { patroniProbes } from './patroni-probes.js';
import { PROBES } from './probes.js';
import { allowQueryKeys, requireText } from './requests.js';
import { createCaches, type RouteContext } from './route.js';
import { ROUTES } from './routes.js';
import { createScans } from './scans.js';

/** The text for a Prometheus scrape. */
interface MetricsSource {
  text(): Promise<string>;
  readonly contentType: string;
}

export interface AppOptions extends Resolving {
  readonly supervisor: Supervisor;
  readonly diagnosis: Diagnosis;
  /** The cluster secrets. If there are none, only local clients can make changes. */
  readonly secrets: () => readonly string[];
  /** Accepted in the Host header, in addition to IP addresses and private names. */
  readonly allowedHosts: readonly string[];
  readonly audit: Audit;
  readonly scheduler: Scheduler;
  readonly timers: Timers;
  readonly metrics: MetricsSource;
  readonly lag: Pick<LagHistory, 'lags'>;
  /** Receives unexpected errors. */
  readonly log: Pick<Log, 'error'>;
  readonly nowUnixMs: () => number;
}

const COMMON_HEADERS = { 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' };

/** The listener holds no resources. */
export function createApp(options: AppOptions): RequestListener {
  const scrape = metricsHandler(options);
  const app = createRouter(options, scrape);
  const isOpen = (): boolean => options.supervisor.cluster.access().anonymous === 'allow';
  return (request, response) => {
    if (!isComplete(request)) return refuseRequest(response, 400, 'a valid path and a Host header are required');
    // A plain scrape bypasses the router, which would double its cost. On failure, the router retries and reports it.
    const isScrape =
      request.method === 'GET' && request.url === '/metrics' && isAllowedHost(request, options.allowedHosts);
    if (isScrape && isOpen()) scrape(request, response).catch(() => void app(request, response));
    else app(request, response);
  };
}

/** Like Patroni, it needs no Host header and ignores unknown parameters. */
export function createPatroniApp({ supervisor, log }: AppOptions, port: PatroniPort): RequestListener {
  const app = createExpress();
  for (const { paths, handle } of patroniProbes(supervisor, port))
    app
      .route([...paths])
      .get(handle)
      .options(handle)
      .all(refuseMethod('GET, HEAD, OPTIONS'));
  app.use((_request, response) => refuseRequest(response, 404, 'this port serves only health checks'));
  app.use(errorHandler(log));
  return (request, response) =>
    hasPath(request) ? void app(request, response) : refuseRequest(response, 400, 'a valid path is required');
}

/** Node and express would refuse these requests, too, but not with a JSON document. */
function isComplete(request: IncomingMessage): boolean {
  return (request.headers.host !== undefined || request.httpVersion === '1.0') && hasPath(request);
}

function hasPath({ url = '' }: IncomingMessage): boolean {
  return url.startsWith('/') || URL.canParse(url);
}

/** Refuses a request before it reaches the router, and closes the connection. */
export function refuseRequest(response: ServerResponse, status: number, problem: string): void {
  const { document } = errorAnswer(new AppError('E_USAGE', problem));
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json').setHeader('Connection', 'close').end(JSON.stringify(document));
}

function createExpress(): Express {
  const app = express();
  app.disable('x-powered-by');
  app.disable('etag');
  app.set('query parser', false);
  app.set('json spaces', 2);
  app.use((_request, response, next) => {
    response.set(COMMON_HEADERS);
    next();
  });
  return app;
}

function createRouter(options: AppOptions, scrape: RequestHandler): Express {
  const app = createExpress();
  const requireHost = requireAllowedHost(options.allowedHosts);
  // Probes accept any host name, because load balancers forward whatever they get. They reveal only health.
  addProbes(app, options.supervisor);
  addRoutes(app, options, requireHost, scrape);
  app.use(requireHost, refuseUnknownPath);
  app.use(errorHandler(options.log));
  return app;
}

function addProbes(app: Express, supervisor: Supervisor): void {
  for (const { path, query, handle } of PROBES) {
    const handler: RequestHandler = (request, response) => handle(supervisor, request, response);
    const route = app.route(path).all(allowQueryKeys(query));
    route.get(handler).options(handler).all(refuseMethod('GET, HEAD, OPTIONS'));
  }
}

function addRoutes(app: Express, options: AppOptions, requireHost: RequestHandler, scrape: RequestHandler): void {
  const { supervisor, diagnosis, audit, timers, nowUnixMs } = options;
  const nowMs = (): number => timers.nowMs();
  const access = new Access({ ...options, policy: () => supervisor.cluster.access() });
  const { begin, markAuthorized } = createChangeAudit({ audit, access, nowMs });
  const authorize =
    (role: Role): RequestHandler =>
    (request, _response, next) => {
      access.authorize(request, role);
      next();
    };
  const verify = (request: IncomingMessage, _response: unknown, body: Buffer): void => {
    access.verifyBody(request, body);
    requireText(body);
  };
  const send = createDocumentSender();
  const context: RouteContext = {
    supervisor,
    diagnosis,
    access,
    scrape,
    nowUnixMs,
    page: createPageHandlers(options),
    caches: createCaches(supervisor, nowMs),
    documentOf: createGroupDocuments(options),
    scans: createScans(options),
  };
  for (const { method, path, permission, query = {}, body, handle } of ROUTES) {
    const route = app.route(path);
    const use = (...handlers: RequestHandler[]) => route[METHODS[method]](handlers);
    const isPrivileged = permission === 'operate' || permission === 'admin';
    // Auditing comes first, so that it records every refusal.
    if (isPrivileged || method !== 'GET') use(begin({ permission, ...(body && { body }) }));
    if (permission !== 'public') route.all(requireHost);
    if (path.startsWith('/api/')) route.all(allowQueryKeys(Object.keys(query)));
    if (permission !== 'public' && permission !== 'login') use(authorize(permission));
    if (isPrivileged) use(markAuthorized);
    if (body !== undefined) use(express.json({ limit: body.maxBytes ?? '64kb', inflate: false, verify }));
    use(async (request, response, next) => {
      const result = handle({ ...context, request, response, next });
      // A synchronous result is sent at once, so that the scheduler charges its serialization to this client.
      const document: unknown = result instanceof Promise ? await result : result;
      if (document !== undefined) send(response, document);
    });
    route.all(refuseMethod(method));
  }
}

const METHODS = { GET: 'get', PUT: 'put', POST: 'post' } as const;

/** A document with many groups is not indented, and is serialized once for all clients that have waited for it. */
function createDocumentSender(): (response: Response, document: unknown) => void {
  const bodies = new WeakMap<object, Buffer>();
  return (response, document) => {
    const isLarge = isMapping(document) && Array.isArray(document['groups']) && document['groups'].length > FEW_GROUPS;
    if (!isLarge) return void response.json(document);
    const body = bodies.get(document) ?? Buffer.from(JSON.stringify(document));
    bodies.set(document, body);
    response.type('json').send(body);
  };
}

/** A larger scrape is sent in chunks as the client reads them, because it may exceed the limit on buffered output. */
const CHUNK_BYTES = 1_048_576;
const CHUNKED_TIMEOUT_MS = 30_000;
/** Scrapes within this interval share one response. */
const SCRAPE_TTL_MS = 500;

function metricsHandler({ metrics, timers }: AppOptions) {
  const load = async (): Promise<Buffer> => Buffer.from(await metrics.text());
  const scrapes = new SingleFlightCache({ load, nowMs: () => timers.nowMs(), minTtlMs: SCRAPE_TTL_MS });
  return async (_request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const bytes = await scrapes.get('');
    response.writeHead(200, { 'Content-Type': metrics.contentType, 'Content-Length': bytes.length, ...COMMON_HEADERS });
    if (bytes.length <= CHUNK_BYTES) return void response.end(bytes);
    const chunks = Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, index) =>
      bytes.subarray(index * CHUNK_BYTES, (index + 1) * CHUNK_BYTES),
    );
    response.once(
      'close',
      timers.after(CHUNKED_TIMEOUT_MS, () => response.destroy()),
    );
    Readable.from(chunks).pipe(response);
  };
}

function refuseMethod(allowed: string): RequestHandler {
  return (request, response) => {
    const usage = new AppError('E_USAGE', `method ${request.method} is not allowed`, { hint: `Use ${allowed}.` });
    response.status(405).set('Allow', allowed).json(errorAnswer(usage).document);
  };
}

function refuseUnknownPath(_request: Request, response: Response): void {
  const paths = [...ROUTES.map(({ method, path }) => `${method} ${path}`), ...PROBES.map(({ path }) => path)].join(
    ', ',
  );
  const usage = new AppError('E_USAGE', 'unknown path', { hint: `Available routes: ${paths}.` });
  response.status(404).json(errorAnswer(usage).document);
}

function errorHandler(log: Pick<Log, 'error'>) {
  return (error: unknown, request: Request, response: Response, _next: NextFunction): void => {
    const { status, document } = errorAnswer(error);
    if (status === 500) log.error({ err: error, method: request.method, path: request.path }, 'http request failed');
    if (response.headersSent) response.destroy();
    else response.status(status).json(document);
  };
}
