import type { Effect } from '../../../sentinel/index.js';
import type { ActionContext } from './actions.js';
import { worldTime, type Host } from '../model/host.js';

/** How long a host takes to add or remove its virtual addresses. */
const CHANGE_MS = 2;

export type VirtualAddressAction = Extract<Effect, { kind: 'claimVirtualAddress' | 'releaseVirtualAddress' }>;

/**
 * The kernel holds the addresses until the claim expires, even if the monitor dies. A later release cancels a claim.
 */
export function moveVirtualAddress(
  host: Host,
  action: VirtualAddressAction,
  { site, feed, later }: ActionContext,
): void {
  const { life } = host;
  if (action.kind === 'releaseVirtualAddress') host.addressRequests += 1;
  const request = host.addressRequests;
  const carryOut = (): void => {
    if (host.life !== life) return;
    if (action.kind === 'releaseVirtualAddress') host.addressUntilMs = Number.NEGATIVE_INFINITY;
    else if (request === host.addressRequests) host.addressUntilMs = worldTime(host, action.untilMs);
    later(host, 0, () => feed(host, { kind: 'virtualAddressMoved', action: action.kind, result: { isDone: true } }));
  };
  site.agenda.later(CHANGE_MS, carryOut);
}
