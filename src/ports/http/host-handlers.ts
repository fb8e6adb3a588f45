import type { RequestHandler } from 'express';
import type { DoneDocument } from '../../api/change.js';
import type { Supervisor } from '../../api/supervisor.js';
import { doneText, findGroup } from './group-handlers.js';
import { readDrainClaim, readNothing } from './requests/request-body.js';

/** The handlers with which a host is drained. */
export interface HostHandlers {
  readonly show: RequestHandler;
  readonly mark: (isDrained: boolean) => RequestHandler;
  readonly inGroup: (verb: 'drain' | 'undrain' | 'rebalance') => RequestHandler;
}

/** Failures are thrown as AppError and answered in one place. */
export function createHostHandlers(supervisor: Supervisor): HostHandlers {
  return {
    // Not cached: operators restart the host on this answer.
    show: (_request, response) => void response.json(supervisor.host.check()),
    mark: (isDrained) => async (request, response) => {
      await supervisor.host.mark(isDrained, readDrainClaim(request.body));
      const text = isDrained ? 'This host is marked as drained.' : 'This host is not drained any more.';
      response.json({ done: true, text } satisfies DoneDocument);
    },
    inGroup: (verb) => async (request, response) => {
      const { group } = findGroup(supervisor, request);
      if (verb === 'rebalance') readNothing(request.body);
      const answer = await supervisor.host[verb](group, readDrainClaim(request.body));
      response.json({ done: true, text: doneText(answer) } satisfies DoneDocument);
    },
  };
}
