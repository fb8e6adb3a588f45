// The HTTP handlers of the live page. Its code and files are loaded on the first request, to keep startup fast.

import type { RequestHandler } from 'express';
import { findSnapshot, type Supervisor } from '../../api/supervisor.js';
import { connectedTo, senderOf } from '../../net/client-limits/sender.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { LagHistory } from './lag-history.js';
import type { Timers } from '../../platform/timers.js';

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

export function createPageHandlers(options: PageHandlersOptions): PageHandlers {
  const loadAssets = once(async () => {
    const { PAGE_POLICY, pageHtml, readPageFiles } = await import('./assets.js');
    return { policy: PAGE_POLICY, pageHtml, ...(await readPageFiles()) };
  });
  const loadStream = once(async () => {
    const { LiveStream } = await import('./live-stream.js');
    return new LiveStream(options);
  });
  return {
    page: async (request, response) => {
      const { version, policy, pageHtml } = await loadAssets();
      response.set({ 'Content-Security-Policy': policy, 'Referrer-Policy': 'no-referrer' });
      response.type('html').send(pageHtml(version, connectedTo(request.socket)));
    },
    file: async (request, response, next) => {
      const { version, byName } = await loadAssets();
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

/** The first page includes the details of a single group, so every viewer needs them. */
function onlyGroup(supervisor: Pick<Supervisor, 'groupNames'>): string | null {
  const [first = null, ...others] = supervisor.groupNames();
  return others.length === 0 ? first : null;
}

/** Caches the result. A failure is retried on the next call. */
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
