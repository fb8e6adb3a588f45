import type { RequestHandler } from 'express';
import { findSnapshot, type Supervisor } from '../../api/supervisor.js';
import { connectedTo, senderOf } from '../../net/client-limits/sender.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { LagHistory } from './lag-history.js';
import { PAGE_POLICY, pageHtml } from './page-document.js';
import type { Timers } from '../../platform/timers.js';

/** One handler for each route of the live page. */
export interface PageHandlers {
  readonly page: RequestHandler;
  readonly file: RequestHandler;
  readonly live: RequestHandler;
}

export interface PageHandlersOptions {
  readonly supervisor: Supervisor;
  readonly lag: Pick<LagHistory, 'lags'>;
  readonly scheduler: Scheduler;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

/** Loads the code and the files of the page at the first request, so that a monitor starts without them. */
export function createPageHandlers(options: PageHandlersOptions): PageHandlers {
  const loadFiles = once(async () => {
    const { readPageFiles } = await import('./page-files.js');
    return readPageFiles();
  });
  const loadStream = once(async () => {
    const { createLiveStream } = await import('./live-stream.js');
    return createLiveStream(options);
  });
  return {
    page: async (request, response) => {
      const { version } = await loadFiles();
      response.set({ 'Content-Security-Policy': PAGE_POLICY, 'Referrer-Policy': 'no-referrer' });
      response.type('html').send(pageHtml(version, connectedTo(request.socket)));
    },
    file: async (request, response, next) => {
      const { version, byName } = await loadFiles();
      const name = [request.params['name']].flat().join('/');
      const file = request.params['version'] === version ? byName.get(name) : undefined;
      if (file === undefined) return next('route');
      const isGzipped = request.acceptsEncodings('gzip') === 'gzip';
      response.set({ 'Cache-Control': 'public, max-age=31536000, immutable', 'Content-Type': file.type });
      response.set({ Vary: 'Accept-Encoding', ...(isGzipped ? { 'Content-Encoding': 'gzip' } : {}) });
      response.send(isGzipped ? file.gzipped : file.content);
    },
    live: async (request, response) => {
      const { name } = request.params;
      const { supervisor } = options;
      const group = name === undefined ? onlyGroup(supervisor) : findSnapshot(supervisor, String(name)).group;
      const stream = await loadStream();
      response.type('text/event-stream');
      stream.serve({ sender: senderOf(request.socket), group, response });
    },
  };
}

/** If there is only one group, every viewer wants to see everything about it. */
function onlyGroup(supervisor: Pick<Supervisor, 'groupNames'>): string | null {
  const [first = null, ...others] = supervisor.groupNames();
  return others.length === 0 ? first : null;
}

/** Does the work at the first call, and again if it has failed. */
function once<T>(work: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | null = null;
  return () => {
    result ??= work().catch((error: unknown) => {
      result = null;
      throw error;
    });
    return result;
  };
}
