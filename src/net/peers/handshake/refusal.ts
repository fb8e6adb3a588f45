import * as z from 'zod/mini';
import { parseJson } from '../../../platform/json.js';
import { LINK_PROTOCOL } from './greeting.js';
import type { MonitorId } from '../../../../sentinel/index.js';
import type { RateLimitedLog } from '../../../platform/rate-limited-log.js';

/** Why a connection does not become a link, as the monitor that reports it sees it. */
export type RefusalReason =
  | 'other-protocol'
  | 'secret-lacking-here'
  | 'secret-lacking-there'
  | 'wrong-secret'
  | 'other-monitor'
  | 'meant-for-another'
  | 'unknown-here'
  | 'unknown-there'
  | 'wrong-direction'
  | 'malformed'
  | 'not-quorate'
  | 'no-tls'
  | 'timeout'
  | 'closed';

/** Why two monitors do not talk, and what the log needs to name them. */
export interface LinkRefusal {
  readonly reason: RefusalReason;
  /** The monitor at the other end as it calls itself; null when it did not say. */
  readonly claimed: string | null;
  /** The protocol version of the other end; null when unknown. */
  readonly theirProtocol: number | null;
}

/** One sentence for the log, for each reason. */
export const REFUSAL_TEXTS: Readonly<Record<RefusalReason, string>> = {
  'other-protocol': 'link refused: the two monitors speak different protocol versions',
  'secret-lacking-here': 'link refused: the peer has a secret_file, this monitor has none',
  'secret-lacking-there': 'link refused: this monitor has a secret_file, the peer has none',
  'wrong-secret': 'link refused: the secrets of the two monitors differ',
  'other-monitor': 'link refused: another monitor answers at this address than the one expected',
  'unknown-here': 'link refused: this monitor does not know the peer',
  'unknown-there': 'link refused: the peer does not know this monitor',
  'meant-for-another': 'link refused: the peer looks for another monitor at this address',
  'wrong-direction': 'link refused: of two monitors the one with the smaller id must dial, not the other',
  malformed: 'link refused: the peer sent something that is no handshake',
  'not-quorate': 'link refused: the program at this address is not a Quorate monitor',
  'no-tls': 'link refused: the two monitors cannot agree on TLS',
  timeout: 'link refused: the handshake took too long',
  closed: 'link refused: the peer closed the connection during the handshake',
};

const COMPARE_ADDRESSES = 'compare monitor.address and monitor.peers on both hosts';
const COMPARE_SECRETS = 'give both hosts the same secret_file, and reload their monitors';
const SAME_PEERS = 'use the same peers on all hosts, or add the host to the group with ts add host';

/** What to do, for each reason. */
export const REFUSAL_HINTS: Readonly<Record<RefusalReason, string>> = {
  'other-protocol': 'upgrade the older one',
  'secret-lacking-here': COMPARE_SECRETS,
  'secret-lacking-there': COMPARE_SECRETS,
  'wrong-secret': COMPARE_SECRETS,
  'other-monitor': COMPARE_ADDRESSES,
  'meant-for-another': COMPARE_ADDRESSES,
  'wrong-direction': COMPARE_ADDRESSES,
  'unknown-here': SAME_PEERS,
  'unknown-there': SAME_PEERS,
  malformed: 'see what listens there',
  'not-quorate': 'correct peers, or stop that program',
  'no-tls': 'set monitor.tls on both hosts',
  timeout: 'look at the load of both hosts, and at the network',
  closed: 'see whether that monitor starts or stops now, or needs TLS',
};

const REASONS = Object.keys(REFUSAL_TEXTS) as RefusalReason[];
const schema = z.object({ protocol: z.int(), reason: z.enum(REASONS) });

/** The reason for the other end, from that end's point of view. */
export function encodeRefusal(reason: RefusalReason): string {
  return JSON.stringify({ protocol: LINK_PROTOCOL, reason: mirrored(reason) });
}

/** Null when the text is no refusal. */
export function decodeRefusal(text: string): { reason: RefusalReason; protocol: number } | null {
  return schema.safeParse(parseJson(text)).data ?? null;
}

function mirrored(reason: RefusalReason): RefusalReason {
  switch (reason) {
    case 'secret-lacking-here':
      return 'secret-lacking-there';
    case 'secret-lacking-there':
      return 'secret-lacking-here';
    case 'other-monitor':
      return 'meant-for-another';
    case 'meant-for-another':
      return 'other-monitor';
    case 'unknown-here':
      return 'unknown-there';
    case 'unknown-there':
      return 'unknown-here';
    default:
      return reason;
  }
}

/** A handshake that came to nothing. */
export interface RefusedHandshake {
  readonly refusal: LinkRefusal;
  /** Where the other end is. */
  readonly remote: string;
  /** The monitor that was dialled; null when the other end dialled. */
  readonly dialled: MonitorId | null;
}

/** Tells the operator why two monitors do not link, once a minute for each reason and address. */
export function logRefusal(limitedLog: RateLimitedLog, { refusal, remote, dialled }: RefusedHandshake): void {
  const { reason, theirProtocol, claimed } = refusal;
  if (reason === 'closed' && dialled === null) return;
  const peer = dialled ?? claimed;
  const protocols = theirProtocol === null ? {} : { ourProtocol: LINK_PROTOCOL, theirProtocol };
  const fields = { peer, claimed, remote, reason, ...protocols };
  const key = `${reason} ${dialled ?? remote}`;
  if (reason === 'unknown-here') limitedLog.warnOnce(`${key} ${peer}`, fields, REFUSAL_TEXTS[reason]);
  else limitedLog.warnOnceAMinute(key, fields, REFUSAL_TEXTS[reason]);
}
