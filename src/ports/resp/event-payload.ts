// Formats events as Redis Sentinel publishes them.

import type { GroupEvent, MonitorId, ServerId } from '../../../sentinel/index.js';
import { wireAddress, type RunIdOf } from './identity.js';
import { EVENTS } from '../../texts/events.js';

export function eventChannel({ kind }: Pick<GroupEvent, 'kind'>): string {
  return EVENTS[kind].channel;
}

export function eventChannels(): readonly string[] {
  return [...new Set(Object.values(EVENTS).map(({ channel }) => channel))];
}

export function eventPayload(group: string, event: GroupEvent, runIdOf: RunIdOf): string {
  const runId = (monitor: MonitorId): string => nameOf(monitor, runIdOf);
  const parts = { group, instance: instance(group, event, runIdOf), address: spaced, runId };
  return EVENTS[event.kind].payload?.(event, parts) ?? parts.instance;
}

/** The server or monitor that the event is about: the whole payload of most events. */
function instance(group: string, event: GroupEvent, runIdOf: RunIdOf): string {
  const { master } = event;
  const where = `@ ${group} ${spaced(master)}`;
  if ('server' in event && event.server !== master) return `slave ${event.server} ${spaced(event.server)} ${where}`;
  if ('monitor' in event) return `sentinel ${nameOf(event.monitor, runIdOf)} ${spaced(event.monitor)} ${where}`;
  return `master ${group} ${spaced(master)}`;
}

function nameOf(monitor: MonitorId, runIdOf: RunIdOf): string {
  return runIdOf(monitor) ?? monitor;
}

function spaced(id: MonitorId | ServerId | null): string {
  const { host, port } = wireAddress(id);
  return `${host} ${port}`;
}
