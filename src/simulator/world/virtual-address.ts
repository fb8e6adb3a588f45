import type { Effect } from '../../../sentinel/index.js';
import type { ActionContext } from './actions.js';
import { worldTime, type Host } from '../model/host.js';

/** How long a host needs to change its addresses, in virtual ms. */
const CHANGE_MS = 2;

/** A monitor's change of the virtual addresses on its host. */
export type VirtualAddressAction = Extract<Effect, { kind: 'claimVirtualAddress' | 'releaseVirtualAddress' }>;

/**
 * The host's kernel keeps the addresses until the time in the claim, even if the monitor dies. A claim has no effect
 * after a later release.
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
