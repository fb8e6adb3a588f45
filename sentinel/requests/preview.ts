// Dry runs: predicts the result of an operator's request with the rules that would execute it.

import { isNeverPromoted } from '../model/config.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { Change, Outcome } from '../model/request.js';
import { serversOf } from '../kernel/index.js';
import { healthOf, type State } from '../state/state.js';
import { catchUpMs } from '../links/pace.js';
import { isAnswering } from '../detection/verdict.js';
import { neededWitnesses } from '../synchronous/witnesses.js';
import { knownLag } from '../successor/force.js';
import { missingBytes } from '../successor/selection.js';
import { canBeHeldBack, markForSuccessor } from '../successor/successor.js';
import { withholdsFullSyncs } from '../data/full-sync.js';
import { taskFor } from '../leader/tasks.js';
import { absence, busy, impossible, isGroupChanging, settled, whyInvalid } from './checks.js';
import { planReset } from './reset.js';

/** What an operator's request would do if it were made now. `src/texts/forecast-text.ts` renders it. */
export type Preview =
  /** The request would be refused, or has nothing to do. */
  | { readonly kind: 'answered'; readonly outcome: Outcome }
  /** A switchover from `former` to `master`. It is rolled back if `master` cannot catch up within `timeoutMs`. */
  | { readonly kind: 'switchover'; readonly former: ServerId; readonly master: ServerId; readonly timeoutMs: number }
  /**
   * A failover from `former`, which is null if the group has no group state yet. The writes that `master` is missing
   * would be lost.
   */
  | {
      readonly kind: 'promotion';
      readonly former: ServerId | null;
      readonly master: ServerId;
      readonly missingBytes: number;
    }
  | ({ readonly kind: 'forcedPromotion'; readonly former: ServerId | null } & Loss)
  /** The group would continue without the `lost` voters. `promotion` is null if the master stays. */
  | {
      readonly kind: 'reset';
      readonly lost: readonly MonitorId[];
      readonly voters: readonly MonitorId[];
      readonly master: ServerId;
      readonly promotion: Loss | null;
      readonly waitMs: number;
    }
  /** Only the order would change. */
  | { readonly kind: 'newOrder'; readonly master: ServerId; readonly order: readonly ServerId[] };

/** What may be lost if `master` is promoted by force. */
export interface Loss {
  readonly master: ServerId;
  /** `none`: it is empty. `unknown`: its data cannot be compared with the last known position of the old master. */
  readonly data: 'none' | 'unknown' | 'comparable' | 'stateless';
  /** How many bytes of the known writes it is missing; null unless `data` is `comparable`. */
  readonly missingBytes: number | null;
  /** The configuration lists it in `never_promote`. */
  readonly neverPromote?: true;
  /** The other servers, and what happens to their diverged writes. */
  readonly others: readonly { readonly server: ServerId; readonly fate: Fate }[];
}

/** `overwritten`: it already follows the new master, which cannot withhold its data, or its host cannot save diverged writes. */
export type Fate = 'saved' | 'saved-on-return' | 'overwritten';

export type PreviewedChange = Extract<Change, { readonly kind: 'order' | 'failover' | 'force' | 'reset' }>;

/** Has no side effects. */
export function previewOf(state: State, change: PreviewedChange): Preview {
  if (change.kind === 'reset') return resetPreview(state);
  const other = isGroupChanging(state) ? busy(state, change) : null;
  const outcome = whyInvalid(state, change, null) ?? other ?? settled(state, change) ?? impossible(state, change);
  if (outcome !== null) return { kind: 'answered', outcome };
  if (change.kind === 'force') {
    const former = state.record.groupState?.master ?? null;
    return { kind: 'forcedPromotion', former, ...lossBy(state, change.server, serversOf(state)) };
  }
  const task = taskFor(state, change, '');
  switch (task?.kind) {
    case 'switchover': {
      const { former, target } = task;
      return { kind: 'switchover', former, master: target, timeoutMs: Math.round(catchUpMs(state, former, target)) };
    }
    case 'failover': {
      const [{ highWaterMark, groupState }, { report }] = [state.record, healthOf(state, task.target)];
      // The successor would fetch missing writes from its witnesses.
      const known = neededWitnesses(state) === 0 ? knownLag(state, task.target) : null;
      const missing = known ?? missingBytes(report, markForSuccessor(state, highWaterMark));
      return { kind: 'promotion', former: groupState?.master ?? null, master: task.target, missingBytes: missing };
    }
    default: {
      const { master, order } = task?.kind === 'update' ? task.proposed : {};
      return master && order
        ? { kind: 'newOrder', master, order }
        : { kind: 'answered', outcome: { kind: 'noMaster' } };
    }
  }
}

function resetPreview(state: State): Preview {
  const plan = absence(state) ?? planReset(state);
  if (plan.kind !== 'plan') return { kind: 'answered', outcome: plan };
  const { lost, members, successor, waitMs } = plan;
  const master = successor ?? state.record.groupState?.master;
  if (master === undefined) return { kind: 'answered', outcome: { kind: 'noMaster' } };
  const promotion = successor && lossBy(state, successor, members.order);
  return { kind: 'reset', lost, voters: members.voters, master, promotion, waitMs };
}

function lossBy(state: State, master: ServerId, servers: readonly ServerId[]): Loss {
  const { hasData = null, position = null } = healthOf(state, master).report ?? {};
  const named = { master, ...(isNeverPromoted(state.config, master) ? ({ neverPromote: true } as const) : {}) };
  if (hasData === null && position === null) return { ...named, data: 'stateless', missingBytes: null, others: [] };
  const missing = hasData === false ? null : knownLag(state, master);
  const data = hasData === false ? 'none' : missing === null ? 'unknown' : 'comparable';
  const others = servers.flatMap((server) =>
    server === master ? [] : { server, fate: fateOf(state, server, master) },
  );
  return { ...named, data, missingBytes: missing, others };
}

function fateOf(state: State, server: ServerId, master: ServerId): Fate {
  const isUnchecked = healthOf(state, server).report?.upstream?.master === master && !withholdsFullSyncs(state);
  if (!canBeHeldBack(state, server) || isUnchecked) return 'overwritten';
  return isAnswering(state, server) ? 'saved' : 'saved-on-return';
}
