// Executes the core's server actions through the engine, the fencer and lost and found.

import type { Action, ActionResult, Effect } from '../../../sentinel/index.js';
import type { EngineServer } from '../../engines/contract/engine.js';
import type { Fencer } from '../../host/fence/fencer.js';
import type { PowerFence } from '../../host/fence/power-fence.js';
import type { LostAndFound } from '../../host/lost-and-found/lost-and-found.js';
import { fetchWrites, gatherWrites, withFetchedAncestry, type Gathering } from './gather-writes.js';

export interface ActionDependencies extends Omit<Gathering, 'witnesses'> {
  readonly server: EngineServer;
  readonly timeoutMs: number;
  readonly fencer: Fencer;
  readonly powerFence?: PowerFence | undefined;
  /** Null if a former master may rejoin immediately. */
  readonly lostAndFound: LostAndFound | null;
  /** A job would destroy the writes that the server accepted now. */
  readonly isReplacingData: boolean;
  /** Timeout for fencing a server before its diverged writes are saved. */
  readonly fenceTimeoutMs: number;
  /** `percent` is null while the total size is unknown. */
  readonly onSaveProgress: (percent: number | null) => void;
}

export const BEING_REPLACED = 'is having its data replaced by a restore or a reinit';

/** Never rejects. */
export function actOnServer(
  effect: Extract<Effect, { kind: Action }>,
  dependencies: ActionDependencies,
): Promise<ActionResult> {
  const { server, timeoutMs, fencer } = dependencies;
  if (dependencies.isReplacingData && (effect.kind === 'promote' || effect.kind === 'unfence'))
    return Promise.resolve({ isDone: false, reason: BEING_REPLACED });
  switch (effect.kind) {
    case 'promote':
      return promote(effect, dependencies);
    case 'fence':
      return fencer.fence(effect.server, effect);
    case 'wake':
      return fencer.wake(effect.server, timeoutMs);
    case 'unfence':
      return fencer.unfence(effect.server, timeoutMs, effect);
    case 'follow':
      return server.follow(effect.master, {
        keepsClients: effect.keepsClients,
        mayDiscard: effect.mayDiscard === true,
        timeoutMs,
      });
    case 'saveDivergedWrites':
      return saveDivergedWrites(effect, dependencies);
    case 'powerOff':
      return dependencies.powerFence?.powerOff(effect.server) ?? NO_POWER_FENCE;
    case 'hold':
      return server.hold(effect.timeoutMs, timeoutMs);
    case 'resume':
      return server.resume({ disconnectsClients: effect.disconnectsClients, timeoutMs });
  }
}

async function promote(
  { isReturn, witnesses = 0, source }: Extract<Effect, { kind: 'promote' }>,
  dependencies: ActionDependencies,
): Promise<ActionResult> {
  const { server, timeoutMs } = dependencies;
  const fetched = source === undefined ? null : await fetchWrites(dependencies, source);
  const shortfall =
    witnesses === 0 ? null : await gatherWrites({ ...dependencies, witnesses, timeoutMs: timeoutMs / 2 });
  if (shortfall !== null) return { isDone: false, reason: shortfall };
  const result = await server.promote({ timeoutMs, isReturn });
  return withFetchedAncestry(result, fetched);
}

function saveDivergedWrites(
  { master, reference }: Extract<Effect, { kind: 'saveDivergedWrites' }>,
  { server, fencer, lostAndFound, fenceTimeoutMs, onSaveProgress }: ActionDependencies,
): Promise<ActionResult> {
  if (lostAndFound === null) return NOTHING_SAVED;
  const isBlocked = fencer.isBlocked(server.server);
  return lostAndFound.save({ server, master, reference, isBlocked, fenceTimeoutMs, onProgress: onSaveProgress });
}

const NO_POWER_FENCE = Promise.resolve({ isDone: false, reason: 'this host has no power_fence' } as const);

/** For servers without data. */
const NOTHING_SAVED = Promise.resolve({ isDone: true, position: null } as const);
