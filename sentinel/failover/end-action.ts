import { awaitVirtualAddress, waitsForVirtualAddress } from '../fencing/virtual-address-hold.js';
import { probeSoon } from '../detection/probe.js';
import { hasLostWrites } from '../detection/successor.js';
import type { Action } from '../model/action.js';
import type { ServerId } from '../model/ids.js';
import type { State } from '../state/state.js';
import { fire, type LeadershipEvent } from './transitions.js';
import { awaitedAction } from './underway.js';

/** How an action on a server ended, for a leader that waits for it. */
type End = Extract<LeadershipEvent, { readonly kind: 'done' | 'failed' }>;

/** Lets this monitor go on with what it leads, if it waits for this action. */
export function endAction(state: State, { action, server }: { action: Action; server: ServerId }, end: End): void {
  const awaited = awaitedAction(state);
  if (awaited?.action !== action || awaited.server !== server) return;
  if (end.kind === 'done' && action === 'promote' && hasLostWrites(state, server, end.position)) {
    fire(state, { kind: 'failed', setback: { kind: 'notPromoted', server } });
    return probeSoon(state, server);
  }
  if (end.kind === 'done' && waitsForVirtualAddress(state, action)) return awaitVirtualAddress(state, end.position);
  fire(state, end);
  probeSoon(state, server);
}
