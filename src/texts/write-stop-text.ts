import type { ServerId, WriteStop } from '../../sentinel/index.js';

/** Why the master refuses writes, and what to do about it: the end of a sentence, and perhaps more sentences. */
export function writeStopText({ stop, successor }: { stop: WriteStop; successor: ServerId | null }): string {
  const cause = causeText(stop.cause);
  switch (stop.cause) {
    case 'no-lease':
      return `${cause}. If it lasts, ts show lease shows which ones do: repair the network to the others.`;
    case 'loading':
      return `${cause}. It takes writes when that is done: see the log of the server.`;
    case 'rights':
      return `${cause} (${stop.reason}). Grant it that right.`;
    case 'not-opened':
      return `${cause} (${stop.reason}). ${moveText(successor)} Fix that on its host; the monitor keeps trying.`;
    case 'cannot-save':
      return `${cause}. ${moveText(successor)} Make room on that disk, or see the log of the server.`;
    case 'memory-full':
      return `${cause}. ${moveText(successor)} Raise the limit, or remove data.`;
    case 'few-replicas':
      if (stop.isSync === true)
        return `each commit waits for ${stop.needed} of its replicas, and ${stop.linked} are connected. Start the missing ones, or set when_alone: continue.`;
      return `${stop.linked} of its replicas are connected, but it needs ${stop.needed} (min_healthy_replicas, or more in its own configuration). Start the missing ones.`;
    case 'locked':
    case 'stalled':
    case 'no-connections':
    case 'misconfigured':
      return `${cause}. See the log of the server.`;
    case 'fenced':
      return `${cause}. docs/concepts/fencing.md says how to open it.`;
  }
}

/** What is wrong with a master that answers, as the end of a sentence. */
export function causeText(cause: WriteStop['cause'] | 'monitor-late'): string {
  return CAUSES[cause];
}

const CAUSES = {
  'no-lease': 'too few monitors grant a lease to the monitor on its host',
  loading: 'it is still loading or replaying its data',
  rights: 'its monitor has no right to open it',
  'not-opened': 'the monitor on its host cannot open it',
  'cannot-save': 'it cannot write its data to its disk',
  'memory-full': 'it has reached its memory limit',
  'few-replicas': 'too few of its replicas are connected',
  locked: 'it is locked against writes',
  stalled: 'it commits no writes',
  'no-connections': 'it accepts no new connections',
  misconfigured: 'its settings do not fit those of the other servers',
  fenced: 'somebody fenced it by hand, and this group has no leases',
  'monitor-late': 'the monitor on its host is overloaded',
} as const;

/** A replica without that problem becomes the master automatically. */
function moveText(successor: ServerId | null): string {
  return successor === null ? 'No replica can take its place.' : `${successor} is about to take its place.`;
}
