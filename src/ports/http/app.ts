import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import express from 'express';
import type { Express, NextFunction, Request, RequestHandler, Response } from 'express';
import { AppError } from '../../platform/errors.js';
import type { LagHistory } from '../page/lag-history.js';
import type { Log } from '../../platform/log.js';
import type { Audit } from '../../net/client-limits/audit.js';
import { SingleFlightCache } from '../../net/client-limits/single-flight-cache.js';
import { createPageHandlers } from '../page/page-handlers.js';
import type { Diagnosis } from '../../api/diagnosis.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { Timers } from '../../platform/timers.js';
import { createAccess } from './access.js';
import { createChangeAudit } from './change-audit.js';
import { errorAnswer } from '../../api/error.js';
import { healthDocument } from '../../api/probe.js';
import { createDiagnosisHandlers } from './diagnosis-handlers.js';
import { createGroupHandlers } from './group-handlers.js';
import { hasOwnName, requireOwnName } from './host-names.js';
import { createHistoryHandlers } from './history-handlers.js';
import { createLostHandlers } from './lost-handlers.js';
import { probeKeys } from './probes/probe-query.js';
import { createProbes, PROBE_PATHS } from './probes/probes.js';
import { refuseOtherKeys } from './requests/query.js';
import { requireObject, requireText } from './requests/request-body.js';
import { ROUTE_KEYS, ROUTES, type RoutePath } from './routes.js';
import { createHostHandlers } from './host-handlers.js';

/** The text for a Prometheus scrape. */
export interface MetricsSource {
  text(): Promise<string>;
  readonly contentType: string;
}

export interface AppOptions {
  readonly supervisor: Supervisor;
  readonly diagnosis: Diagnosis;
  /** The monitors' common secrets; without any, changes come from this host only. */
  readonly secrets: () => readonly string[];
  /** Names of this monitor that clients may use, besides addresses and names that no stranger can own. */
  readonly ownNames: readonly string[];
  readonly audit: Audit;
  readonly scheduler: Scheduler;
  readonly timers: Timers;
  readonly metrics: MetricsSource;
  readonly lag: Pick<LagHistory, 'lags'>;
  /** Where unexpected failures of requests go. */
  readonly log: Pick<Log, 'error'>;
  readonly nowUnixMs: () => number;
}

