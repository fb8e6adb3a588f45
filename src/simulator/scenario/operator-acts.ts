import { ownTime } from '../model/host.js';
import { newestGroupState } from '../model/voters.js';
import type { World } from '../world/world.js';

/** What an operator does on host `n`, other than changing the order or the members. */
export type OperatorAct =
  /** Pauses automatic failovers for `ms`; 0 resumes them. */
  | { readonly kind: 'pauseFailovers'; readonly n: number; readonly ms: number }
  /** Sets the time of day to `ms` ahead of the host's monotonic clock. */
  | { readonly kind: 'setClock'; readonly n: number; readonly ms: number }
  | { readonly kind: 'drain' | 'undrain'; readonly n: number };

/** `id` identifies the request, if the action makes one. */
export function operate(world: World, act: OperatorAct, id: string): void {
  const host = world.host(act.n);
  if (act.kind === 'pauseFailovers') {
    const untilUnixMs = Math.round(ownTime(host, world.now) + host.unixOffsetMs + act.ms);
    const pause = act.ms === 0 ? null : { forMs: act.ms, untilUnixMs, reason: id };
    return world.request(act.n, id, { kind: 'pause', pause });
  }
  if (act.kind === 'setClock') {
    host.unixOffsetMs = act.ms;
    return world.feed(act.n, { kind: 'clockSet', unixOffsetMs: act.ms });
  }
  host.drainedSinceMs = act.kind === 'drain' ? (host.drainedSinceMs ?? world.now) : null;
  world.feed(act.n, { kind: 'drained', isDrained: act.kind === 'drain' });
}

/** The operator rejoins a failed master by moving it to the end of the order. */
export function rejoinFailed(world: World): void {
  const groupState = newestGroupState(world);
  const master = groupState?.phase === 'stable' ? world.servers.get(groupState.master) : undefined;
  if (groupState?.failed === undefined || master === undefined || world.host(master.n).state?.requests.size !== 0)
    return;
  const rest = groupState.order.filter((server) => server !== master.id).toReversed();
  world.request(master.n, `rejoin ${Math.round(world.now)}`, { kind: 'order', order: [master.id, ...rest] });
}
