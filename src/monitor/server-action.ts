import type { Action, ActionResult, Effect } from '../../sentinel/index.js';
import type { EngineServer } from '../engines/contract/engine.js';
import type { Fencer } from '../host/fence/fencer.js';
import type { PowerFence } from '../host/fence/power-fence.js';
import type { LostAndFound } from '../host/lost-and-found/lost-and-found.js';
import { gatherWrites, type Gathering } from './gather-writes.js';

/** With what a group acts on one of its servers. */
export interface ActionDependencies extends Omit<Gathering, 'witnesses'> {
  readonly server: EngineServer;
  /** How long the action may take, in ms. */
  readonly timeoutMs: number;
  /** Null where leases are off. */
  readonly fencer: Fencer | null;
  readonly powerFence?: PowerFence | undefined;
  /** Null where an old master may follow at once. */
  readonly lostAndFound: LostAndFound | null;
  /** How long a server may take to refuse writes before its history is kept, in ms. */
  readonly fenceTimeoutMs: number;
  /** Called while a history is being kept; null while its size is unknown. */
  readonly onSaveProgress: (percent: number | null) => void;
}

/** Carries out what the core wants of a server; never rejects. */
export function actOnServer(
  effect: Extract<Effect, { kind: Action }>,
  dependencies: ActionDependencies,
): Promise<ActionResult> {
  const { server, timeoutMs, fencer } = dependencies;
  switch (effect.kind) {
    case 'promote':
      return promote(effect, dependencies);
    case 'fence':
      return fencer?.fence(effect.server, effect) ?? NO_FENCER;
    case 'unfence':
      return fencer?.unfence(effect.server, timeoutMs, effect.token) ?? NO_FENCER;
    case 'follow':
      return server.follow(effect.master, {
        keepsClients: effect.keepsClients,
        mayDiscard: effect.mayDiscard === true,
        timeoutMs,
      });
    case 'saveDivergedWrites':
      return saveDivergedWrites(effect, dependencies);
    case 'powerOff':
      return dependencies.powerFence?.powerOff(effect.server) ?? NO_FENCER;
    case 'hold':
      return server.hold(effect.timeoutMs, timeoutMs);
    case 'resume':
      return server.resume({ dismissesClients: effect.dismissesClients, timeoutMs });
  }
}

async function promote(
  { opens, isReturn, witnesses = 0 }: Extract<Effect, { kind: 'promote' }>,
  dependencies: ActionDependencies,
): Promise<ActionResult> {
  const { server, timeoutMs, fencer } = dependencies;
  const shortfall =
    witnesses === 0 ? null : await gatherWrites({ ...dependencies, witnesses, timeoutMs: timeoutMs / 2 });
  if (shortfall !== null) return { isDone: false, reason: shortfall };
  if (fencer === null) return server.promote({ timeoutMs, opens: true, isReturn });
  return server.promote({ timeoutMs, opens, isReturn });
}

function saveDivergedWrites(
  { master, reference }: Extract<Effect, { kind: 'saveDivergedWrites' }>,
  { server, fencer, lostAndFound, fenceTimeoutMs, onSaveProgress }: ActionDependencies,
): Promise<ActionResult> {
  if (lostAndFound === null) return NOTHING_SAVED;
  const isBlocked = fencer?.isBlocked(server.server) === true;
  return lostAndFound.keep({ server, master, reference, isBlocked, fenceTimeoutMs, onProgress: onSaveProgress });
}

/** The core asks for no fence where leases are off. */
const NO_FENCER = Promise.resolve({ isDone: false, reason: 'leases are off' } as const);

/** Nobody keeps histories where leases are off, and the core does not ask for it there. */
const NOTHING_SAVED = Promise.resolve({ isDone: true, position: null } as const);
