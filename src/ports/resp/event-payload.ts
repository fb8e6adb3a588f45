// Formats events as Redis Sentinel publishes them.

import type { GroupEvent, MonitorId, ServerId } from '../../../sentinel/index.js';
import type { SettingsChange } from '../../api/supervisor.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import { wireAddress, type Announce, type RunIdOf } from './identity.js';
import { EVENTS } from '../../texts/events.js';

export function eventChannel({ kind }: Pick<GroupEvent, 'kind'>): string {
  return EVENTS[kind].channel;
}

export function eventChannels(): readonly string[] {
  return [...new Set(Object.values(EVENTS).map(({ channel }) => channel))];
}

export function eventPayload(group: string, event: GroupEvent, runIdOf: RunIdOf, announce?: Announce): string {
  const address: AddressText = (id) => spaced(id, announce);
  const runId = (monitor: MonitorId): string => nameOf(monitor, runIdOf);
  const parts = { group, instance: instance(group, event, runIdOf, announce), address, runId };
  return EVENTS[event.kind].payload?.(event, parts) ?? parts.instance;
}

export const SETTINGS_CHANNELS = ['+monitor', '-monitor', '+set'] as const;

const SET_OPTIONS = [
  ['down-after-milliseconds', 'downAfterMs'],
  ['parallel-syncs', 'parallelSyncs'],
  ['quorum', 'quorum'],
] as const;

/** The channel and payload of each message. */
export function settingsMessages(
  { group, before, after }: SettingsChange,
  announce?: Announce,
): readonly (readonly [(typeof SETTINGS_CHANNELS)[number], string])[] {
  const master = `master ${group} ${spaced(after?.master ?? before?.master ?? null, announce)}`;
  if (after === undefined) return [['-monitor', master]];
  if (before === undefined) return [['+monitor', `${master} quorum ${after.quorum}`]];
  const changed = SET_OPTIONS.filter(([, key]) => before[key] !== after[key]);
  return changed.map(([option, key]) => ['+set', `${master} ${option} ${after[key]}`]);
}

type AddressText = (id: MonitorId | ServerId | null) => string;

/** The server or monitor that the event is about: the whole payload of most events. */
function instance(group: string, event: GroupEvent, runIdOf: RunIdOf, announce: Announce): string {
  const address: AddressText = (id) => spaced(id, announce);
  const { master } = event;
  const where = `@ ${group} ${address(master)}`;
  if ('server' in event && event.server !== master) {
    const { host, port } = wireAddress(event.server, announce);
    return `slave ${joinAddress(host, port)} ${host} ${port} ${where}`;
  }
  if ('monitor' in event) return `sentinel ${nameOf(event.monitor, runIdOf)} ${address(event.monitor)} ${where}`;
  return `master ${group} ${address(master)}`;
}

function nameOf(monitor: MonitorId, runIdOf: RunIdOf): string {
  return runIdOf(monitor) ?? monitor;
}

function spaced(id: MonitorId | ServerId | null, announce: Announce): string {
  const { host, port } = wireAddress(id, announce);
  return `${host} ${port}`;
}
