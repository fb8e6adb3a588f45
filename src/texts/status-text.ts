import type { PlainStatus, Status, WriteStop } from '../../sentinel/index.js';

/** The status of a server as the table shows it. docs/reference/status.md explains each one. */
export function statusText(status: Status): string {
  switch (status.kind) {
    case 'down':
    case 'suspect':
      return `${status.kind} (${status.evidence})`;
    case 'faulty':
      return status.fault.replace('-', ' ');
    case 'writesRefused':
      return `refuses writes (${stopText(status.stop)})`;
    case 'savingDivergedWrites':
      return status.percent === null ? 'keeping history' : `keeping history ${status.percent} %`;
    case 'concern':
      return status.word;
    case 'copying':
      return `${status.way} ${status.percent} %`;
    default:
      return TEXTS[status.kind];
  }
}

/** Why the master refuses writes, in few words. */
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
  beingPromoted: 'being promoted',
  notMaster: 'not master',
  unfenceable: 'unfenceable',
  degraded: 'degraded, no further failure allowed',
  syncLost: 'sync lost',
  failed: 'failed',
  takeover: 'takeover',
  followsAnother: 'follows another',
  syncing: 'syncing',
  unknownAge: 'data of unknown age',
  linkDown: 'link down',
  divergedWritesNotSaved: 'history not kept',
};

/** The operator's own words for roles and statuses. */
export type Labels = {
  readonly [Word in 'master' | 'replica' | 'ok' | 'inactive' | 'failed' | 'takeover']?: string | undefined;
};

/** Which of these words stands for a status; null if the status has none. */
export function labelFor({ kind }: Status): keyof Labels | null {
  if (kind === 'ok' || kind === 'failed' || kind === 'takeover') return kind;
  const isInactive = kind === 'noQuorum' || kind === 'waiting' || kind === 'unknown';
  return isInactive ? 'inactive' : null;
}
