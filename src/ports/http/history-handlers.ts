import type { Request, Response } from 'express';
import { serverId, type Preview, type PreviewedChange, type ServerId } from '../../../sentinel/index.js';
import type { EventsDocument, HistoryDocument } from '../../api/history.js';
import { factDocument, type FactDocument } from '../../api/fact.js';
import { whyDocument } from '../../api/why.js';
import type { Supervisor } from '../../api/supervisor.js';
import { SingleFlightCache } from '../../net/client-limits/single-flight-cache.js';
import { lastFailover } from '../../events/history/last-failover.js';
import { missedFailover } from '../../events/history/missed-failover.js';
import { timelineOf } from '../../events/history/timeline.js';
import { AppError } from '../../platform/errors.js';
import { previewText } from '../../texts/preview-text.js';
import { answerOf } from '../../texts/refusals.js';
import { doneText, findGroup } from './group-handlers.js';
import { queryOf } from './requests/query.js';
import { readFailover, readOrder } from './requests/request-body.js';
import { resolveServer } from './requests/resolve-server.js';

/** One handler for each route about what has happened, and what would happen. */
export interface HistoryHandlers {
  readonly history: (request: Request, response: Response) => Promise<void>;
  readonly events: (request: Request, response: Response) => void;
  readonly why: (request: Request, response: Response) => Promise<void>;
  readonly preview: (request: Request, response: Response) => Promise<void>;
}

/** Entries in an answer, if the client does not ask for another number. */
const USUAL_ENTRIES = 100;
/** Most entries in an answer: more would keep the thread busy for too long, and take too much memory. */
const MAX_ENTRIES = 1000;

/** Answers what has happened to a group, from all its monitors, oldest first, and what would happen next. */
export function createHistoryHandlers(options: { supervisor: Supervisor; nowMs: () => number }): HistoryHandlers {
  const { supervisor, nowMs } = options;
  const history = new SingleFlightCache({ load: async (group) => timelineOf(supervisor.events(group)), nowMs });
  const reasons = new SingleFlightCache({
    load: async (group) => {
      const known = supervisor.events(group);
      const change = (await history.get(group)).findLast(({ event }) => event === 'master-changed');
      return whyDocument({
        group,
        monitor: supervisor.monitor,
        history: [change, missedFailover(known)].filter((entry) => entry !== undefined && entry !== null),
        forecast: supervisor.forecast(group),
        last: lastFailover(known),
      });
    },
    nowMs,
  });
  const cautions = new SingleFlightCache({
    load: (key) => {
      const [group = '', to = '', from] = key.split(' ');
      return supervisor.cautions(group, { to: serverId(to), from: from === undefined ? null : serverId(from) });
    },
    nowMs,
  });
  return {
    history: async (request, response) => {
      const { group, self } = findGroup(supervisor, request);
      const entries = latest(await history.get(group), request);
      response.json({ group, monitor: self, history: entries } satisfies HistoryDocument);
    },
    events: (request, response) => {
      const { group, self } = findGroup(supervisor, request);
      const entries = latest(supervisor.events(group), request);
      response.json({ group, monitor: self, events: entries } satisfies EventsDocument);
    },
    why: async (request, response) => {
      response.json(await reasons.get(findGroup(supervisor, request).group));
    },
    preview: async (request, response) => {
      const { group, order } = findGroup(supervisor, request);
      const preview = supervisor.preview(group, changeIn(queryOf(request), order));
      if (preview.kind === 'answered') return void response.json(outcomeDocument(supervisor, group, preview));
      const key = `${group} ${preview.master}${preview.kind === 'move' ? ` ${preview.former}` : ''}`;
      const found = preview.kind === 'newOrder' ? [] : await cautions.get(key);
      response.json(factDocument(preview, previewText(preview, found)));
    },
  };
}

/** The last entries, as many as `?limit=` says, but at most 1000. */
function latest<T>(entries: readonly T[], request: Request): readonly T[] {
  const limit = queryOf(request).get('limit') ?? String(USUAL_ENTRIES);
  if (!/^[1-9]\d{0,5}$/.test(limit)) {
    throw new AppError('E_USAGE', `limit is "${limit.slice(0, 64)}"`, { hint: 'Give a number, as in ?limit=100.' });
  }
  return entries.slice(-Math.min(Number(limit), MAX_ENTRIES));
}

/** Throws the AppError with which the change itself would be refused. */
function outcomeDocument(
  supervisor: Supervisor,
  group: string,
  preview: Extract<Preview, { readonly kind: 'answered' }>,
): FactDocument {
  return factDocument(preview.outcome, doneText(answerOf(preview.outcome, supervisor.forecast(group)?.servers)));
}

/** Reads `?order=10.0.0.6,10.0.0.5`, `?force=10.0.0.6`, `?reset`, `?planned` or `?accept_loss_bytes=0`; without any it is a failover that loses nothing. */
function changeIn(query: URLSearchParams, servers: readonly ServerId[]): PreviewedChange {
  const order = query.get('order')?.split(',');
  if (order !== undefined) {
    return { kind: 'order', order: readOrder({ order }).map((text) => resolveServer(text, servers)) };
  }
  if (query.has('reset')) return { kind: 'reset' };
  if (query.has('planned')) return readFailover({ planned: true }, servers);
  if (query.has('force')) return readFailover({ force: query.get('force') }, servers);
  const bytes = query.get('accept_loss_bytes') ?? '0';
  return readFailover({ accept_loss_bytes: /^\d+$/.test(bytes) ? Number(bytes) : bytes }, servers);
}
