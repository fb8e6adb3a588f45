import { hostOf } from '../model/ids.js';
import type { VirtualAddressNote } from '../model/message.js';
import { emitEvent, type State } from '../state/state.js';

/** Notes that another machine or program has interfered with an address of this group. */
export function onVirtualAddressIncident(state: State, { kind, text }: AddressIncident): void {
  state.virtualAddress = { ...state.virtualAddress, incident: { text, atMs: state.now } };
  state.isHeartbeatDue = true;
  emitEvent(state, { kind, text });
}

/** Another machine has the address, or the address was wrong and has been repaired. */
interface AddressIncident {
  readonly kind: 'addressConflict' | 'addressRepaired';
  readonly text: string;
}

/** Notes a problem on this host that would make the addresses useless here; null when it is over. */
export function onVirtualAddressWarning(state: State, text: string | null): void {
  if (state.virtualAddress.doubt === text) return;
  state.virtualAddress = { ...state.virtualAddress, doubt: text };
  state.isHeartbeatDue = true;
  emitEvent(state, text === null ? { kind: 'addressWarningCleared' } : { kind: 'addressWarning', text });
}

/** How long an incident is shown, in ms. */
const INCIDENT_MS = 60_000;

/** What is wrong with the addresses on this host, for all group states. */
export function virtualAddressNotes(state: State): readonly VirtualAddressNote[] {
  const { incident, doubt, problem } = state.virtualAddress;
  const host = hostOf(state.config.self);
  const notes: VirtualAddressNote[] = [];
  if (problem !== null) notes.push({ kind: 'virtualAddressProblem', host, reason: problem });
  if (doubt !== null && doubt !== problem) notes.push({ kind: 'virtualAddressWarning', host, reason: doubt });
  if (incident !== null && state.now - incident.atMs < INCIDENT_MS) {
    notes.push({ kind: 'virtualAddressIncident', host, reason: incident.text });
  }
  return notes;
}
