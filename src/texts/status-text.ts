// The wording of the Status column, and of the reasons why a master refuses writes.

import { isAtWork, type PlainStatus, type Status, type WriteStop, type ServerId } from '../../sentinel/index.js';

/** Every status is documented in docs/reference/status.md. */
export function statusText(status: Status): string {
  switch (status.kind) {
    case 'down':
    case 'suspect':
      if (status.activity === undefined) return `${status.kind} (${status.evidence})`;
      return `${isAtWork(status.activity) ? 'busy' : 'down'} (${status.activity.replace('-', ' ')})`;
    case 'faulty':
      return status.fault.replace('-', ' ');
    case 'writesRefused':
      return `refuses writes (${stopText(status.stop)})`;
    case 'savingDivergedWrites':
      return status.percent === null ? 'saving diverged writes' : `saving diverged writes ${status.percent} %`;
    case 'concern':
      return status.word;
    case 'copying':
      return `${status.method} ${status.percent} %`;
    default:
      return TEXTS[status.kind] + (status.notice === undefined ? '' : `, ${status.notice}`);
  }
}

/** The cause in `refuses writes (...)`. */
export function stopText(stop: WriteStop): string {
  if (stop.cause !== 'few-replicas') return stop.cause.replace('-', ' ');
  return `${stop.linked} of ${stop.needed} ${stop.isSync === true ? 'sync ' : ''}replicas`;
}

const TEXTS: Readonly<Record<PlainStatus, string>> = {
  ok: 'ok',
  unknown: 'unknown',
  noQuorum: 'no quorum',
  waiting: 'waiting',
  claimsMaster: 'claims master',
  restoredByHand: 'restored by hand',
  beingPromoted: 'being promoted',
  notMaster: 'not master',
  unfenceable: 'unfenceable',
  degraded: 'degraded, no further failure allowed',
  syncLost: 'sync lost',
  failed: 'failed',
  takeover: 'takeover',
  followsAnother: 'wrong master',
  syncing: 'syncing',
  unknownAge: 'data of unknown age',
  linkDown: 'link down',
  divergedWritesNotSaved: 'diverged writes not saved',
};

/** Custom labels for roles and statuses. */
export type Labels = {
  readonly [Word in 'master' | 'replica' | 'ok' | 'inactive' | 'failed' | 'takeover']?: string | undefined;
};

/** Null if the status cannot be relabeled. */
export function labelFor({ kind }: Status): keyof Labels | null {
  if (kind === 'ok' || kind === 'failed' || kind === 'takeover') return kind;
  const isInactive = kind === 'noQuorum' || kind === 'waiting' || kind === 'unknown';
  return isInactive ? 'inactive' : null;
}

/** Completes "The master refuses writes: ..." with the cause and advice. */
export function writeStopText({ stop, successor }: { stop: WriteStop; successor: ServerId | null }): string {
  const cause = causeText(stop.cause);
  switch (stop.cause) {
    case 'no-lease':
      return `${cause}. If this persists, run ts show lease and check the network to the monitors that do not.`;
    case 'unfencing':
      return `${cause}. If this persists, check the log and the load of that host.`;
    case 'loading':
      return `${cause}. Writes resume when it finishes; the server log shows the progress.`;
    case 'no-permission':
      return `${cause} (${stop.reason}). Grant the missing permission.`;
    case 'unfence-failed':
      return `${cause} (${stop.reason}). ${successorText(successor)} Fix the error on its host; the monitor will retry.`;
    case 'cannot-save':
      return `${cause}. ${successorText(successor)} Free disk space, or check the server log.`;
    case 'memory-full':
      return `${cause}. ${successorText(successor)} Raise the limit, or remove data.`;
    case 'few-replicas':
      if (stop.isSync === true)
        return `each commit waits for ${stop.needed} of its replicas, and ${stop.linked} are connected. Start the missing ones, or set when_alone: continue.`;
      return `${stop.linked} of its replicas are connected, but it needs ${stop.needed} (min_healthy_replicas, or more in its own configuration). Start any that are down; one that is syncing counts when it has finished.`;
    case 'locked':
    case 'stalled':
    case 'no-connections':
    case 'misconfigured':
      return `${cause}. Check the server log.`;
  }
}

/** Why a reachable master cannot serve, as a clause. */
export function causeText(cause: WriteStop['cause'] | 'monitor-late'): string {
  return CAUSES[cause];
}

const CAUSES = {
  'no-lease': 'too few monitors grant a lease to its local monitor',
  unfencing: 'its local monitor is still unfencing it',
  loading: 'it is still loading or replaying its data',
  'no-permission': 'its local monitor is not permitted to unfence it',
  'unfence-failed': 'its local monitor cannot unfence it',
  'cannot-save': 'it cannot save its data to disk',
  'memory-full': 'it has reached its memory limit',
  'few-replicas': 'too few of its replicas are connected',
  locked: 'it is locked against writes',
  stalled: 'its commits have stalled',
  'no-connections': 'it accepts no new connections',
  misconfigured: 'its settings are incompatible with the other servers',
  'monitor-late': 'its local monitor is overloaded',
} as const;

/** A replica without that problem becomes the master automatically. */
function successorText(successor: ServerId | null): string {
  return successor === null ? 'No replica can take over.' : `${successor} is about to take over.`;
}
