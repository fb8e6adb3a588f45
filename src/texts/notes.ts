import type { FirstStart, MonitorId, Note, Removal, ServerId, ServerProspect } from '../../sentinel/index.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { backoffText, pauseText } from './maintenance-text.js';
import { orderCommand, acceptLossText, forceText, replicasText } from './exclusion-text.js';
import { muteText, voterCountText } from './voting-text.js';
import { writeStopText } from './status-text.js';
import { isoTime, zonedTime } from '../platform/values/times.js';
import { durationText } from '../platform/values/measure-text.js';

type NoteOf<K extends Note['kind']> = Extract<Note, { readonly kind: K }>;

/**
 * The note as people read it: what is wrong, and what to do about it. `prospects`: what this monitor knows of the
 * servers; empty if it is unknown.
 */
export function noteText(note: Note, prospects: readonly ServerProspect[] = []): string {
  switch (note.kind) {
    case 'removed':
      return `${removalText(note)}.`;
    case 'notMember':
      return `This monitor is not a member of group ${note.group} yet. ${addText(note.monitor)}`;
    case 'paused':
      return `${pauseText(note)}. ${note.isMasterDown ? PAUSED_MASTER_DOWN : 'To end the pause: ts resume.'}`;
    case 'backoff':
      return `${backoffText(note)}. Find the cause in the logs of the servers. To fail over now: ts failover.`;
    case 'votersChange':
      return `The voters are being changed to ${note.voters.join(', ')}.`;
    case 'noQuorum':
      return `No quorum: ${voterCountText(note.counts)}. ${quorumAdvice(note.firstStart)}${resetAdvice(note)}`;
    case 'writesRefused':
      return `The master ${note.master} refuses writes: ${writeStopText(note)}`;
    case 'groupStatesDiffer':
      return (
        `Monitors ${note.monitors.join(' and ')} have different tables. One of them has an old state file or ` +
        'that of another group, or its host was reset to a snapshot. Find the one that differs from all others, stop quorated there, remove its state file, and start it.'
      );
    case 'unmanagedReplicas':
      return (
        `The master ${note.master} has replicas that are no members, and do not count for min_healthy_replicas: ${note.replicas.join(', ')}. ` +
        'Stop them, let them follow a replica instead, or add them with ts add host.'
      );
    case 'concern':
      return note.problem.endsWith('.') ? note.problem : `${note.problem}.`;
    case 'mastersElected':
      return electedText(note.masters);
    case 'monitorAbsent':
    case 'monitorIgnored':
    case 'monitorMuted':
    case 'monitorLate':
    case 'leaseTooLong':
    case 'duplicateIdentity':
    case 'hostDrained':
      return monitorText(note);
    case 'channelFailing':
      return `Monitor ${note.monitor} cannot send events to ${note.channel}: ${note.reason}. ts show notifications says how many wait.`;
    case 'virtualAddressProblem':
      return `A virtual address is not as it should be on ${note.host}: ${note.reason}.`;
    case 'virtualAddressWarning':
      return `On ${note.host} ${note.reason}.`;
    case 'virtualAddressIncident':
      return `On ${note.host}: ${note.reason}.`;
    default:
      return note.kind === 'noSuccessor' ? successorText(note, prospects) : serverText(note);
  }
}

const PAUSED_MASTER_DOWN = 'The master is down. To replace it now: ts failover.';

function addText(monitor: MonitorId): string {
  return `On a member: ts add host ${splitAddress(monitor).host}.`;
}

function quorumAdvice(start: FirstStart | null): string {
  if (start === null) return 'No failover is possible until more of them run and reach each other.';
  const { othersNeeded, isAlone, monitor } = start;
  const others = `${othersNeeded} other${othersNeeded === 1 ? '' : 's'}`;
  const text = `At its first start a monitor votes once it has heard ${others}: start those that are missing.`;
  // A new host is a member in its own configuration file, but no member talks to it until it has been added.
  return isAlone
    ? `${text} If they run as a group already, this monitor is not a member yet. ${addText(monitor)}`
    : text;
}

function resetAdvice({ counts, firstStart }: NoteOf<'noQuorum'>): string {
  const isMajorityAbsent = counts.some(({ voters, needed, missing }) => voters - missing.length < needed);
  return isMajorityAbsent && firstStart === null ? ' If they are lost for good: ts reset-cluster.' : '';
}

type MonitorNote = NoteOf<
  | 'monitorAbsent'
  | 'monitorIgnored'
  | 'monitorMuted'
  | 'monitorLate'
  | 'leaseTooLong'
  | 'duplicateIdentity'
  | 'hostDrained'
>;

