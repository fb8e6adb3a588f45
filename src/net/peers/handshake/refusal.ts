// The reasons for refusing a link, with their log messages and hints.

import { UPGRADE_GUIDE } from '../../../texts/level-text.js';
import type { Greeting } from './greeting.js';
import type { MonitorId } from '../../../../sentinel/index.js';
import type { RateLimitedLog } from '../../../platform/rate-limited-log.js';

/** From the point of view of the reporting monitor. */
export type RefusalReason =
  | 'other-protocol'
  | 'secret-missing-here'
  | 'secret-missing-there'
  | 'wrong-secret'
  | 'other-monitor'
  | 'meant-for-another'
  | 'unknown-here'
  | 'unknown-there'
  | 'replaced-here'
  | 'replaced-there'
  | 'removed-here'
  | 'removed-there'
  | 'name-in-use'
  | 'wrong-direction'
  | 'malformed'
  | 'not-quorate'
  | 'tls-failed'
  | 'timeout'
  | 'closed';

export interface LinkRefusal {
  readonly reason: RefusalReason;
  /** The ID that the peer claimed, if any. */
  readonly claimed: string | null;
  /** With `other-protocol`: what the other end runs. */
  readonly build?: Pick<Greeting, 'version' | 'protocols'>;
}

export const REFUSAL_TEXTS: Readonly<Record<RefusalReason, string>> = {
  'other-protocol': 'link refused: the versions are too far apart',
  'secret-missing-here': 'link refused: the peer has a secret_file, this monitor has none',
  'secret-missing-there': 'link refused: this monitor has a secret_file, the peer has none',
  'wrong-secret': 'link refused: the secrets do not match',
  'other-monitor': 'link refused: unexpected monitor at this address',
  'unknown-here': 'link refused: this monitor does not know the peer',
  'unknown-there': 'link refused: the peer does not know this monitor',
  'meant-for-another': 'link refused: the peer expects a different monitor at this address',
  'replaced-here': 'link refused: another machine has replaced this one under its host name',
  'replaced-there': 'link refused: another machine has replaced the peer under its host name',
  'removed-here': 'link refused: this host was removed, and the secret or the feature level has changed since',
  'removed-there': 'link refused: the peer was removed, and the secret or the feature level has changed since',
  'name-in-use': 'link refused: another machine has just used the same host name',
  'wrong-direction': 'link refused: the monitor with the lower ID must initiate the connection',
  malformed: 'link refused: malformed handshake',
  'not-quorate': 'link refused: the program at this address is not a Quorate monitor',
  'tls-failed': 'link refused: TLS negotiation failed',
  timeout: 'link refused: the handshake timed out',
  closed: 'link refused: the peer closed the connection during the handshake',
};

const COMPARE_ADDRESSES = 'compare monitor.address and monitor.peers on both hosts';
const COMPARE_SECRETS = 'give both hosts the same secret_file, and reload their monitors';
const REPLACED = 'shut the old machine down; if the new one is gone, empty the data_dir of the old one instead';
const REMOVED = 'shut the removed host down, or reinstall Quorate there and run ts join';
const SAME_PEERS = 'use the same peers on all hosts, or add the host to the group with ts add host';

export const REFUSAL_HINTS: Readonly<Record<RefusalReason, string>> = {
  'other-protocol': `install the same version on both hosts (${UPGRADE_GUIDE})`,
  'secret-missing-here': COMPARE_SECRETS,
  'secret-missing-there': COMPARE_SECRETS,
  'wrong-secret':
    'run ts rotate save on a host that works, copy its secret and password files to the other, and reload that monitor',
  'replaced-here': REPLACED,
  'replaced-there': REPLACED,
  'removed-here': REMOVED,
  'removed-there': REMOVED,
  'name-in-use': 'wait for one lease; if this lasts, shut down one of the two machines',
  'other-monitor': COMPARE_ADDRESSES,
  'meant-for-another': COMPARE_ADDRESSES,
  'wrong-direction': COMPARE_ADDRESSES,
  'unknown-here': SAME_PEERS,
  'unknown-there': SAME_PEERS,
  malformed: 'check which program listens on that port',
  'not-quorate': 'fix monitor.peers, or stop that program',
  'tls-failed': 'check whether a proxy or a firewall between the hosts alters the traffic',
  timeout: 'check the network and the load on both hosts',
  closed: 'check whether that monitor is starting or stopping',
};

const REASONS = Object.keys(REFUSAL_TEXTS) as RefusalReason[];

/** The reason that a peer has sent. */
export function readReason(text: string): RefusalReason {
  return REASONS.find((reason) => reason === text) ?? 'malformed';
}

/** The reason from the point of view of the other end. */
export function mirrored(reason: RefusalReason): RefusalReason {
  switch (reason) {
    case 'secret-missing-here':
      return 'secret-missing-there';
    case 'secret-missing-there':
      return 'secret-missing-here';
    case 'meant-for-another':
      return 'other-monitor';
    case 'unknown-here':
      return 'unknown-there';
    case 'replaced-there':
      return 'replaced-here';
    case 'removed-there':
      return 'removed-here';
    default:
      return reason;
  }
}

export interface RefusedHandshake {
  readonly refusal: LinkRefusal;
  /** The remote address. */
  readonly remote: string;
  /** The monitor that was dialled; null when the other end dialled. */
  readonly dialled: MonitorId | null;
}

/** Logs at most once a minute per reason and address. */
export function logRefusal(
  limitedLog: RateLimitedLog,
  { refusal, remote, dialled }: RefusedHandshake,
  details: object | null,
): void {
  const { reason, claimed } = refusal;
  if (reason === 'closed' && dialled === null) return;
  const peer = dialled ?? claimed;
  const fields = { peer, claimed, remote, reason, ...details };
  const key = `${reason} ${dialled ?? remote}`;
  if (reason === 'unknown-here') limitedLog.warnOnce(`${key} ${peer}`, fields, REFUSAL_TEXTS[reason]);
  else limitedLog.warnOnceAMinute(key, fields, REFUSAL_TEXTS[reason]);
}
