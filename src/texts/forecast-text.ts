import type { HostLoss, ServerProspect } from '../../sentinel/index.js';
import { exclusionText } from './exclusion-text.js';
import { backoffText, pauseText } from './pause-text.js';
import { stopText } from './status-text.js';
import { voterCountText } from './voter-count-text.js';

/** Whether a server would be promoted now; the server is the subject of the sentence. */
export function prospectText(prospect: ServerProspect): string {
  switch (prospect.kind) {
    case 'isMaster':
      return 'is the master';
    case 'successor':
      return `${prospect.place === 1 ? 'would take over' : `is number ${prospect.place} in line`}${troubleText(prospect)}`;
    case 'excluded':
      return `cannot take over: ${exclusionText(prospect)}`;
  }
}

function troubleText({ trouble }: Extract<ServerProspect, { readonly kind: 'successor' }>): string {
  if (trouble === undefined) return '';
  const what = trouble.cause === 'not-opened' ? `could not be opened (${trouble.reason})` : 'failed again and again';
  return `, as a last resort: as the master it ${what}`;
}

/** What happens if a host is lost. */
export function lossText(loss: HostLoss): string {
  switch (loss.kind) {
    case 'masterStays':
      return `${loss.master} stays the master${refusalText(loss)}`;
    case 'masterReplaced':
      return `${loss.master} takes over${refusalText(loss)}`;
    case 'noSuccessor':
      return `nobody can write: ${lackText(loss)}`;
    case 'paused':
      return `nobody can write until somebody runs ts failover. ${pauseText(loss)}`;
    case 'backoff':
      return `nobody can write until the backoff ends, or somebody runs ts failover. ${backoffText(loss)}`;
    case 'quorumLost': {
      const counts = voterCountText(loss.counts);
      return loss.master === null
        ? `nobody can write: ${counts}`
        : `${loss.master} stays the master, and nothing could replace it: ${counts}`;
    }
  }
}

function refusalText({ stop }: Extract<HostLoss, { readonly stop: unknown }>): string {
  return stop === null ? '' : `, but refuses writes (${stopText(stop)})`;
}

function lackText({ replicas }: Extract<HostLoss, { readonly kind: 'noSuccessor' }>): string {
  if (replicas.length === 0) return 'there is no other server';
  return replicas.map((replica) => `${replica.server} cannot take over: ${exclusionText(replica)}`).join('; ');
}