const COMMON_HEADERS = { 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' };

/** Answers the requests to a monitor; it holds nothing open. */
export function createApp(options: AppOptions): RequestListener {
  const scrape = answerMetrics(options);
  const app = createRouter(options, scrape);
  return (request, response) => {
    if (!isComplete(request)) return refuseRequest(response, 400, 'a request needs a valid path, and the header Host');
    // Routing costs about as much as the rest of a plain scrape. If it fails, the router tries again and tells the error.
    const isScrape = request.method === 'GET' && request.url === '/metrics' && hasOwnName(request, options.ownNames);
    if (isScrape) scrape(request, response).catch(() => void app(request, response));
    else app(request, response);
  };
}

/** Node and express would refuse these requests, too, but not with a JSON document. */
function isComplete({ url = '', headers, httpVersion }: IncomingMessage): boolean {
  return (headers.host !== undefined || httpVersion === '1.0') && (url.startsWith('/') || URL.canParse(url));
}

/** Refuses a request before it reaches the router, and closes the connection. */
export function refuseRequest(response: ServerResponse, status: number, problem: string): void {
  const { document } = errorAnswer(new AppError('E_USAGE', problem));
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json').setHeader('Connection', 'close').end(JSON.stringify(document));
}

function createRouter(options: AppOptions, scrape: RequestHandler): Express {
  const app = express();
  app.disable('x-powered-by');
  app.disable('etag');
  app.set('query parser', false);
  app.set('json spaces', 2);
  app.use((_request, response, next) => {
    response.set(COMMON_HEADERS);
    next();
  });
  const requireName = requireOwnName(options.ownNames);
  // Load balancers forward any host name, and learn here only whether the monitor and its server are well.
  addProbes(app, options.supervisor);
  addRoutes(app, options, requireName, scrape);
  app.use(requireName, refuseUnknownPath);
  app.use(answerError(options.log));
  return app;
}

function addProbes(app: Express, supervisor: Supervisor): void {
  const probes = createProbes(supervisor);
  for (const path of PROBE_PATHS) {
    const route = app.route(path).all(refuseOtherKeys(probeKeys(path)));
    route.get(probes[path]).options(probes[path]).all(refuseMethod('GET, HEAD, OPTIONS'));
  }
}

function addRoutes(app: Express, options: AppOptions, requireName: RequestHandler, scrape: RequestHandler): void {
  const { supervisor, audit, timers, nowUnixMs } = options;
  const nowMs = (): number => timers.nowMs();
  const groups = createGroupHandlers({ supervisor, nowMs, nowUnixMs });
  const history = createHistoryHandlers({ supervisor, nowMs });
  const lost = createLostHandlers({ supervisor, nowMs });
  const diagnosis = createDiagnosisHandlers(options);
  const host = createHostHandlers(supervisor);
  const page = createPageHandlers(options);
  const access = createAccess(options);
  const { begin, admit } = createChangeAudit({ audit, operatorOf: access.operatorOf, nowMs });
  const verify = (request: IncomingMessage, response: unknown, body: Buffer): void => {
    access.verifyBody(request, response, body);
    requireText(body);
  };
  const readBody = express.json({ limit: '64kb', inflate: false, verify });
  const change = [access.require, admit, readBody, requireObject];
  const handlers: Readonly<Record<RoutePath, RequestHandler[]>> = {
    '/': [page.page],
    '/page/:version/*name': [page.file],
    '/api/v1/live': [page.live],
    '/api/v1/groups': [groups.list],
    '/api/v1/groups/:name': [groups.show],
    '/api/v1/groups/:name/live': [page.live],
    '/api/v1/groups/:name/addresses': [groups.addresses],
    '/api/v1/groups/:name/history': [history.history],
    '/api/v1/groups/:name/events': [history.events],
    '/api/v1/groups/:name/check': [diagnosis.check],
    '/api/v1/groups/:name/why': [history.why],
    '/api/v1/groups/:name/preview': [history.preview],
    '/api/v1/groups/:name/order': [...change, groups.changeOrder],
    '/api/v1/groups/:name/failover': [...change, groups.failOver],
    '/api/v1/groups/:name/pause': [...change, groups.pause],
    '/api/v1/groups/:name/resume': [...change, groups.resume],
    '/api/v1/groups/:name/lost': [lost.list],
    '/api/v1/groups/:name/lost/:id/drop': [...change, lost.drop],
    '/api/v1/groups/:name/give-up': [...change, lost.giveUp],
    '/api/v1/groups/:name/members/add': [...change, groups.addMember],
    '/api/v1/groups/:name/members/remove': [...change, groups.removeMember],
    '/api/v1/groups/:name/members/reset': [...change, groups.resetMembers],
    '/api/v1/groups/:name/notifications': [diagnosis.notifications],
    '/api/v1/groups/:name/notifications/test': [...change, diagnosis.testNotifications],
    '/api/v1/groups/:name/drain': [...change, host.inGroup('drain')],
    '/api/v1/groups/:name/undrain': [...change, host.inGroup('undrain')],
    '/api/v1/groups/:name/rebalance': [...change, host.inGroup('rebalance')],
    '/api/v1/host': [host.show],
    '/api/v1/host/drain': [...change, host.mark(true)],
    '/api/v1/host/undrain': [...change, host.mark(false)],
    '/api/v1/diagnosis': [access.require, admit, diagnosis.show],
    '/api/v1/nonce': [access.giveNonce],
    '/healthz': [answerHealth(supervisor)],
    '/metrics': [scrape],
  };
  for (const { method, path } of ROUTES) {
    const route = app.route(path);
    // The log of changes begins first, so that it has every refusal.
    if (method !== 'GET' || path === '/api/v1/diagnosis') route[METHODS[method]](begin);
    if (path !== '/healthz') route.all(requireName);
    if (path.startsWith('/api/')) route.all(refuseOtherKeys(ROUTE_KEYS[path] ?? []));
    route[METHODS[method]](handlers[path]);
    route.all(refuseMethod(method));
  }
}

const METHODS = { GET: 'get', PUT: 'put', POST: 'post' } as const;

function answerHealth(supervisor: Supervisor): RequestHandler {
  return (_request, response) => {
    const health = healthDocument(supervisor.groupNames().flatMap((name) => supervisor.snapshot(name) ?? []));
    response.status(health.status === 'ok' ? 200 : 503).json(health);
  };
}

/** Scrapes within this time get the same text. */
const SCRAPE_LIFE_MS = 500;

function answerMetrics({ metrics, timers }: AppOptions) {
  const load = async (): Promise<Buffer> => Buffer.from(await metrics.text());
  const scrapes = new SingleFlightCache({ load, nowMs: () => timers.nowMs(), minTtlMs: SCRAPE_LIFE_MS });
  return async (_request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const bytes = await scrapes.get('');
    response.writeHead(200, { 'Content-Type': metrics.contentType, 'Content-Length': bytes.length, ...COMMON_HEADERS });
    response.end(bytes);
  };
}

function refuseMethod(allowed: string): RequestHandler {
  return (request, response) => {
    const usage = new AppError('E_USAGE', `${request.method} is not possible here`, { hint: `Use ${allowed}.` });
    response.status(405).set('Allow', allowed).json(errorAnswer(usage).document);
  };
}

function refuseUnknownPath(_request: Request, response: Response): void {
  const paths = [...ROUTES.map(({ method, path }) => `${method} ${path}`), ...PROBE_PATHS].join(', ');
  const usage = new AppError('E_USAGE', 'there is nothing at this path', { hint: `There is ${paths}.` });
  response.status(404).json(errorAnswer(usage).document);
}

function answerError(log: Pick<Log, 'error'>) {
  return (error: unknown, request: Request, response: Response, _next: NextFunction): void => {
    const { status, document } = errorAnswer(error);
    if (status === 500) log.error({ err: error, method: request.method, path: request.path }, 'http request failed');
    if (response.headersSent) response.destroy();
    else response.status(status).json(document);
  };
}