function monitorText(note: MonitorNote): string {
  const { monitor } = note;
  switch (note.kind) {
    case 'monitorAbsent':
      return `Monitor ${monitor} does not answer: start quorated on that host.`;
    case 'hostDrained': {
      const { host } = splitAddress(monitor);
      return `Host ${host} is drained for a restart. After that: ts undrain ${host}.`;
    }
    case 'monitorIgnored':
      return `Monitor ${monitor} is ignored: it claims epoch ${note.epoch}, which cannot be. Stop quorated there, remove its state file, and start it.`;
    case 'monitorMuted':
      return `Monitor ${monitor} does not vote: ${muteText(note.cause)}.`;
    case 'monitorLate':
      return `Monitor ${monitor} is overloaded, it acts ${note.lateMs} ms late: find out what uses the processors of that host.`;
    case 'leaseTooLong': {
      const lengths = `${Math.ceil(note.askedMs / 1000)} s, and this one promises ${Math.floor(note.maxMs / 1000)} s at most`;
      return `Monitor ${monitor} asks for a lease of ${lengths}: set the same lease on all hosts.`;
    }
    case 'duplicateIdentity':
      return `Two processes run as monitor ${monitor} (${note.names.join(' and ')}), perhaps by a copied configuration: stop one of them.`;
  }
}

type ServerNote = NoteOf<
  | 'severalMasters'
  | 'serversAwaited'
  | 'noMaster'
  | 'promotionUnderway'
  | 'powerFenceAwaited'
  | 'onlyServerDown'
  | 'lossUnconfirmed'
  | 'serverFailed'
  | 'serverFaulty'
  | 'syncLost'
  | 'divergedWritesNotSaved'
>;

function serverText(note: ServerNote): string {
  switch (note.kind) {
    case 'severalMasters':
      return (
        `${note.masters.join(' and ')} ${note.masters.length === 2 ? 'both' : 'all'} say that they are master. Choose the one with the right data, and name it first in this command: ` +
        `${orderCommand(note.servers)}. The others become its replicas and lose their own data.`
      );
    case 'serversAwaited':
      return `Waiting for ${note.servers.join(', ')}.`;
    case 'noMaster':
      return `No server says that it is master. Choose one, and name it first in this command: ${orderCommand(note.servers)}.`;
    case 'powerFenceAwaited':
      return (
        `${note.target} is promoted when the host of ${note.master} is switched off (power_fence). If that takes long, ` +
        `ts history --all has the reason. If you know that the host is off: ts failover ${note.target} --force`
      );
    case 'promotionUnderway':
      return (
        `${note.target ?? '?'} is being promoted in the place of ${note.master}, and is not master yet. ` +
        'If it takes long, its own log has the reason.'
      );
    case 'lossUnconfirmed':
      return `The master ${note.master} is down. It is replaced if it stays down for ${durationText(note.delayMs)} (confirm_delay), or keeps crashing for that long. To replace it now: ts failover.`;
    case 'serverFailed':
      return `${note.server} has failed, and ${note.master} works in its place (decided by ${note.by} at ${zonedTime(note.atUnixMs)}). Repair it, start it, and then run: ts rejoin.`;
    case 'onlyServerDown':
      return `The server ${note.server} is down and there is no other: start it again.`;
    case 'syncLost':
      return (
        `The master ${note.master} has ${note.linked} of ${note.needed} synchronous replicas, and acknowledges writes without them. ` +
        'A failover could lose these writes: bring the replicas back.'
      );
    case 'serverFaulty':
      return `${note.server}: ${note.detail} (seen by ${note.seenBy}).`;
    case 'divergedWritesNotSaved':
      return (
        `${note.server} holds writes that the master does not have, and ${note.monitor} could not keep them: ${note.reason}. ` +
        `It does not become a replica until that is solved, or until you give up the writes: ts lost discard ${note.server} --yes.`
      );
  }
}

function electedText(masters: readonly ServerId[]): string {
  const found =
    masters.length === 0 ? 'No server says that it is master' : `${masters.join(' and ')} say that they are master`;
  return `${found}. The servers elect their master themselves: if this lasts, find the reason with their own tool.`;
}

function successorText(note: NoteOf<'noSuccessor'>, prospects: readonly ServerProspect[]): string {
  const { master, replicas, isLossEnough, isMasterRunning, forcible } = note;
  const accept = acceptLossText(prospects) ?? 'accept a loss with: ts failover --accept-loss BYTES';
  const way = isLossEnough ? accept : forcible && forceText(forcible);
  const reasons = `no replica can be promoted: ${replicasText(replicas, prospects)}`;
  if (isMasterRunning) {
    return `The master ${master} is running but cannot serve, and ${reasons}.${way === null ? '' : ` To continue, ${way}.`}`;
  }
  return `The master ${master} is down and ${reasons}. Start the master again${way === null ? '' : `, or ${way}`}.`;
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
