import type { Request, Response } from 'express';
import { SingleFlightCache } from '../../net/client-limits/single-flight-cache.js';
import { AppError } from '../../platform/errors.js';
import type { DoneDocument } from '../../api/change.js';
import type { LostDocument } from '../../api/lost.js';
import type { Supervisor } from '../../api/supervisor.js';
import { findGroup } from './group-handlers.js';
import { readNothing, readServer } from './requests/request-body.js';
import { resolveServer } from './requests/resolve-server.js';

/** One handler for each route about lost histories. */
export interface LostHandlers {
  readonly list: (request: Request, response: Response) => Promise<void>;
  readonly drop: (request: Request, response: Response) => Promise<void>;
  readonly giveUp: (request: Request, response: Response) => void;
}

/** Answers requests about histories that this monitor has kept, or could not keep. */
export function createLostHandlers(options: { supervisor: Supervisor; nowMs: () => number }): LostHandlers {
  const { supervisor, nowMs } = options;
  const kept = new SingleFlightCache({ load: async (group) => (await supervisor.lost(group)?.list()) ?? [], nowMs });
  return {
    list: async (request, response) => {
      const { group } = findGroup(supervisor, request);
      response.json({ group, monitor: supervisor.monitor, lost: await kept.get(group) } satisfies LostDocument);
    },
    drop: async (request, response) => {
      const { group } = findGroup(supervisor, request);
      const id = String(request.params['id']);
      readNothing(request.body);
      if ((await supervisor.lost(group)?.drop(id)) !== true) throw noHistory(supervisor, `"${id.slice(0, 256)}"`);
      kept.invalidate(group);
      response.json({ done: true, text: `${id} is removed from ${supervisor.monitor}.` } satisfies DoneDocument);
    },
    giveUp: (request, response) => {
      const { group, order } = findGroup(supervisor, request);
      const server = resolveServer(readServer(request.body), order);
      if (!supervisor.discardDivergedWrites(group, server))
        throw noHistory(supervisor, `of ${server} that it could not keep`);
      const text = `${server} becomes a replica now; the writes that only it had are given up.`;
      response.json({ done: true, text } satisfies DoneDocument);
    },
  };
}

function noHistory({ monitor }: Supervisor, what: string): AppError {
  return new AppError('E_NO_DIVERGED_WRITES', `${monitor} has no history ${what}`, {
    hint: 'See ts lost list, and the status of the server in ts show server.',
  });
}
