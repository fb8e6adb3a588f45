import type { GroupEvent, MonitorId, ServerId } from '../../../../sentinel/index.js';
import { wireAddress } from './wire-address.js';
import { eventDetail } from '../../../texts/announcement-text.js';

/** The run ID of a monitor, for the Sentinel protocol; null before its first message. */
export type RunIdOf = (monitor: MonitorId) => string | null;

/** The payload with which Redis Sentinel publishes the event. */
export function eventPayload(group: string, event: GroupEvent, runIdOf: RunIdOf): string {
  switch (event.kind) {
    case 'masterChanged':
      return `${group} ${spaced(event.former)} ${spaced(event.master)}`;
    case 'masterDown':
      return `${instance(group, event, runIdOf)} #quorum ${event.agreeing}/${event.quorum}`;
    case 'roleMatches':
    case 'roleMismatch':
      return `${instance(group, event, runIdOf)} new reported role is ${event.role === 'master' ? 'master' : 'slave'}`;
    case 'epochPromised':
      return String(event.epoch);
    case 'voteGranted':
      return `${nameOf(event.monitor, runIdOf)} ${event.epoch}`;
    case 'monitorPaused':
      return '#tilt mode entered';
    case 'monitorResumed':
      return '#tilt mode exited';
    default:
      return `${instance(group, event, runIdOf)}${EXPLAINED.has(event.kind) ? ` #${eventDetail(event)}` : ''}`;
  }
}

/** Events that Redis Sentinel does not know, and that need an explanation. */
const EXPLAINED: ReadonlySet<GroupEvent['kind']> = new Set<GroupEvent['kind']>([
  'writesLost',
  'divergedWritesSaved',
  'divergedWritesNotSaved',
  'divergedWritesDiscarded',
  'addressError',
  'addressConflict',
  'addressRepaired',
  'addressWarning',
  'monitorMuted',
  'stateOutdated',
  'epochIgnored',
  'orderChanged',
  'switchoverRolledBack',
  'hostRemoved',
]);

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
