import type { ActionResult, Effect } from '../../../sentinel/index.js';
import type { ModelServer } from './model-server.js';

/** An effect that changes a server. */
export type ModelAction = Extract<
  Effect,
  { kind: 'promote' | 'follow' | 'saveDivergedWrites' | 'hold' | 'resume' | 'fence' | 'unfence' }
>;

export function perform(server: ModelServer, action: ModelAction): ActionResult {
  switch (action.kind) {
    case 'promote':
      return server.promote(action);
    case 'follow':
      return server.follow(action.master);
    case 'saveDivergedWrites':
      return server.fence(true);
    case 'hold':
      return server.hold(action.timeoutMs);
    case 'resume':
      return server.resume();
    case 'fence':
      return server.fence(true);
    case 'unfence':
      return server.fence(false);
  }
}
