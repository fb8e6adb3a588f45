import type { EventData, Removal } from '../../sentinel/index.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { isoTime } from '../platform/values/times.js';
import { setbackText } from './refusals.js';
import { muteText, refusedVotesText } from './vote-refusal-text.js';

/** The explanation of an event for an operator; undefined where its name says everything. */
export function eventDetail(event: EventData): string | undefined {
  switch (event.kind) {
    case 'serverDown':
      return event.evidence;
    case 'roleMatches':
    case 'roleMismatch':
      return `new reported role is ${event.role}`;
    case 'orderChanged':
      return event.order.join(' ');
    case 'hostRemoved':
      return removalText(event.removal);
    case 'monitorMuted':
      return muteText(event.cause);
    case 'stateOutdated':
      return `its state is older than its promises: ${event.by} remembers epoch ${event.remembered}, and it only ${event.promised}`;
    case 'monitorPaused':
      return `this monitor was paused for ${event.pauseMs} ms`;
    case 'writesLost':
      return event.bytes === null ? 'the data of the former master are missing' : `${event.bytes} bytes are missing`;
    case 'leaseReleased':
      return 'released';
    default:
      return leadershipText(event);
  }
}

function leadershipText(event: EventData): string | undefined {
  switch (event.kind) {
    case 'epochIgnored':
      return `${event.monitor} sent epoch ${event.epoch}, far above ${event.promised}: ignored`;
    case 'electionLost':
      return refusedVotesText(event.refusals);
    case 'leadershipLost':
      return `gave up in state ${event.phase}`;
    case 'rollbackFailed':
      return `${event.former} did not get its role back in time`;
    case 'noSuccessor':
      return 'no replica can be promoted';
    case 'switchoverRolledBack':
      return setbackText(event.setback);
    default:
      return 'text' in event ? event.text : undefined;
  }
}

/** What the operator of a removed host should know, without a full stop. */
export function removalText({ group, monitor, server, atUnixMs }: Removal): string {
  const kept = server === null ? '' : `, and ${server} is kept from taking writes`;
  const command =
    server === null ? `ts add arbiter ${splitAddress(monitor ?? '').host}` : `ts add host ${splitAddress(server).host}`;
  return (
    `This host was removed from group ${group} at ${secondText(atUnixMs)}: it does not vote${kept}. ` +
    `To add it again, on a member: ${command}`
  );
}

/** As `2026-03-01T12:00:00Z`. */
function secondText(unixMs: number): string {
  return isoTime(unixMs).replace(/\.\d+Z$/, 'Z');
}
